/**
 * Real Kafka brokers in child processes, for tests and the quickstart.
 *
 * <p>Start with {@link dev.shelfmark.compat.broker.TestCluster}, which starts, kills, pauses and restarts brokers.
 * {@link dev.shelfmark.compat.broker.Ledger} writes records and verifies that they can be read back.
 */
@NullMarked
package dev.shelfmark.compat.broker;

import org.jspecify.annotations.NullMarked;
