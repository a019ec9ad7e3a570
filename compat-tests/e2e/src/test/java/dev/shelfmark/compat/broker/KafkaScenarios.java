package dev.shelfmark.compat.broker;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static dev.shelfmark.compat.versions.NotTested.prepare;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.compat.versions.DoesNotApply;
import dev.shelfmark.compat.versions.NotTested;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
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
abstract class KafkaScenarios {
    /** Enough for more than a dozen segments. */
    static final int RECORDS = 600;

    final ClusterUnderTest shared;

    @RegisterExtension
    final AfterEachCallback afterEach = this::cleanUp;

    KafkaScenarios(ClusterUnderTest shared) {
        this.shared = shared;
    }

    /** The two ways in which Kafka comes to delete all tiered segments of a partition. */
    enum Ending {
        TOPIC_DELETED,
        TIERING_TURNED_OFF;

        void bringAbout(TieredTopic topic) {
            prepare("delete a topic or turn its tiering off", () -> {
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

    static TopicSpec keptOnDisk(String name, Integer... replicas) {
        return TopicSpec.named(name, replicas).with("local.retention.bytes", "-2");
    }

    static void write(TieredTopic topic, int records) {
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

    static void elect(int leader, TieredTopic topic) {
        prepare("move a leadership", () -> topic.lead(0, leader, leader == 1 ? List.of(1, 2) : List.of(2, 1)));
    }

    final void awaitCall(TieredTopic topic, int broker, Call.Kind kind) {
        prepare(
                "make Kafka call the plugin",
                () -> eventually(
                        "broker " + broker + " to call " + kind,
                        () -> assertThat(calls(topic).of(broker(broker), kind)).isNotEmpty()));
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

    /** Changes segments behind Kafka's back. */
    final void setState(SegmentState state, List<SegmentRecord> rows, TieredTopic topic) {
        List<MetadataEvent> events = rows.stream()
                .<MetadataEvent>map(
                        row -> new MetadataEvent.UpdateSegment(row.segmentId(), state, row.customMetadata(), 1, 0))
                .toList();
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
