package dev.shelfmark.compat.broker.assumptions;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static dev.shelfmark.compat.versions.NotTested.prepare;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.versions.DoesNotApply;
import dev.shelfmark.compat.versions.NotTested;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicIdPartition;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * The base of the scenarios that share the cluster of {@link KafkaVersionsBrokerTest}. Each has topics of its own, and may
 * leave a broker stopped. Steps that only prepare a scenario fail with {@link NotTested}, so that any other failure is one
 * of the assumption.
 */
@Execution(ExecutionMode.SAME_THREAD)
public abstract class KafkaScenarios {
    /** Enough for more than a dozen segments. */
    public static final int RECORDS = 600;

    // These offsets and this time describe the log that writeThreeEpochs leaves.
    static final long FIRST_RECENT_RECORD = 60;
    static final long SECOND_EPOCH = 200;
    static final long THIRD_EPOCH = 400;
    static final Duration RETENTION = Duration.ofDays(90);

    final ClusterUnderTest shared;

    @RegisterExtension
    final AfterEachCallback afterEach = this::cleanUp;

    KafkaScenarios(ClusterUnderTest shared) {
        this.shared = shared;
    }

    /** The ways in which Kafka comes to delete all tiered segments of a partition. */
    public enum Ending {
        TOPIC_DELETED,
        TIERING_TURNED_OFF,
        COPYING_TURNED_OFF_FIRST;

        public void bringAbout(TieredTopic topic) {
            prepare("delete a topic or turn its tiering off", () -> {
                if (this == COPYING_TURNED_OFF_FIRST) {
                    disableCopying(topic);
                }
                if (this == TOPIC_DELETED) {
                    topic.delete();
                } else {
                    topic.configure("remote.log.delete.on.disable", "true");
                    topic.configure("remote.storage.enable", "false");
                }
            });
        }
    }

    private void cleanUp(ExtensionContext scenario) {
        boolean hasFailed = scenario.getExecutionException()
                .filter(failure -> !(failure instanceof DoesNotApply))
                .isPresent();
        shared.reset(hasFailed);
    }

    final Broker broker(int id) {
        return shared.cluster().broker(id);
    }

    final CallLog calls(TieredTopic topic) {
        return shared.calls(topic.name());
    }

    /** Returns a topic whose records are in the remote tier only, except for those of the active segment. */
    final TieredTopic tiered(String name, Integer... replicas) {
        TieredTopic topic = shared.create(TopicSpec.named(name, replicas));
        write(topic, RECORDS);
        shared.awaitTiered(topic);
        return topic;
    }

    /** Returns a topic whose closed segments are in the remote tier, and on disk too. */
    final TieredTopic inBothTiers(String name, Integer... replicas) {
        TieredTopic topic = shared.create(keptOnDisk(name, replicas));
        write(topic, RECORDS);
        shared.awaitUploads(topic);
        return topic;
    }

    /** Like {@link #tiered}, but with the log of {@link #writeThreeEpochs}. */
    final TieredTopic inThreeEpochs(String name) {
        TieredTopic topic = inThreeEpochs(TopicSpec.named(name, 1, 2));
        shared.awaitTiered(topic);
        return topic;
    }

    final TieredTopic inThreeEpochs(TopicSpec spec) {
        TieredTopic topic = shared.create(spec);
        try (Ledger ledger = new Ledger(topic, 0)) {
            writeThreeEpochs(topic, ledger);
        }
        return topic;
    }

    /**
     * Lets brokers 1, 2 and 1 lead in turn, and write and upload 200 records each. An election closes no segment, so some
     * segments have two epochs. Each epoch has 40 recent records between others that are older than {@link #RETENTION}, so the
     * segments' ages are not in the order of their offsets.
     */
    final void writeThreeEpochs(TieredTopic topic, Ledger ledger) {
        long old = longAgo();
        for (int leader : List.of(1, 2, 1)) {
            elect(leader, topic);
            prepare("write records", () -> ledger.write(60, old).write(40).write(100, old));
            shared.awaitUploads(topic);
        }
    }

    static long longAgo() {
        return System.currentTimeMillis() - RETENTION.plusDays(10).toMillis();
    }

    /** Leaves what a failed attempt to upload would have left beside the first segment, and beside one in each later epoch. */
    final void addFailedUploads(SegmentState state, TieredTopic topic) {
        for (long offset : List.of(0L, SECOND_EPOCH, THIRD_EPOCH + 100)) {
            add(state, copyOf(segmentAt(offset, topic)), topic);
        }
    }

    /** Afterwards the leader also knows what was changed behind its back, because it has committed on top of that. */
    final void uploadMore(TieredTopic topic) {
        write(topic, 100);
        shared.awaitUploads(topic);
    }

    static void disableCopying(TieredTopic topic) {
        prepare("disable copying", () -> {
            topic.configure("local.retention.bytes", "-2");
            topic.configure("remote.log.copy.disable", "true");
        });
    }

    public static TopicSpec keptOnDisk(String name, Integer... replicas) {
        return TopicSpec.named(name, replicas).with("local.retention.bytes", "-2");
    }

    public static void write(TieredTopic topic, int records) {
        try (Ledger ledger = new Ledger(topic, 0)) {
            write(ledger, records);
        }
    }

    static void write(Ledger ledger, int records) {
        prepare("write records", () -> ledger.write(records));
    }

    static void deleteRecordsBefore(long offset, TieredTopic topic) {
        var before = Map.of(topic.partition(0), RecordsToDelete.beforeOffset(offset));
        prepare(
                "delete records",
                () -> Kafka.answer(topic.cluster().admin().deleteRecords(before).all(), "deleting records"));
    }

    static long firstOffsetByTime(TieredTopic topic) {
        var search = topic.cluster().admin().listOffsets(Map.of(topic.partition(0), OffsetSpec.forTimestamp(1)));
        return Kafka.answer(search.partitionResult(topic.partition(0)), "searching an offset by time")
                .offset();
    }

    static void addReplicaOnBroker2(TieredTopic topic) {
        prepare("add a replica", () -> topic.moveTo(0, List.of(1, 2)));
    }

    /** Clients learn of an election before the brokers act on it, so the next records could still get the old epoch. */
    final void elect(int leader, TieredTopic topic) {
        prepare("move a leadership", () -> {
            topic.lead(0, leader, leader == 1 ? List.of(1, 2) : List.of(2, 1));
            eventually(
                    "broker " + leader + " to announce that it leads",
                    () -> assertThat(calls(topic).of(broker(leader), Call.Kind.ANNOUNCE))
                            .extracting(Call::detail)
                            .endsWith("leader"));
        });
    }

    final void awaitCall(TieredTopic topic, int broker, Call.Kind kind) {
        prepare(
                "make Kafka call the plugin",
                () -> eventually(
                        "broker " + broker + " to send " + kind.words,
                        () -> assertThat(calls(topic).of(broker(broker), kind)).isNotEmpty()));
    }

    /** Refuses a kind of list, and waits until retention has met that refusal, so that no earlier cycle is still running. */
    final void stopRetentionAt(Call.Kind list, TieredTopic topic) {
        calls(topic).refuse(list);
        prepare(
                "stop retention",
                () -> eventually(
                        list.words,
                        () -> assertThat(calls(topic).of(list))
                                .filteredOn(Call::wasRefused)
                                .isNotEmpty()));
    }

    /** Returns a new, empty log directory for the broker that has this one. */
    static Path formattedLike(Path logDirectory) throws IOException {
        Path added = Files.createTempDirectory(logDirectory.getParent(), "new-disk");
        Files.write(
                added.resolve("meta.properties"),
                Files.readAllLines(logDirectory.resolve("meta.properties")).stream()
                        .filter(line -> !line.startsWith("directory.id"))
                        .toList());
        return added;
    }

    static Future<?> inBackground(Runnable work) {
        return CompletableFuture.runAsync(work, task -> new Thread(task).start());
    }

    static void stop(Broker broker) {
        prepare("stop " + broker, broker::stop);
    }

    /** A starting broker may follow its partitions for a moment, and would then learn the highest offsets from its polls. */
    final void restartWithoutTheDatabase(Broker broker) {
        stop(broker);
        shared.catalogue().stop();
        try {
            shared.withAllBrokers();
        } finally {
            shared.catalogue().resume();
        }
    }

    /** The segments that are not deleted yet, by their offsets. */
    final List<SegmentRecord> liveRows(TieredTopic topic) {
        return shared.catalogue().records(topic.cluster().clusterId(), topic.id(), 0).stream()
                .filter(row -> row.state().live())
                .sorted(Comparator.comparingLong(SegmentRecord::startOffset))
                .toList();
    }

    final void awaitNoSegments(TieredTopic topic) {
        eventually(
                "Kafka to delete all segments of a partition, including unfinished ones",
                () -> assertThat(liveRows(topic).size())
                        .as("the segments that are left")
                        .isZero());
    }

    final SegmentRecord segmentAt(long offset, TieredTopic topic) {
        return NotTested.prepared(
                "find the tiered segment with offset " + offset,
                () -> liveRows(topic).stream()
                        .filter(row -> row.state() == SegmentState.COPY_SEGMENT_FINISHED && row.endOffset() >= offset)
                        .findFirst()
                        .orElseThrow());
    }

    /** Returns the number of the leader epoch that begins at an offset. An election may skip numbers. */
    final int epochFrom(long offset, TieredTopic topic) {
        return segmentAt(offset, topic).leaderEpochs().lastEpoch();
    }

    static SegmentRecord.Builder copyOf(SegmentRecord row) {
        return SegmentRecord.builder(UUID.randomUUID(), row.startOffset(), row.endOffset(), row.leaderEpochs())
                .maxTimestampMs(row.maxTimestampMs())
                .sizeInBytes(row.sizeInBytes());
    }

    /** Adds a segment without objects behind Kafka's back. */
    final void add(SegmentState state, SegmentRecord.Builder segment, TieredTopic topic) {
        SegmentRecord row = segment.state(SegmentState.COPY_SEGMENT_STARTED).build();
        List<MetadataEvent> events = new ArrayList<>(List.of(new MetadataEvent.AddSegment(row)));
        if (state != row.state()) {
            events.add(new MetadataEvent.UpdateSegment(row.segmentId(), state, null, 1, 0));
        }
        commit(events, topic);
    }

    /** Changes segments behind Kafka's back. */
    final void setState(SegmentState state, List<SegmentRecord> rows, TieredTopic topic) {
        List<MetadataEvent> events = rows.stream()
                .<MetadataEvent>map(
                        row -> new MetadataEvent.UpdateSegment(row.segmentId(), state, row.customMetadata(), 1, 0))
                .toList();
        commit(events, topic);
    }

    private void commit(List<MetadataEvent> events, TieredTopic topic) {
        prepare(
                "change the catalogue",
                () -> shared.catalogue().write(topic.cluster().clusterId(), partitionOf(topic), events));
    }

    static PartitionKey keyOf(TieredTopic topic) {
        return KafkaMapping.key(topic.cluster().clusterId(), partitionOf(topic));
    }

    private static TopicIdPartition partitionOf(TieredTopic topic) {
        return new TopicIdPartition(topic.id(), topic.partition(0));
    }
}
