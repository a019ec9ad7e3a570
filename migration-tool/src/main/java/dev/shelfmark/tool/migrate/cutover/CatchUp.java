package dev.shelfmark.tool.migrate.cutover;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.BulkLoader.Checkpoint;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.cli.console.ProgressListener;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.MetadataReader;
import dev.shelfmark.tool.kafka.MetadataTopic;
import dev.shelfmark.tool.migrate.importing.ImportEnd;
import dev.shelfmark.tool.migrate.importing.ImportPreflight;
import dev.shelfmark.tool.migrate.importing.PreflightFinding;
import dev.shelfmark.tool.migrate.importing.SkippedEvents;
import dev.shelfmark.tool.migrate.importing.TopicImport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** Imports the metadata topic up to given end offsets, or waits until a running import has done so. */
public final class CatchUp {

    private static final Duration TERM = Duration.ofSeconds(60);
    private static final Duration LOOK_AGAIN = Duration.ofMillis(500);

    private final CatalogueStore store;
    private final StoreAdministration loading;
    private final Brokers cluster;
    private final String clusterId;
    private final String user;
    private final ImportPreflight preflight;
    private final Path skippedEvents;
    private final ProgressListener listener;
    private final Consumer<String> lines;
    private final BooleanSupplier stopped;

    public CatchUp(
            CatalogueStore store,
            StoreAdministration loading,
            Brokers cluster,
            String clusterId,
            String user,
            ImportPreflight preflight,
            Path skippedEvents,
            ProgressListener listener,
            Consumer<String> lines,
            BooleanSupplier stopped) {
        this.store = store;
        this.loading = loading;
        this.cluster = cluster;
        this.clusterId = clusterId;
        this.user = user;
        this.preflight = preflight;
        this.skippedEvents = skippedEvents;
        this.listener = listener;
        this.lines = lines;
        this.stopped = stopped;
    }

    /**
     * Returns when everything before the topic's given end offsets is imported.
     *
     * @param during the cluster's state; nothing is imported in any other
     * @param deadline how long to wait for another process's import
     * @param late becomes true when this process's own import must stop
     */
    public void run(ClusterState during, MetadataTopic topic, Deadline deadline, BooleanSupplier late) {
        boolean told = false;
        while (true) {
            LoadClaim claim = loading.claimLoad(clusterId, during, user, TERM);
            if (claim instanceof LoadClaim.Granted granted) {
                try (BulkLoader loader = granted.loader()) {
                    bringIn(loader, topic, late);
                }
                return;
            }
            long behind = behind(topic);
            if (behind == 0) {
                return;
            }
            LoadClaim.Held held = (LoadClaim.Held) claim;
            if (!told) {
                lines.accept("waiting: " + unfinished(behind, held));
                told = true;
            }
            if (deadline.passed() || stopped.getAsBoolean()) {
                throw ToolFailure.refused(
                        (deadline.passed() ? "" : "stopped while waiting: ") + unfinished(behind, held));
            }
            Pause.of(LOOK_AGAIN);
        }
    }

    private static String unfinished(long behind, LoadClaim.Held held) {
        return "the import is " + behind + " records behind, and the import of " + held.holder()
                + " is still running, or was killed; its claim ends at " + held.until() + " unless it is renewed";
    }

    private long behind(MetadataTopic topic) {
        Map<Integer, Checkpoint> checkpoints = loading.checkpoints(clusterId);
        return topic.partitions().stream()
                .mapToLong(offsets -> {
                    Checkpoint checkpoint = checkpoints.get(offsets.partition());
                    long next = checkpoint == null ? offsets.start() : checkpoint.nextOffset();
                    return Math.max(0, offsets.end() - Math.max(next, offsets.start()));
                })
                .sum();
    }

    private void bringIn(BulkLoader loader, MetadataTopic topic, BooleanSupplier late) {
        MetadataTopic now = ImportPreflight.asOf(loader.checkpoints(), topic, cluster::metadataTopic);
        for (PreflightFinding finding : preflight.progress(now, loader)) {
            if (finding.verdict() == PreflightFinding.Verdict.REFUSED) {
                throw ToolFailure.refused(finding.text());
            }
        }
        try (MetadataReader reader = cluster.reader();
                SkippedEvents skipped = SkippedEvents.in(skippedEvents)) {
            BooleanSupplier ended = () -> stopped.getAsBoolean() || late.getAsBoolean();
            TopicImport history = new TopicImport(
                    store, loader, clusterId, topic, reader, skipped, listener, ended, TopicImport.Limits.DEFAULT);
            ImportEnd ending = history.history();
            switch (ending) {
                case COMPLETE -> {}
                case STOPPED ->
                    throw ToolFailure.refused(
                            stopped.getAsBoolean()
                                    ? "stopped while the last records were imported"
                                    : "the deadline passed before the last records were imported; give a longer "
                                            + "--deadline");
                case SWITCHED ->
                    throw ToolFailure.refused("someone else moved cluster " + clusterId
                            + " while the last records were imported; check 'shelfmark state' and decide again");
            }
        }
    }
}
