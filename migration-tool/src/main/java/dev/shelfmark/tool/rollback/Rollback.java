package dev.shelfmark.tool.rollback;

import dev.shelfmark.catalogue.index.PartitionIndex;
import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.BulkLoader.ImportPosition;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.migrate.comparison.PartitionSets;
import dev.shelfmark.tool.migrate.comparison.Verification;
import dev.shelfmark.tool.migrate.importer.EventDecoder;
import dev.shelfmark.tool.migrate.importer.TopicImport;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.switchover.Switchover;
import dev.shelfmark.tool.support.cluster.DeletionMarks;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.log.remote.metadata.storage.KafkaCache;
import org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.jspecify.annotations.Nullable;

/**
 * The work of a rollback: exports the catalogue to the metadata topic.
 *
 * <p>We append a new cutover marker to each metadata partition, write the whole catalogue after it, and only at the
 * very end delete everything up to and including that marker. Kafka's own manager cannot read past a marker, so it
 * never sees a partial export, or the remains of an earlier one.
 */
public final class Rollback implements Switchover.Work {
    private static final int MOST_EXPORTS = 4;

    /**
     * How long we keep writing before we check the cluster's record again, so that a process that was suspended notices
     * if another run has taken over.
     */
    private static final Duration PERMISSION = Duration.ofMillis(200);

    private final RemoteLogMetadataSerde serde = new RemoteLogMetadataSerde();
    private final Migration run;
    private final Map<Integer, Long> afterMarker;
    private final LossCheck losses;
    private Map<Integer, Long> compared = Map.of();
    private Deadline permitted = Deadline.in(Duration.ZERO);

    /**
     * The partitions that the latest export could not verify, for example because it had to write events for them, or
     * because they changed while it ran.
     */
    private final Set<TopicIdPartition> uncompared = new HashSet<>();

    private OverlapSearch overlaps = new OverlapSearch();
    private boolean lifted;

    Rollback(Migration run, Map<Integer, Long> afterMarker, LossCheck losses) {
        this.run = run;
        this.losses = losses;
        this.afterMarker = afterMarker;
    }

    /** Exports the catalogue while the brokers keep changing it. Nothing is paused yet, so there is no time limit. */
    static Rollback prepare(Migration run, LossCheck losses) {
        Rollback work = new Rollback(run, run.topic().putMarkers(), losses);
        run.progress().line("writing the catalogue to the topic");
        work.exportAndCompare(work.verification());
        // The second export adds what brokers wrote during the first, and shows differences early.
        Verification verification = work.verification();
        work.exportAndCompare(verification);
        work.reportEarlyComparison(verification);
        work.requireNoLoss(verification);
        return work;
    }

    @Override
    public void catchUp() {
        exportAndCompare(verification());
    }

    /**
     * Appends another cutover marker. Commands look for the marker at the end of each partition, but the export has
     * added records after the previous marker.
     */
    @Override
    public void postpone() {
        run.topic().putMarkers();
    }

    @Override
    public void finish() {
        for (int export = 1; export <= MOST_EXPORTS; export++) {
            Verification verification = verification();
            if (exportAndCompare(verification)) {
                report("verified: ", verification);
                requireNoLoss(verification);
                skipInNextImport();
                return;
            }
        }
        throw CommandException.refused(
                "the catalogue keeps changing although the brokers have stopped writing. Find out what"
                        + " else is writing to it");
    }

    @Override
    public void commit() {
        if (!run.topic().describe().ends().equals(compared)) {
            throw CommandException.refused(
                    "someone has written to " + MetadataTopic.NAME + " since it was compared; run this again");
        }
        lifted = true;
        run.state().requireUnchangedRecord();
        run.kafka().metadataTopic().deleteBefore(afterMarker);
    }

    @Override
    public boolean reversible() {
        return !lifted;
    }

    private Verification verification() {
        EventDecoder decoder = new EventDecoder(unreadable -> {
            run.state().requireUnchangedRecord();
            throw CommandException.refused("someone else has written to " + MetadataTopic.NAME + " (partition "
                    + unreadable.partition() + ", offset " + unreadable.offset() + "); run this again");
        });
        return new Verification(run, decoder, run.cancellation()::check);
    }

    /**
     * Replays what follows the cutover marker into Kafka's own cache, and writes the events that are missing. If a
     * partition needs no events, we check that the cache and the catalogue give the same answers.
     *
     * @return whether the export is complete, which means that there was nothing left to write and no partition changed
     *     in the meantime
     */
    public boolean exportAndCompare(Verification verification) {
        MetadataTopic topic = run.topic().describe().from(afterMarker);
        compared = topic.ends();
        Map<Uuid, TopicInfo> topics = run.kafka().topics();
        Map<Integer, List<TopicIdPartition>> partitions = new HashMap<>();
        for (ListedPartition listed : run.store().listing().partitions(run.clusterId())) {
            if (listed.isMarked()) {
                liftDeletionMark(listed);
            }
            TopicIdPartition partition = CountedSegments.named(listed, topics);
            partitions
                    .computeIfAbsent(topic.partitionOf(partition), unused -> new ArrayList<>())
                    .add(partition);
        }
        uncompared.clear();
        overlaps = new OverlapSearch();
        CountedSegments counted = new CountedSegments(run, run.store());
        PartitionSets sets = new PartitionSets(run.store(), run.cancellation()::check);
        permitted = Deadline.in(Duration.ZERO);
        run.kafka()
                .metadataTopic()
                .write(writer -> verification.replay(topic, (caches, target) -> {
                    List<TopicIdPartition> changed = sets.readEach(
                            run.clusterId(), partitions.getOrDefault(target, List.of()), (partition, catalogue) -> {
                                boolean exists = topics.containsKey(partition.topicId());
                                if (LossCheck.isTiered(partition, topics)) {
                                    overlaps.add(partition, counted.in(catalogue));
                                }
                                write(
                                        writer,
                                        target,
                                        missing(partition, catalogue, exists, caches.remove(partition), verification));
                            });
                    uncompared.addAll(changed);
                    // Flush now, because buffered records could otherwise be sent long after we last checked the state.
                    writer.flush();
                }));
        return uncompared.isEmpty();
    }

    /** Judges the latest export. If that stops the rollback, the topic has to end with the marker again. */
    private void requireNoLoss(Verification verification) {
        try {
            losses.requireSafeExport(overlaps, verification.readHoles());
        } catch (CommandException stop) {
            postpone();
            throw stop;
        }
    }

    /**
     * Replaces a partition's deletion mark by setting each live row to {@code DELETE_SEGMENT_STARTED}. We have to do
     * this here, because the topic has no equivalent of the mark, and brokers cannot write while the cluster is
     * draining.
     */
    private void liftDeletionMark(ListedPartition partition) {
        try {
            DeletionMarks.lift(run.store(), partition.key(), run.cancellation()::check);
        } catch (StoreException.Unavailable e) {
            if (run.state().record().state() == ClusterState.DRAINING_TO_BRIDGED) {
                throw e;
            }
            // Before the drain, a broker may be writing the same rows. It is safe to try again later, because an export
            // does not count as complete while the mark remains.
            run.progress()
                    .line("partition " + partition.key() + " is being deleted, and will be handled later: "
                            + e.getMessage());
        }
    }

    /**
     * Returns a partition's events that the metadata topic lacks. If there are none, compares Kafka's cache with the
     * catalogue.
     *
     * @param cache null if the topic has no events for the partition
     */
    private List<RemoteLogMetadata> missing(
            TopicIdPartition partition,
            PartitionIndex catalogue,
            boolean exists,
            @Nullable KafkaCache cache,
            Verification verification) {
        PartitionSummary summary = catalogue.summary();
        if (DeletionMark.isOn(summary)) {
            // The next export will replace the mark; see liftDeletionMark().
            uncompared.add(partition);
            return List.of();
        }
        if (cache == null && summary.liveSegments() == 0 && !exists) {
            return List.of();
        }
        KafkaCache inTopic = cache == null ? new KafkaCache(partition) : cache;
        List<RemoteLogMetadata> missing =
                new MissingEvents(partition, inTopic).find(summary, Utils.toList(catalogue.list(Function.identity())));
        if (cache != null && missing.isEmpty()) {
            verification.compare(cache, partition, catalogue, /* withStoredOffsets= */ false);
        } else if (!missing.isEmpty() || summary.liveSegments() > 0) {
            uncompared.add(partition);
        }
        return missing;
    }

    private void write(BiConsumer<Integer, byte[]> writer, int target, List<RemoteLogMetadata> events) {
        for (int i = 0; i < events.size(); i++) {
            RemoteLogMetadata event = events.get(i);
            // Never stop between a segment's first event and its update, because a finished segment would then look
            // unfinished in the topic.
            if (permitted.passed() && (i == 0 || event instanceof RemoteLogSegmentMetadata)) {
                permitted = Deadline.in(PERMISSION);
                run.cancellation().check();
                run.state().requireUnchangedRecord();
            }
            writer.accept(target, serde.serialize(event));
        }
    }

    /**
     * Reports the comparison made while brokers are still writing. On a busy cluster it may have covered nothing,
     * because every partition may have changed since the first export. {@link #finish} compares all partitions later.
     */
    private void reportEarlyComparison(Verification verification) {
        if (verification.hasCompared() || uncompared.isEmpty()) {
            report("compared while brokers are still writing: ", verification);
        }
        if (!uncompared.isEmpty()) {
            run.progress()
                    .line(Formats.count(uncompared.size(), "partition")
                            + " changed during the export, and will be compared when uploads pause");
        }
    }

    private void report(String label, Verification verification) {
        run.progress().line(label + verification.result("Keep using the catalogue, and report this as a bug"));
    }

    /** Moves the import's positions past the export, so that a later migration reads only newer records. */
    private void skipInNextImport() {
        String topicId = run.topic().describe().id().toString();
        try (BulkLoader loader = run.state().claim()) {
            compared.forEach((partition, end) ->
                    TopicImport.require(loader.setPosition(partition, new ImportPosition(topicId, end))));
        }
    }
}
