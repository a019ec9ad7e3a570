/** Backups, and restores of real clusters and topics. */
package dev.shelfmark.compat.broker.restore;
