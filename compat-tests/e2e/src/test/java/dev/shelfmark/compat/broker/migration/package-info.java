/** Migrations and rollbacks on real brokers. */
package dev.shelfmark.compat.broker.migration;
