package dev.shelfmark.tool.repair;

import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.inspect.UploadProgress;
import java.time.Duration;
import picocli.CommandLine.Option;

/** The options that say how closely a survey looks, and from which age or size something is a finding. */
public final class SurveyOptions {

    @Option(
            names = "--age",
            paramLabel = "AGE",
            defaultValue = "6h",
            description = "Changes within AGE count as in progress, and are left alone. Choose more than the longest"
                    + " upload or deletion takes, and more than the clocks differ. The default is ${DEFAULT-VALUE}.")
    Duration age = Duration.ofHours(6);

    @Option(
            names = "--stalled-after",
            paramLabel = "AGE",
            defaultValue = "10m",
            description = "Uploads count as stalled if none ends for so long. The default is ${DEFAULT-VALUE}.")
    Duration stalledAfter = UploadProgress.PATIENCE;

    @Option(
            names = "--retention",
            paramLabel = "AGE",
            defaultValue = "7d",
            description =
                    "How long topics keep their records, without --bootstrap-server. The default is ${DEFAULT-VALUE}.")
    Duration retention = Duration.ofDays(7);

    @Option(
            names = "--purge-after",
            paramLabel = "AGE",
            defaultValue = "10d",
            description = "When the row of a deleted segment must be gone: deleted.segments.retention.ms plus some"
                    + " days, because DynamoDB removes expired items late. The default is ${DEFAULT-VALUE}.")
    Duration purgeAfter = Duration.ofDays(10);

    @Option(
            names = "--small-segments",
            paramLabel = "N",
            defaultValue = "1000",
            description =
                    "Report partitions with at least N segments that are small on average. The default is ${DEFAULT-VALUE}.")
    long smallSegments = 1_000;

    @Option(
            names = "--small-bytes",
            paramLabel = "BYTES",
            defaultValue = "1048576",
            description = "What counts as small: fewer than BYTES on average. The default is ${DEFAULT-VALUE}.")
    long smallBytes = 1024 * 1024;

    /** Rejects values that make no sense. Call it before any work. */
    public void validate() {
        if (smallSegments < 1) {
            throw ToolFailure.usage("--small-segments must be 1 or more");
        }
        if (smallBytes < 0) {
            throw ToolFailure.usage("--small-bytes must be 0 or more");
        }
    }
}
