package dev.shelfmark.tool.migrate;

import com.google.common.collect.Iterables;
import com.google.common.collect.Streams;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.Pages;
import dev.shelfmark.store.admin.PartitionScan;
import dev.shelfmark.store.admin.SegmentCriteria;
import dev.shelfmark.store.admin.SegmentSearch;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.run.MigrationOptions;
import dev.shelfmark.tool.support.console.Shell;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.TopicStatus.Presence;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;

/**
 * Finds topics that keep uploading although these brokers do not know them. They may belong to a second cluster that
 * keeps its metadata in this cluster's topic, and whose manager the cutover marker would stop.
 *
 * <p>A deleted topic is just as unknown, but Kafka normally begins to delete all of its segments at once, and misses at
 * most the one upload that was under way in each partition. If Kafka has left more behind, the topic looks like a second
 * cluster's until its last upload is an hour old.
 */
final class UnknownUploads {

    /** A partition may upload only a few times an hour, so we cannot wait for the next upload, and go by the last ones. */
    private static final Duration RECENTLY = Duration.ofHours(1);

    private static final Duration FOR_A_DELETION_TO_BEGIN = Duration.ofSeconds(3);

    private final Migration run;
    private final Set<String> accepted;

    UnknownUploads(Migration run, Set<String> accepted) {
        this.run = run;
        this.accepted = accepted;
    }

    /**
     * Imports the newest records, and fails if the catalogue then has recent uploads of unknown topics.
     *
     * @param catchUp the import, which runs twice if a topic may just have been deleted
     * @return the result of the last import
     */
    MetadataTopic requireNoneIn(Supplier<MetadataTopic> catchUp) {
        MetadataTopic imported = catchUp.get();
        Set<String> names = find();
        if (!names.isEmpty()) {
            run.cancellation().pause(FOR_A_DELETION_TO_BEGIN);
            imported = catchUp.get();
            names = find();
        }
        if (names.isEmpty()) {
            return imported;
        }
        Set<String> all = new TreeSet<>(names);
        all.addAll(accepted);
        throw CommandException.refused(MetadataTopic.NAME + " has received uploads within the last hour for topics that"
                        + " the brokers do not show to this login: " + String.join(", ", names)
                        + ". If a second cluster keeps its metadata there, a cutover would stop its tiered storage")
                .withSteps(List.of(
                        "Look for a cluster whose rlmm.config.remote.log.metadata.common.client.bootstrap.servers names"
                                + " these brokers. Migrate only when that cluster no longer uses their topic.",
                        "ACLs may be hiding topics of this cluster. In that case, use a login that may describe them. "
                                + Acls.ADVICE + ".",
                        "If you have just deleted these topics, or are sure that no other cluster uses the metadata topic and"
                                + " that they have no late replicas, add "
                                + MigrationOptions.ACCEPT_UNKNOWN + " "
                                + Shell.quote(String.join(",", all))));
    }

    private Set<String> find() {
        Map<Uuid, String> uploading = withRecentUploads(unknownPartitions());
        // A topic may have been created since we listed them.
        return uploading.isEmpty()
                ? Set.of()
                : run.kafka().namesOf(uploading, presence -> presence != Presence.PRESENT);
    }

    private List<ListedPartition> unknownPartitions() {
        Set<Uuid> known = run.kafka().topics().keySet();
        return Streams.stream(
                        run.store().listing().partitions(run.clusterId()).beforeEachPage(run.cancellation()::check))
                .filter(partition -> partition.liveSegments() > 1
                        && !known.contains(KafkaMapping.uuid(partition.key().topicId()))
                        && !accepted.contains(partition.topicName()))
                .toList();
    }

    /** Lets the store search, because deleted topics may have left many segments, and uploads are paused meanwhile. */
    private Map<Uuid, String> withRecentUploads(List<ListedPartition> partitions) {
        long sinceMs = run.now().minus(RECENTLY).toEpochMilli();
        SegmentCriteria recent = new SegmentCriteria(
                Set.of(SegmentState.COPY_SEGMENT_FINISHED), sinceMs, Long.MAX_VALUE, Long.MAX_VALUE, Long.MIN_VALUE);
        Iterator<Pages<SegmentRecord>> uploads = new PartitionScan(run.store().listing(), run.cancellation()::check)
                .search(
                        partitions.stream().map(ListedPartition::key).toList(),
                        Kept.LIVE,
                        new SegmentSearch(recent, Long.MIN_VALUE, null));
        Map<Uuid, String> topics = new HashMap<>();
        for (ListedPartition partition : partitions) {
            Pages<SegmentRecord> found = uploads.next();
            Uuid id = KafkaMapping.uuid(partition.key().topicId());
            if (!topics.containsKey(id) && !Iterables.isEmpty(found) && hasSeveralUploads(partition)) {
                topics.put(id, partition.topicName());
            }
        }
        return topics;
    }

    private boolean hasSeveralUploads(ListedPartition partition) {
        return Streams.stream(run.store().listing().segments(partition.key(), Kept.LIVE))
                .filter(SegmentRecord::finished)
                .skip(1)
                .findAny()
                .isPresent();
    }
}
