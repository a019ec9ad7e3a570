package dev.shelfmark.tool.check;

import dev.shelfmark.tool.check.run.BucketIndex;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.run.WrongBucketCheck;
import dev.shelfmark.tool.check.snapshot.CatalogueMode;
import dev.shelfmark.tool.storage.bucket.Bucket;
import dev.shelfmark.tool.storage.bucket.BucketOptions;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cli.Workers;
import dev.shelfmark.tool.support.failure.CommandException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Lets a {@link ConsistencyChecker} compare the catalogue with a bucket, in commands that have no {@link CheckSession}.
 */
public final class BucketComparison implements AutoCloseable {

    private static final int REQUESTS = 32;

    private final Bucket bucket;
    private final Path workDirectory;
    private final Workers requests;
    private @Nullable BucketIndex index;

    public BucketComparison(BucketOptions options, ToolContext context) {
        this.bucket = options.open();
        this.workDirectory = options.workDirectory();
        this.requests = new Workers(REQUESTS, CheckSession.READ_AHEAD, context.stopped());
    }

    /** Opens the bucket named in a command's configuration file, or returns null if the file names no bucket. */
    public static @Nullable BucketComparison ofFile(CommandSpec command, ToolContext context) {
        return BucketOptions.inFile(command)
                .map(options -> new BucketComparison(options, context))
                .orElse(null);
    }

    /** Returns the warning to show when the comparison fails and the command continues without the bucket. */
    public static String whyNotExamined(CommandException failure) {
        return "did not look for missing or orphaned objects: " + failure.getMessage();
    }

    /**
     * Lists the bucket, so that all later runs of the checker compare the catalogue with it. Call it once.
     *
     * <p>The runs leave the bucket out if it seems to be the wrong one. This test is skipped if the checker selects
     * topics, because a topic that has lost its newest objects would look the same.
     */
    public void listFor(ConsistencyChecker checker) {
        BucketIndex listed =
                new BucketIndex(bucket, checker.clusterId(), requests, BucketIndex.Depth.AS_NEEDED, workDirectory);
        index = listed;
        checker.listBucket(listed);
        if (checker.selectsAllTopics()) {
            checker.dropBucketIfSuspect(CatalogueMode.IN_USE);
        }
    }

    /**
     * Returns a warning if the selected topics may lack objects merely because the bucket is the wrong one, or an old
     * copy. Empty if the bucket looks right, or was not compared.
     */
    public Optional<String> doubtAboutTopic(ConsistencyChecker checker) {
        BucketIndex listed = checker.bucketIndex();
        if (listed == null
                || new WrongBucketCheck(checker, listed, CatalogueMode.IN_USE)
                        .evaluate()
                        .isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(bucket + " lacks the topic's newest objects, as a wrong bucket or an old copy would. Run"
                + " 'shelfmark check' for all topics to tell these apart");
    }

    @Override
    public void close() {
        if (index != null) {
            index.close();
        }
        requests.close();
        bucket.close();
    }
}
