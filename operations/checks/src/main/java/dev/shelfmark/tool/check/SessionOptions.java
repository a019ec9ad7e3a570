package dev.shelfmark.tool.check;

import dev.shelfmark.tool.check.run.BucketIndex;
import dev.shelfmark.tool.check.snapshot.CheckOptions;
import dev.shelfmark.tool.storage.bucket.BucketOptions;
import dev.shelfmark.tool.storage.bucket.S3Bucket;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.SelectionOptions;
import dev.shelfmark.tool.support.cluster.ClusterIdentity;
import dev.shelfmark.tool.support.console.OutputOption;
import dev.shelfmark.tool.support.failure.CommandException;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that {@code check}, {@code repair} and {@code clean} share. */
public final class SessionOptions {

    @Mixin
    final SelectionOptions selection = new SelectionOptions();

    @Mixin
    public final BrokerOptions brokers = new BrokerOptions();

    @Mixin
    public final BucketOptions bucket = new BucketOptions();

    @Mixin
    final CheckOptions thresholds = new CheckOptions();

    @Mixin
    final OutputOption output = new OutputOption();

    @Option(
            names = "--each",
            description = "Print a row for each segment, instead of combining similar findings in a partition.")
    boolean each;

    @Option(
            names = "--compare",
            description = "Compare every row with its manifest in the bucket. By default, a manifest is only read"
                    + " if its segment may need a repair.")
    private boolean compare;

    @Option(
            names = "--trust-bucket",
            description =
                    "Continue even if the bucket appears to be the wrong one or an old copy, or if the brokers cannot"
                            + " confirm what it shows. First " + ClusterIdentity.CHECK_FIRST + ".")
    boolean trustBucket;

    @Option(
            names = "--requests",
            paramLabel = "N",
            defaultValue = "32",
            description = "Send up to N requests to the bucket at once. The default is ${DEFAULT-VALUE}.")
    public int requests = 32;

    /** Treats every topic in the bucket as this cluster's, unless the catalogue lists it under another cluster. */
    public void claimUnknownTopics() {
        thresholds.ownsAllTopics = true;
    }

    /** Rejects invalid values. Call this before the command does any work. */
    public void validate() {
        if (requests < 1 || requests > S3Bucket.MOST_CONNECTIONS) {
            throw CommandException.usage("--requests must be from 1 to " + S3Bucket.MOST_CONNECTIONS);
        }
        output.require(FindingsTable.COLUMNS);
    }

    /**
     * Fails if the brokers and the bucket may belong to different clusters. Commands that write or delete call this.
     */
    public void requireBucketOfTheseBrokers() {
        if (bucket.isFromFile() && brokers.differFromFile()) {
            throw CommandException.usage(
                    "--bootstrap-server differs from the brokers in the configuration file, so the bucket in"
                            + " that file may belong to another cluster. Give --bucket too");
        }
    }

    /** Returns which segments should have their descriptions (manifests) read from the bucket. */
    public BucketIndex.Depth depth() {
        return compare ? BucketIndex.Depth.EVERY_SEGMENT : BucketIndex.Depth.AS_NEEDED;
    }
}
