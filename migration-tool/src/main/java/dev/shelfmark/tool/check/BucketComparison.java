package dev.shelfmark.tool.check;

import dev.shelfmark.tool.storage.bucket.Bucket;
import dev.shelfmark.tool.storage.bucket.BucketOptions;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cli.Workers;
import dev.shelfmark.tool.support.failure.CommandException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/** Lets a checker compare its catalogue with a bucket, for commands that have no {@link CheckSession}. */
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

    /** Opens the bucket that a command's configuration file names; null if it names none. */
    public static @Nullable BucketComparison ofFile(CommandSpec command, ToolContext context) {
        return BucketOptions.inFile(command)
                .map(options -> new BucketComparison(options, context))
                .orElse(null);
    }

    /** Words the failure of a comparison as a clause, for a command that goes on without the bucket. */
    public static String whyNotExamined(CommandException failure) {
        return "did not look for missing or orphaned objects: " + failure.getMessage();
    }

    /**
     * Lists the bucket, so that all later runs of the checker compare the catalogue with it. Call it once.
     *
     * @throws CommandException if the bucket looks like a wrong one
     */
    public void listFor(ConsistencyChecker checker) {
        BucketIndex listed = new BucketIndex(
                bucket, checker.sources().clusterId(), requests, BucketIndex.Depth.AS_NEEDED, workDirectory);
        index = listed;
        checker.listBucket(listed);
        if (checker.whyBucketIsUnlisted().isEmpty()) {
            new WrongBucketCheck(checker, listed, CatalogueMode.IN_USE).require("");
        }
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
