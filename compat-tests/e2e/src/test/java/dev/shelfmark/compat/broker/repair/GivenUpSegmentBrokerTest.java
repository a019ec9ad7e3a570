package dev.shelfmark.compat.broker.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.broker.restore.LostCluster;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.storage.bucket.DirectoryStorage;
import dev.shelfmark.tool.storage.bucket.StoredObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Gives up a lost segment by doing only what the last lines of {@code repair} advise, and compares what consumer groups
 * receive.
 */
@Tag("long-commands")
@Timeout(900)
class GivenUpSegmentBrokerTest {
    private static final String WORKERS = "workers";
    private static final String READ_ERROR = "Error occurred while reading the remote data";
    private static final Duration LIMIT = Duration.ofMinutes(2);

    /** The records between these offsets are aborted, and the next offset holds their marker. */
    private static final int ABORTED_FROM = 100;

    private static final int MARKER = 200;

    @Test
    void noGroupSkipsAnIntactRecord() throws IOException {
        SkippedBackEnds.abortIfNamed("postgres");
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = LostCluster.builder(catalogue)
                        .brokerConfig("share.coordinator.state.topic.replication.factor", "1")
                        .brokerConfig("share.coordinator.state.topic.min.isr", "1")
                        .brokerConfig("share.coordinator.state.topic.num.partitions", "1")
                        .startAsNew(catalogue)) {
            Site site = new Site(catalogue, cluster);
            try (Group running = site.group("running", 0, Map.of());
                    Group lagging = site.group("lagging", 10, Map.of());
                    Group transactional = site.group(
                            "transactional",
                            0,
                            Map.of("isolation.level", "read_committed", "auto.offset.reset", "none"))) {
                site.isStuckEarlier(transactional);
                running.readUpTo(site.first());
                running.commit();
                site.startShareGroupAt(site.first());

                assertThat(site.repairWithALaggingBucket()).contains("the leader still serves orders-0 (offsets 0 to ");
                assertThat(site.shelfmark("repair")).containsPattern("add --retire orders\\s*$");
                List<String> guide = LostCluster.commands("Give up a damaged segment");
                String preview = guide.get(0).substring("shelfmark ".length());
                String apply = guide.get(1).substring("shelfmark ".length());
                assertThat(site.shelfmark(preview))
                        .contains("1. Stop running now", "2. Let lagging, transactional read up to");

                // The waiting group goes on while the others still need the row.
                running.stop();
                assertThat(site.shelfmark(apply)).contains("1. Let lagging, transactional read up to");
                running.readUpTo(site.end);
                running.commit();
                lagging.readUpTo(site.first());
                lagging.stop();

                // This group cannot get that far, so its operator has given it auto.offset.reset=none.
                String accept = " --accept-skipping transactional";
                assertThat(site.shelfmark(preview)).contains(accept);
                assertThat(site.shelfmark(preview + accept)).containsPattern("next: add --yes .*\\s*$");
                assertThat(site.shelfmark(apply + accept)).containsPattern("next: start the groups .*\\s*$");

                lagging.readUpTo(site.end);
                assertThat(running.received).isEqualTo(site.intactFrom(0));
                assertThat(lagging.received).isEqualTo(site.intactFrom(10));
                assertThat(site.startOfShareGroup()).isEqualTo(site.lost.endOffset() + 1);

                // The group stops at the gap, but without the marker it has received aborted records too.
                assertThatThrownBy(() -> transactional.readUpTo(site.end))
                        .isInstanceOf(OffsetOutOfRangeException.class);
                transactional.stop();
                site.shelfmark(apply);
                transactional.readUpTo(site.end);
                assertThat(transactional.received).isEqualTo(site.intactFrom(0)).contains((long) ABORTED_FROM);
            }
        }
    }

    /** A topic that has lost the objects of the segment with its abort marker, and the topic's operator. */
    private static final class Site {
        private final JdbcCatalogue catalogue;
        private final TestCluster cluster;
        private final TieredTopic orders;
        private final SegmentRecord lost;
        private final long end;

        Site(JdbcCatalogue catalogue, TestCluster cluster) {
            this.catalogue = catalogue;
            this.cluster = cluster;
            orders = cluster.create(TopicSpec.named("orders", 1));
            try (Ledger ledger = new Ledger(orders, 0)) {
                ledger.write(ABORTED_FROM).abort(MARKER - ABORTED_FROM);
                // Kafka writes the marker after it has answered the producer.
                orders.await(0, "past the marker", offsets -> offsets.end() > MARKER);
                ledger.write(300);
            }
            end = orders.awaitTiered(0).end();
            lost = catalogue.records(cluster.clusterId(), orders.id(), 0).stream()
                    .filter(row -> row.endOffset() >= MARKER)
                    .min(Comparator.comparingLong(SegmentRecord::startOffset))
                    .orElseThrow();
            deleteObjects(cluster.remoteTier(), TextualId.of(lost.segmentId()) + ".log");
        }

        private static void deleteObjects(Path directory, String partOfKey) {
            DirectoryStorage bucket = new DirectoryStorage(directory);
            bucket.list("orders-")
                    .map(StoredObject::key)
                    .filter(key -> key.contains(partOfKey))
                    .toList()
                    .forEach(bucket::delete);
        }

        long first() {
            return lost.startOffset();
        }

        List<Long> intactFrom(long offset) {
            return LongStream.concat(LongStream.range(offset, first()), LongStream.range(lost.endOffset() + 1, end))
                    .boxed()
                    .toList();
        }

        Group group(String id, long offset, Map<String, String> settings) {
            var offsets = Map.of(orders.partition(0), new OffsetAndMetadata(offset));
            Kafka.answer(cluster.admin().alterConsumerGroupOffsets(id, offsets).all(), "committing for " + id);
            return new Group(orders, id, settings);
        }

        /** The leader needs the lost segment's transaction index to serve the earlier segments to such a group. */
        void isStuckEarlier(Group transactional) {
            transactional.pollUntil(
                    () -> !cluster.broker(1).logLines(READ_ERROR).isEmpty());
            transactional.stop();
            assertThat(transactional.received).isEmpty();
        }

        void startShareGroupAt(long offset) {
            var offsets = Map.of(orders.partition(0), offset);
            Kafka.answer(
                    cluster.admin().alterShareGroupOffsets(WORKERS, offsets).all(), "creating the share group");
        }

        long startOfShareGroup() {
            var answer = cluster.admin().listShareGroupOffsets(Map.of(WORKERS, new ListShareGroupOffsetsSpec()));
            return Kafka.answer(answer.partitionsToOffsetInfo(WORKERS), "the share group's offsets")
                    .values()
                    .iterator()
                    .next()
                    .startOffset();
        }

        /** Runs the repair with a copy of the bucket that also lacks the first segment. */
        String repairWithALaggingBucket() throws IOException {
            Path copy = cluster.directory().resolve("lagging-bucket");
            FileTrees.copy(cluster.remoteTier(), copy);
            deleteObjects(copy, "/00000000000000000000-");
            return shelfmark("repair --retire orders --yes --trust-bucket --bucket " + copy);
        }

        /** Every run exits with 1, because records cannot be read. */
        String shelfmark(String arguments) {
            return RecoveryBrokerTest.runAsOwner(catalogue, cluster, arguments)
                    .exits(1)
                    .output();
        }
    }

    /** An application with one consumer, which has Kafka's default settings except for those given. */
    private static final class Group implements AutoCloseable {
        private final TieredTopic topic;
        private final String id;
        private final Map<String, Object> settings;
        private final List<Long> received = new ArrayList<>();
        private @Nullable KafkaConsumer<String, String> consumer;

        Group(TieredTopic topic, String id, Map<String, String> more) {
            this.topic = topic;
            this.id = id;
            settings = new HashMap<>(topic.cluster().clientSettings());
            settings.put("group.id", id);
            settings.putAll(more);
        }

        void readUpTo(long offset) {
            KafkaConsumer<String, String> started = start();
            pollUntil(() -> !started.assignment().isEmpty() && started.position(topic.partition(0)) >= offset);
        }

        void pollUntil(BooleanSupplier condition) {
            Deadline deadline = Deadline.in(LIMIT);
            while (!condition.getAsBoolean()) {
                assertThat(deadline.passed())
                        .as("%s is stuck after %s", id, received)
                        .isFalse();
                start().poll(Duration.ofMillis(100)).forEach(record -> received.add(record.offset()));
            }
        }

        private KafkaConsumer<String, String> start() {
            if (consumer == null) {
                consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
                consumer.subscribe(List.of(topic.name()));
            }
            return consumer;
        }

        /** Saves the wait for the next automatic commit. */
        void commit() {
            start().commitSync();
        }

        /** The consumer commits its position, and leaves the group. */
        void stop() {
            if (consumer != null) {
                consumer.close();
                consumer = null;
            }
        }

        @Override
        public void close() {
            stop();
        }
    }
}
