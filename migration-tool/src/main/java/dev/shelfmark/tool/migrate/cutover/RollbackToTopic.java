package dev.shelfmark.tool.migrate.cutover;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.tool.cli.console.ProgressListener;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.MetadataReader;
import dev.shelfmark.tool.kafka.MetadataTopic;
import dev.shelfmark.tool.migrate.exporting.CatalogueExport;
import dev.shelfmark.tool.migrate.exporting.CatalogueExport.Pass;
import dev.shelfmark.tool.migrate.exporting.TopicSink;
import dev.shelfmark.tool.migrate.verify.Difference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Completes the metadata topic: exports to it until Kafka's own cache of it gives the same answers as the catalogue.
 */
public final class RollbackToTopic implements Cutover.Work {

    private static final int MOST_PASSES = 4;

    private final Brokers cluster;
    private final CatalogueStore store;
    private final String clusterId;
    private final Supplier<CatalogueExport.Known> known;
    private final ProgressListener listener;
    private final BooleanSupplier stopped;
    private final Duration limit;
    private final Consumer<String> lines;
    /** How many lookups of the last pass only the catalogue answers. */
    private long hidden;

    private @Nullable Difference firstHidden;

    /**
     * Creates the work of one run.
     *
     * @param known called before each series of passes
     * @param limit how long writes may wait
     */
    public RollbackToTopic(
            Brokers cluster,
            CatalogueStore store,
            String clusterId,
            Supplier<CatalogueExport.Known> known,
            ProgressListener listener,
            BooleanSupplier stopped,
            Duration limit,
            Consumer<String> lines) {
        this.cluster = cluster;
        this.store = store;
        this.clusterId = clusterId;
        this.known = known;
        this.listener = listener;
        this.stopped = stopped;
        this.limit = limit;
        this.lines = lines;
    }

    @Override
    public void prepare() {
        // Brokers keep writing to the catalogue, so a few events will be missing again. finish() writes them while the
        // brokers wait.
        long began = System.nanoTime();
        Pass last = passes(pass -> pass.events() == 0, () -> {});
        Duration took = Duration.ofNanos(System.nanoTime() - began);
        warnOfHidden();
        lines.accept("the topic is nearly up to date: " + last.events() + " events were missing in the last pass");
        if (took.compareTo(limit) > 0) {
            lines.accept("note     reading the topic took " + took.toSeconds()
                    + " s, and writes wait while it is done again, for " + limit.toSeconds()
                    + " s at most; --deadline gives more");
        }
    }

    @Override
    public void finish(Deadline deadline) {
        // Give up at the deadline, even if the topic takes longer to read than before.
        Pass last = passes(Pass::complete, () -> {
            if (deadline.passed()) {
                throw ToolFailure.refused("the deadline of " + limit.toSeconds()
                        + " s passed before the topic was up to date with the catalogue");
            }
        });
        if (!last.complete()) {
            throw ToolFailure.refused("the topic is not up to date: " + last.events()
                    + " events were missing in the last pass, and " + last.moved() + " partitions changed meanwhile");
        }
        warnOfHidden();
        lines.accept("the topic holds what the catalogue holds: " + last.partitions() + " partitions match ("
                + last.questions() + " lookups compared)");
    }

    private void warnOfHidden() {
        Difference first = firstHidden;
        if (first != null) {
            lines.accept(
                    "warning  Kafka's own manager will not find some offsets, because a segment that finished later"
                            + " hides them: " + hidden + " lookups, for example " + first.question() + " of "
                            + first.topic() + "-" + first.partition());
        }
    }

    private Pass passes(java.util.function.Predicate<Pass> enough, Runnable goingOn) {
        List<Difference> unexpected = new ArrayList<>();
        try (MetadataReader reader = cluster.reader();
                TopicSink sink = new TopicSink(cluster.writer())) {
            CatalogueExport export =
                    new CatalogueExport(store, clusterId, known.get(), sink, listener, stopped(goingOn), difference -> {
                        if (!difference.kind().expected()) {
                            unexpected.add(difference);
                        } else if (difference.kind() == Difference.Kind.READ_HOLE_IN_KAFKA) {
                            hidden++;
                            firstHidden = firstHidden == null ? difference : firstHidden;
                        }
                    });
            for (int number = 1; ; number++) {
                unexpected.clear();
                hidden = 0;
                firstHidden = null;
                Pass pass = export.pass(topic(), reader);
                if (enough.test(pass) || number == MOST_PASSES) {
                    refuse(unexpected);
                    return pass;
                }
            }
        }
    }

    private BooleanSupplier stopped(Runnable goingOn) {
        return () -> {
            goingOn.run();
            return stopped.getAsBoolean();
        };
    }

    private static void refuse(List<Difference> unexpected) {
        if (!unexpected.isEmpty()) {
            Difference first = unexpected.get(0);
            throw ToolFailure.refused("the topic and the catalogue differ, for example in " + first.question() + " of "
                    + first.topic() + "-" + first.partition() + ": Kafka " + first.kafka() + ", the catalogue "
                    + first.catalogue() + "; stay with the catalogue and report this");
        }
    }

    private MetadataTopic topic() {
        return TopicSink.writable(cluster.metadataTopic()
                .orElseThrow(() -> ToolFailure.refused("the cluster has no topic " + MetadataTopic.NAME
                        + "; 'shelfmark export --create-topic' creates it")));
    }
}
