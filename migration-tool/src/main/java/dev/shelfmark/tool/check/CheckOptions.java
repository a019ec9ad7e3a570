package dev.shelfmark.tool.check;

import dev.shelfmark.tool.support.cluster.UploadProgress;
import java.time.Duration;
import picocli.CommandLine.Option;

/** The options that say what counts as a finding. */
public final class CheckOptions {

    @Option(
            names = "--age",
            paramLabel = "DURATION",
            defaultValue = "6h",
            description =
                    "Changes within this time count as in progress, and are left alone. Choose more than the longest"
                            + " upload or deletion takes, and more than the clocks differ. The default is ${DEFAULT-VALUE}.")
    Duration age = Duration.ofHours(6);

    @Option(
            names = "--stalled-after",
            paramLabel = "DURATION",
            defaultValue = "10m",
            description = "Uploads count as stalled if none ends for so long. The default is ${DEFAULT-VALUE}.")
    Duration stalledAfter = UploadProgress.DEFAULT_STALLED_AFTER;

    @Option(
            names = "--purge-after",
            paramLabel = "DURATION",
            defaultValue = "10d",
            description = "When the row of a deleted segment must be gone: deleted.segments.retention.ms plus some"
                    + " days, because DynamoDB removes expired items late. The default is ${DEFAULT-VALUE}.")
    Duration purgeAfter = Duration.ofDays(10);
}
