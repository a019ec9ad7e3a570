/** What retention deletes on real brokers. */
package dev.shelfmark.compat.broker.retention;
