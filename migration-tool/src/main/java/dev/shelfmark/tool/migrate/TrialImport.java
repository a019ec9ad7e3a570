package dev.shelfmark.tool.migrate;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cluster.CutoverMarker;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.ClusterLayout;
import dev.shelfmark.tool.support.kafka.MetadataRecord;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;

/** Imports the metadata topic into a scratch store, as {@code migrate} would. Writes nothing to Kafka or to a file. */
public final class TrialImport {

    private static final int NAMED_RECORDS = 100;

    private final Migration run;
    private final SkippedEvents skipped = new SkippedEvents(null);
    private final EventDecoder decoder;
    private final Set<String> unreadable = new LinkedHashSet<>();

    /**
     * Prepares the import, and registers the cluster in the store.
     *
     * @param scratch an empty store that no broker uses
     * @param observer sees each event, in the order of its metadata partition; after a failed read, some twice
     */
    public TrialImport(
            Brokers kafka,
            CatalogueStore scratch,
            ToolContext context,
            ProgressDisplay progress,
            BiConsumer<MetadataRecord, RemoteLogMetadata> observer) {
        this.run = new Migration(kafka, scratch, scratch.administration(), new MigrationOptions(), progress, context);
        this.decoder = new EventDecoder(this::skip, observer);
        run.register();
        // Checks compare a catalogue with the brokers' logs only if it is the source of truth.
        run.move(ClusterState.READY, "shelfmark assess");
    }

    private boolean skip(MetadataRecord record) {
        if (CutoverMarker.is(record)) {
            throw alreadyMigrated();
        }
        if (unreadable.size() < NAMED_RECORDS) {
            unreadable.add(record.partition() + ":" + record.offset());
        }
        return true;
    }

    private CommandException alreadyMigrated() {
        return CommandException.refused(
                "cluster " + run.clusterId + " is migrated already, so " + MetadataTopic.NAME
                        + " is out of date; with --config, 'shelfmark explain', 'shelfmark topics' and 'shelfmark check' read its catalogue");
    }

    /**
     * Returns the obstacles to a migration in a cluster's layout. The login of a trial need not be the one that
     * migrates, so its lack of Write and Delete does not count.
     *
     * @throws CommandException if the metadata topic cannot be read
     */
    public List<Obstacle> checkLayout(ClusterLayout layout) {
        List<Obstacle> found = new KafkaRules(layout, Goal.CUTOVER, run.options)
                .evaluate().stream()
                        .filter(each ->
                                each.kind() != Obstacle.Kind.NO_WRITE_ACL && each.kind() != Obstacle.Kind.NO_DELETE_ACL)
                        .toList();
        List<Obstacle> fatal = found.stream()
                .filter(each ->
                        Preflight.preventsReading(each) && each.kind() != Obstacle.Kind.PARTITION_WITHOUT_LEADER)
                .toList();
        if (!fatal.isEmpty()) {
            throw fatal.get(0).toFailure(fatal.stream().map(Obstacle::text).collect(Collectors.joining(". Also, ")));
        }
        if (run.countMarkers() > 0) {
            throw alreadyMigrated();
        }
        return found;
    }

    /** Imports the whole topic with a progress bar. */
    public void importAll() {
        try (BulkLoader loader = run.claim()) {
            importer(loader).runWithProgressBar();
        }
    }

    /** Imports what brokers have written since the last import. */
    public void catchUp() {
        try (BulkLoader loader = run.claim()) {
            importer(loader).run();
        }
    }

    private TopicImport importer(BulkLoader loader) {
        return new TopicImport(run, loader, run.topic(), decoder, skipped, TopicImport.Limits.DEFAULT);
    }

    /** Returns the number of events that changed nothing, such as the deletion of an unknown segment. */
    public long skippedEvents() {
        return skipped.count();
    }

    /** Returns an obstacle if the metadata topic does not keep all records. */
    public Optional<Obstacle> limitedRetention() {
        return KafkaRules.retention(run.topic().settings());
    }

    /** Returns an obstacle if the import has met records that cannot be read. */
    public Optional<Obstacle> unreadableRecords() {
        if (unreadable.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                Obstacle.error(
                        Obstacle.Kind.UNREADABLE_RECORDS,
                        "records of " + MetadataTopic.NAME + " cannot be read (partition:offset): "
                                + Obstacles.some(unreadable),
                        "If a newer Kafka wrote them, use a newer Shelfmark. Otherwise give 'shelfmark migrate' --skip-record for each"));
    }

    /** Returns an obstacle if some tiered offsets have no segment. Needs every tiered partition's leader. */
    public Optional<Obstacle> missingOffsets() {
        return run.missingOffsets(this::catchUp);
    }
}
