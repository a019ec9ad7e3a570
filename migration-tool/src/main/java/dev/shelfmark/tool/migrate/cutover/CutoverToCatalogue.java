package dev.shelfmark.tool.migrate.cutover;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.MetadataTopic;
import java.time.Duration;
import java.util.function.Consumer;

/** Completes the catalogue: imports the metadata topic to its end, and verifies the result. */
public final class CutoverToCatalogue implements Cutover.Work {

    private static final Duration FOR_ANOTHERS_IMPORT = Duration.ofSeconds(90);

    private final Brokers cluster;
    private final CatchUp catchUp;
    private final Precondition check;
    private final Duration limit;
    private final boolean verifyAgain;
    private final Consumer<String> lines;

    /**
     * Creates the work of one run.
     *
     * @param limit how long writes may wait
     * @param verifyAgain whether to compare everything a second time while writes wait
     */
    public CutoverToCatalogue(
            Brokers cluster,
            CatchUp catchUp,
            Precondition check,
            Duration limit,
            boolean verifyAgain,
            Consumer<String> lines) {
        this.cluster = cluster;
        this.catchUp = catchUp;
        this.check = check;
        this.limit = limit;
        this.verifyAgain = verifyAgain;
        this.lines = lines;
    }

    @Override
    public void prepare() {
        MetadataTopic topic = topic();
        catchUp.run(ClusterState.IMPORTING, topic, Deadline.in(FOR_ANOTHERS_IMPORT), () -> false);
        lines.accept("the import is up to date");
        long began = System.nanoTime();
        lines.accept("verified: " + check.run(topic, false, () -> {}));
        Duration took = Duration.ofNanos(System.nanoTime() - began);
        if (verifyAgain && took.multipliedBy(2).compareTo(limit) > 0) {
            throw ToolFailure.refused(
                    "verifying took " + took.toSeconds() + " s and is repeated while writes wait, for "
                            + limit.toSeconds() + " s at most: give a longer --deadline (brokers wait for"
                            + " rlmm.config.migration.write.wait.ms), or use --verify-once to compare everything only now");
        }
    }

    @Override
    public void finish(Deadline deadline) {
        // Ask for the end offsets now: all acknowledged writes are below them, and no broker writes any more.
        MetadataTopic topic = topic();
        catchUp.run(ClusterState.DRAINING_TO_READY, topic, deadline, deadline::passed);
        lines.accept("the topic's last records are imported");
        if (verifyAgain) {
            // Give up at the deadline, even if this comparison takes longer than the first.
            String verified = check.run(topic, true, () -> {
                if (deadline.passed()) {
                    throw ToolFailure.refused("the deadline of " + limit.toSeconds()
                            + " s passed before everything was compared; give a longer --deadline, or --verify-once");
                }
            });
            lines.accept("verified to the end: " + verified);
        }
    }

    private MetadataTopic topic() {
        return cluster.metadataTopic()
                .orElseThrow(() -> ToolFailure.refused("the cluster has no topic " + MetadataTopic.NAME
                        + ": it has never tiered, so 'shelfmark init' registers it"));
    }
}
