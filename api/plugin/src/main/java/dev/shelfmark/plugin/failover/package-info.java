/**
 * Protects a broker against a database that loses commits, as in a failover to an asynchronous standby.
 *
 * <p>Before the plugin lets Kafka delete local data, it saves the rows that describe the remote copy on the broker's
 * own disk. If the catalogue later lacks these rows, the broker refuses the partition, and replays the rows once it is
 * the leader.
 *
 * <ul>
 *   <li>{@code Watermark}: the highest tiered offset that was acknowledged to Kafka, which reveals lost commits.
 *   <li>{@code JournalWriter}: syncs the journal before each such acknowledgement.
 *   <li>{@code LogComparison}: raises a watermark to what Kafka's files show, if the journal is missing or outdated.
 *   <li>{@code WatermarkGuard}: refuses a partition whose commits the database has lost.
 *   <li>{@code ReplayScheduler}: decides who replays and when, and quarantines a partition that cannot be replayed.
 *   <li>{@code JournalReplay}: makes the commits of a replay.
 *   <li>{@code Journal}: holds the entries, and limits their age and size. {@code JournalFile} and {@code JournalLine}
 *       keep them on disk.
 * </ul>
 *
 * <p>The plugin uses them through {@code Failover}. docs/design/failovers.md explains why this is safe.
 */
@NullMarked
package dev.shelfmark.plugin.failover;

import org.jspecify.annotations.NullMarked;
