package dev.shelfmark.tool.check.snapshot;

import dev.shelfmark.store.Retention;
import dev.shelfmark.tool.support.log.UploadProgress;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import picocli.CommandLine.Option;

/** The thresholds that decide when something is reported as a finding, and how much of the catalogue is read. */
public final class CheckOptions {

    /** A grace period, because DynamoDB can take days to remove expired items. */
    private static final Duration PURGE_DELAY = Duration.ofDays(3);

    public @Option(
            names = "--age",
            paramLabel = "DURATION",
            defaultValue = "6h",
            description = "Treat changes that are more recent than this as still in progress, and leave them"
                    + " alone. Choose a time that exceeds both your slowest upload or deletion and any clock"
                    + " skew. The default is ${DEFAULT-VALUE}.") Duration age = Duration.ofHours(6);

    public @Option(
            names = "--stalled-after",
            paramLabel = "DURATION",
            defaultValue = "10m",
            description =
                    "Report uploads and deletions as stalled if they have made no progress for this long. The default is"
                            + " ${DEFAULT-VALUE}.") Duration stalledAfter = UploadProgress.DEFAULT_STALLED_AFTER;

    /**
     * Whether it is enough to read both ends of each partition. Only {@code check} sets this, because a repair needs
     * every row.
     */
    public boolean quick;

    /** Whether leaders are asked to read a tiered record. */
    public ProbeOption probe = ProbeOption.off();

    /** See {@link #forReadingOnly}. */
    private boolean onlyReads;

    /** Whether the bucket's unknown topics belong to this cluster, as {@code repair --unknown-topics} confirms. */
    public boolean ownsAllTopics;

    /** The row of a deleted segment is reported as overdue if it has not been purged after this time. */
    public Duration purgeAfter = Duration.ofDays(7).plus(PURGE_DELAY);

    /** Tells the checks how long brokers keep the rows of deleted segments. */
    public void expect(Retention retention) {
        // Never go below the default, because rows that were deleted before the setting was lowered may be kept that
        // long.
        purgeAfter =
                Collections.max(List.of(purgeAfter, retention.deletedSegments().plus(PURGE_DELAY)));
    }

    /**
     * Lets a check of selected topics ignore the rest of the catalogue, and any check leave out the topics whose settings
     * it may not read, and the partitions whose offsets are unknown. Commands that change something must not call this,
     * because they look for signs of lost rows in all topics, and must not decide without a leader's answer.
     */
    public void forReadingOnly() {
        onlyReads = true;
    }

    public boolean onlyReads() {
        return onlyReads;
    }

    /** Lets the operator's option decide whether to probe. Without this call, no probe is sent. */
    public CheckOptions probing(ProbeOption option) {
        probe = option;
        return this;
    }

    /** Returns options with the same thresholds, for a check of the selected topics that sends no probes. */
    public CheckOptions copy(boolean isQuick) {
        CheckOptions copy = stalledAfter(stalledAfter);
        copy.age = age;
        copy.quick = isQuick;
        copy.forReadingOnly();
        return copy;
    }

    public Duration stalledAfter() {
        return stalledAfter;
    }

    /** Returns the default options, with {@code --stalled-after} set to the given limit. */
    public static CheckOptions stalledAfter(Duration limit) {
        CheckOptions options = new CheckOptions();
        options.stalledAfter = limit;
        return options;
    }
}
