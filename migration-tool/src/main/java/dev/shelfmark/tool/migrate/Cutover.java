package dev.shelfmark.tool.migrate;

import com.google.common.collect.Maps;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.BulkLoader.ImportPosition;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.check.BucketComparison;
import dev.shelfmark.tool.migrate.comparison.Verification;
import dev.shelfmark.tool.migrate.importer.EventDecoder;
import dev.shelfmark.tool.migrate.importer.SkippedEvents;
import dev.shelfmark.tool.migrate.importer.TopicImport;
import dev.shelfmark.tool.migrate.preflight.HiddenTopics;
import dev.shelfmark.tool.migrate.preflight.KafkaRules;
import dev.shelfmark.tool.migrate.preflight.MissingOffsets;
import dev.shelfmark.tool.migrate.preflight.UntieredTopics;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.switchover.Switchover;
import dev.shelfmark.tool.support.cluster.CutoverMarker;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.MetadataRecord;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.AuthorizationException;
import org.jspecify.annotations.Nullable;

/**
 * The work of a migration: imports the metadata topic into the catalogue, compares the two, and writes the cutover
 * marker.
 */
final class Cutover implements Switchover.Work {
    private static final Duration RENEWAL = Duration.ofSeconds(10);
    private static final String START_AGAIN =
            "The topic is still the source of truth, so you can import it into an empty catalogue"
                    + " (docs/guides/blocked-migration.md#start-again)";

    private final Migration run;
    private final SkippedEvents skipped;
    private final Set<String> positionsToSkip;
    private final Supplier<@Nullable BucketComparison> bucket;
    private final HiddenTopics hidden;
    private final UnknownUploads unknownUploads;
    private final EventDecoder decoder;
    private Duration verifying = Duration.ZERO;
    private Deadline renewal = Deadline.in(RENEWAL);
    private boolean resumed;
    private boolean isMarked;
    private Set<String> untieredTopics = Set.of();

    /**
     * Prepares a cutover without changing anything.
     *
     * @param positionsToSkip the unreadable records to skip, each as "partition:offset"
     * @param unknownTopics the topics that may upload although the brokers do not list them
     * @param bucket opens the bucket in which to look for missing records, or returns null if none is configured
     */
    Cutover(
            Migration run,
            SkippedEvents skipped,
            Set<String> positionsToSkip,
            Set<String> unknownTopics,
            Supplier<@Nullable BucketComparison> bucket) {
        this.run = run;
        this.bucket = bucket;
        this.skipped = skipped;
        this.positionsToSkip = positionsToSkip;
        this.hidden = new HiddenTopics(run);
        this.unknownUploads = new UnknownUploads(run, unknownTopics);
        this.decoder = new EventDecoder(this::skips, hidden::observe);
    }

    private boolean skips(MetadataRecord unreadable) {
        if (!CutoverMarker.is(unreadable)) {
            return positionsToSkip.contains(unreadable.partition() + ":" + unreadable.offset());
        }
        if (run.state().record().state() != ClusterState.DRAINING_TO_READY) {
            run.topic().outdated(run.recovery()).stopIfError();
        }
        isMarked = true;
        return true;
    }

    /**
     * Imports and verifies the topic while the brokers keep writing to it. Nothing is paused yet, so there is no time
     * limit.
     */
    void prepare() {
        try (BulkLoader loader = run.state().claim()) {
            MetadataTopic imported = run.topic().describe();
            prepareImport(loader, imported).runWithProgressBar();
            skipped.summary().forEach(line -> run.progress().note(line));
            verify(loader, imported);
        }
        hidden.find().ifPresent(warning -> run.progress().warning(warning.text()));
        catchUp();
        new UntieredTopics(run).warnBeforeCutover();
    }

    /**
     * Records that this run continues a cutover that was interrupted while the cluster was draining. The earlier run
     * may already have written the cutover marker.
     */
    void resume() {
        resumed = true;
    }

    @Override
    public void postpone() {
        // There is nothing to undo: an import writes nothing to Kafka, and the next run continues from its positions.
    }

    @Override
    public void finish() {
        if (resumed) {
            // This run has skipped the preflight. A failure here can still end the pause, unlike one in commit().
            run.topic().requireProducer();
            requireNoMissingOffsets();
        }
        try (BulkLoader loader = run.state().claim()) {
            // After the marker, stopping would help nobody, and would keep this cluster's uploads paused.
            MetadataTopic imported =
                    reversible() ? unknownUploads.requireNoneIn(() -> catchUp(loader)) : catchUp(loader);
            if (verifying.multipliedBy(2).compareTo(run.options().deadline()) < 0) {
                verify(loader, imported);
            } else {
                run.progress()
                        .note("the last records will be imported but not compared, because a comparison takes "
                                + verifying.toSeconds() + " s, which is more than half of --deadline");
            }
        }
    }

    @Override
    public void commit() {
        if (reversible()) {
            // Someone may have removed the plugin from Strimzi's resource since this run began. Once the marker is
            // written, it is too late to give up.
            run.readKafkaResource().flatMap(KafkaRules::unfinishedRoll).ifPresent(Obstacle::stopIfError);
        }
        boolean before = isMarked;
        isMarked = true;
        try {
            run.topic().putMarkers();
        } catch (CommandException e) {
            // Only a denied write proves that no partition has the marker.
            isMarked = before || !(e.getCause() instanceof AuthorizationException);
            throw e;
        }
        run.progress().line(CutoverMarker.IN_PLACE);
        // Kafka's own manager acknowledges a write only after reading it back, and it cannot read past the marker.
        // So this import finds every acknowledged write, even from a broker that the controller did not list.
        MetadataTopic imported = importNewRecords();
        UntieredTopics untiered = new UntieredTopics(run);
        untiered.makeSafe();
        untieredTopics = untiered.names();
        requireDurable(imported);
    }

    /** The topics whose tiering is off, and about which {@link #commit} has warned. */
    Set<String> untieredTopics() {
        return untieredTopics;
    }

    /**
     * Makes sure that a failover cannot leave the cluster ready with an incomplete import. We write a new revision, and
     * then check that the import is still there. If a later failover loses part of the import, it also loses this
     * revision, and the final move to {@code ready} fails.
     */
    private void requireDurable(MetadataTopic imported) {
        run.state().move(ClusterState.DRAINING_TO_READY, "shelfmark migrate: the topic is marked and imported");
        Map<Integer, Long> reached =
                Maps.transformValues(run.administration().importPositions(run.clusterId()), ImportPosition::nextOffset);
        if (imported.from(reached).records() > 0) {
            throw CommandException.refused("the database has lost part of the import, for example in a failover");
        }
    }

    @Override
    public boolean reversible() {
        return !isMarked && !(resumed && run.topic().countMarkers() > 0);
    }

    /** Also looks for missing offsets again, because somebody may have turned a topic's tiering off and on meanwhile. */
    @Override
    public void catchUp() {
        requireNoMissingOffsets();
        unknownUploads.requireNoneIn(this::importNewRecords);
    }

    private void requireNoMissingOffsets() {
        MissingOffsets.beforeMigration(run, this::importNewRecords, bucket)
                .ifPresent(missing -> missing.stopOrWarn(run.progress()));
    }

    private MetadataTopic importNewRecords() {
        try (BulkLoader loader = run.state().claim()) {
            return catchUp(loader);
        }
    }

    /** Imports up to the topic's current end offsets, and returns the topic's description with these offsets. */
    private MetadataTopic catchUp(BulkLoader loader) {
        MetadataTopic topic = run.topic().describe();
        prepareImport(loader, topic).run();
        return topic;
    }

    private TopicImport prepareImport(BulkLoader loader, MetadataTopic topic) {
        requireSameHistory(loader, topic);
        return new TopicImport(run.forImport(), loader, topic, decoder, skipped, TopicImport.Limits.DEFAULT);
    }

    /**
     * Fails unless the catalogue's contents were imported from this same topic, and the topic still reaches the offsets
     * at which that import stopped.
     */
    private void requireSameHistory(BulkLoader loader, MetadataTopic topic) {
        Map<Integer, ImportPosition> positions = loader.positions();
        Map<Integer, Long> ends = topic.ends();
        if (positions.isEmpty()
                && !loader.empty()
                && ends.keySet().stream()
                        .allMatch(partition -> loader.progress(partition).isEmpty())) {
            throw CommandException.refused(
                    "the catalogue already contains rows of this cluster that did not come from an import. "
                            + START_AGAIN);
        }
        positions.forEach((partition, position) -> {
            if (!position.sourceId().equals(topic.id().toString())) {
                throw CommandException.refused("the topic " + MetadataTopic.NAME
                        + " has been deleted and created again since an earlier import, which read the topic id "
                        + position.sourceId() + ". To recover, " + run.recovery());
            }
            if (position.nextOffset() > ends.getOrDefault(partition, 0L)) {
                throw CommandException.refused("partition " + partition + " of " + MetadataTopic.NAME
                        + " ends at offset "
                        + ends.get(partition) + ", but an earlier import read up to " + position.nextOffset()
                        + ". To recover, " + run.recovery());
            }
        });
        if (positions.isEmpty() && topic.removed() > 0) {
            run.progress()
                    .warning("the first " + topic.removed()
                            + " records of the topic were deleted. That is harmless if 'shelfmark rollback' deleted them, because"
                            + " it writes every segment again. Otherwise Kafka may have forgotten some segments and moved the log start"
                            + " offset past them. After the migration, 'shelfmark check' with the bucket reports their objects as"
                            + " POSSIBLE_LAST_COPY. This command finds only the missing segments above the log start offset, in"
                            + " topics that this login may describe");
        }
    }

    /**
     * Compares the catalogue with the topic. We hold the claim throughout, so that no other import changes the
     * catalogue in the meantime.
     */
    private void verify(BulkLoader loader, MetadataTopic imported) {
        run.progress().line("comparing the catalogue with Kafka's own cache");
        long began = System.nanoTime();
        Verification verification = new Verification(run, decoder, () -> {
            run.cancellation().check();
            if (renewal.passed()) {
                TopicImport.require(loader.renew());
                renewal = Deadline.in(RENEWAL);
            }
        });
        verification.compareAll(imported);
        run.progress().line("verified: " + verification.result(START_AGAIN));
        verifying = Duration.ofNanos(System.nanoTime() - began);
    }
}
