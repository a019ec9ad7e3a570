/** Copies of a cluster or of its database, which must not disturb the original. */
package dev.shelfmark.compat.broker.copies;
