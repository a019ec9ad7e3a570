/**
 * What a broker does about a database that loses commits.
 *
 * <p>Before a broker lets Kafka drop local data, it has on its own disk the rows that say where that data went. If the
 * catalogue lacks them, the broker refuses the partition, and replays them when it leads.
 *
 * <ul>
 *   <li>{@code Watermark}: the highest tiered offset that was acknowledged to Kafka, which reveals lost commits.
 *   <li>{@code JournalWriter}: syncs the journal before each such acknowledgement.
 *   <li>{@code LogComparison}: raises a watermark to what Kafka's files show, if the journal is missing or outdated.
 *   <li>{@code WatermarkGuard}: refuses a partition whose commits the database has lost.
 *   <li>{@code ReplayScheduler}: decides who replays and when, and quarantines a partition that cannot be replayed.
 *   <li>{@code JournalReplay}: makes the commits of a replay.
 *   <li>{@code Journal}: the entries and their bounds. {@code JournalFile} and {@code JournalLine} keep them on disk.
 * </ul>
 *
 * <p>The plugin uses them through {@code Failover}. docs/design/failovers.md has the argument.
 */
@NullMarked
package dev.shelfmark.plugin.failover;

import org.jspecify.annotations.NullMarked;
