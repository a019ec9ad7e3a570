package dev.shelfmark.compat.broker.repair;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.broker.restore.LostCluster;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.remote.StoragePoint;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.storage.bucket.DirectoryStorage;
import dev.shelfmark.tool.storage.bucket.StoredObject;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.Groups;
import dev.shelfmark.tool.support.kafka.KafkaBrokers;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Gives up lost segments with the commands of the guide, while groups keep running, and compares what they receive. */
@Tag("long-commands")
@Timeout(900)
class GivenUpSegmentBrokerTest {
    private static final String READ_ERROR = "Error occurred while reading the remote data";
    private static final Duration LIMIT = Duration.ofMinutes(2);

    /** The records between these offsets are aborted, and the next offset holds their marker. */
    private static final int ABORTED_FROM = 100;

    private static final int MARKER = 200;

    @Test
    void anInnerSegmentIsGivenUpWhileAllGroupsKeepRunning() throws IOException {
        try (Site site = new Site();
                Group waiting = site.group("waiting", 0, Map.of());
                Group lagging = site.group("lagging", 10, Map.of());
                Group transactional = site.group("transactional", 0, Map.of("isolation.level", "read_committed"))) {
            SegmentRecord lost = site.lose(MARKER);
            // The leader needs the lost segment's transaction index to serve the earlier segments to such a group.
            transactional.pollUntil(() -> !site.broker().logLines(READ_ERROR).isEmpty());
            assertThat(transactional.received).isEmpty();
            waiting.readUpTo(lost.startOffset());

            assertThat(site.repairWithALaggingBucket()).contains("the leader still serves orders-0 (offsets 0 to ");
            site.broker().storage().failAt(StoragePoint.BEFORE_READ);
            assertThat(site.shelfmark(site.apply, 1)).contains("its bucket may be down");
            site.broker().storage().release(StoragePoint.BEFORE_READ);

            assertThat(site.shelfmark("repair", 1)).containsPattern("add --retire orders\\s*$");
            assertThat(site.shelfmark(site.preview, 0))
                    .contains("the marker of an aborted transaction")
                    .containsPattern("next: add --yes .*\\s*$");
            site.shelfmark(site.apply, 0);

            for (Group group : List.of(waiting, lagging, transactional)) {
                group.readUpTo(site.end());
            }
            assertThat(waiting.received).isEqualTo(site.intactFrom(0));
            assertThat(lagging.received).isEqualTo(site.intactFrom(10));
            // Without the marker, the aborted records count as committed.
            assertThat(transactional.received).isEqualTo(site.intactFrom(0)).contains((long) ABORTED_FROM);
            assertThat(site.shelfmark("check --only GAP", 0))
                    .contains("consumers pass the gap in orders-0 (offsets " + lost.startOffset() + " to ");
            site.shelfmark("repair --yes", 0);

            // The leader now answers for the old gap with later records, which must not count as serving it.
            SegmentRecord before = site.lose(lost.startOffset() - 1);
            assertThat(site.shelfmark(site.apply, 0))
                    .contains("gave up offsets " + before.startOffset() + " to " + lost.endOffset());
        }
    }

    @Test
    void aRollbackStopsUntilTheGroupHasReadPastTheGap() throws IOException {
        try (Site site = new Site();
                Group lagging = site.group("lagging", 10, Map.of())) {
            SegmentRecord lost = site.lose(MARKER);
            site.shelfmark(site.apply, 0);
            String rollback = "rollback --metadata-topic-partitions 50";

            assertThat(site.shelfmark(rollback + " --yes", 1))
                    .contains("must read up to offset " + (lost.endOffset() + 1), "Let lagging read");
            assertThat(site.shelfmark(rollback + " --dry-run", 1)).contains("Let lagging read");
            site.shelfmark(rollback + " --dry-run --accept-skipping lagging", 0);

            lagging.readUpTo(site.end());
            lagging.start().commitSync();
            site.shelfmark(rollback + " --dry-run", 0);
        }
    }

    @Test
    void aLastSegmentIsGivenUpAfterAForcedUpload() throws IOException {
        try (Site site = new Site();
                Group lagging = site.group("lagging", 10, Map.of());
                KafkaShareConsumer<byte[], byte[]> workers = site.shareGroup("workers");
                Brokers brokers = site.connect()) {
            SegmentRecord last = site.lose(site.orders.offsets(0).localStart() - 1);
            Set<Long> shared = new TreeSet<>();
            Runnable work = () -> workers.poll(Duration.ofMillis(100)).forEach(record -> shared.add(record.offset()));
            await(work, () -> shared.contains(last.startOffset() - 1));

            assertThat(site.shelfmark(site.apply, 1))
                    .contains("1. Wait for the partition's next upload", "take lagging past");

            // A share group waits at the gap, so the command lets the operator give the segment up before the upload.
            site.shelfmark(site.apply + " --accept-skipping lagging", 0);
            site.shelfmark("check --trust-bucket --only GAP", 1);
            site.forceAnUpload(work, last);
            site.shelfmark("check --only GAP", 0);

            long end = site.end();
            lagging.readUpTo(end);
            assertThat(lagging.received).isEqualTo(site.intactFrom(10));
            await(work, () -> shared.contains(end - 1));
            assertThat(shared).containsExactlyElementsOf(site.intactFrom(0));

            // Its start offset stays behind, but a share group that has read everything must not hold anything up.
            Set<TopicPartition> asked = Set.of(site.orders.partition(0));
            await(work, () -> brokers.groups().list(asked).groups().stream().noneMatch(Groups.Group::isShareGroup));
        }
    }

    private static void await(Runnable poll, BooleanSupplier condition) {
        Awaitility.await().atMost(LIMIT).pollInSameThread().until(() -> {
            poll.run();
            return condition.getAsBoolean();
        });
    }

    /** A broker with a tiered topic, and the topic's operator. */
    private static final class Site implements AutoCloseable {
        private final List<String> guide = LostCluster.commands("Give up a damaged segment");
        private final String preview = guide.get(0).substring("shelfmark ".length());
        private final String apply = guide.get(1).substring("shelfmark ".length());
        private final Closer closer = Closer.create();
        private final List<SegmentRecord> lost = new ArrayList<>();
        private final JdbcCatalogue catalogue;
        private final TestCluster cluster;
        private final TieredTopic orders;
        private final Ledger ledger;

        Site() throws IOException {
            SkippedBackEnds.abortIfNamed("postgres");
            catalogue = JdbcCatalogue.start();
            closer.register(catalogue::close);
            cluster = LostCluster.builder(catalogue)
                    .brokerConfig("share.coordinator.state.topic.replication.factor", "1")
                    .brokerConfig("share.coordinator.state.topic.min.isr", "1")
                    .brokerConfig("share.coordinator.state.topic.num.partitions", "1")
                    .startAsNew(catalogue);
            closer.register(cluster::close);
            orders = cluster.create(TopicSpec.named("orders", 1));
            ledger = new Ledger(orders, 0);
            closer.register(ledger::close);
            ledger.write(ABORTED_FROM).abort(MARKER - ABORTED_FROM);
            // Kafka writes the marker after it has answered the producer.
            orders.await(0, "past the marker", offsets -> offsets.end() > MARKER);
            ledger.write(500);
            orders.awaitTiered(0);
        }

        Broker broker() {
            return cluster.broker(1);
        }

        long end() {
            return orders.offsets(0).end();
        }

        /** Deletes the records of the segment that holds this offset from the bucket. */
        SegmentRecord lose(long offset) {
            SegmentRecord segment = catalogue.records(cluster.clusterId(), orders.id(), 0).stream()
                    .filter(row -> row.finished() && row.holds(offset))
                    .findAny()
                    .orElseThrow();
            deleteObjects(cluster.remoteTier(), TextualId.of(segment.segmentId()) + ".log");
            lost.add(segment);
            return segment;
        }

        private static void deleteObjects(Path directory, String partOfKey) {
            DirectoryStorage bucket = new DirectoryStorage(directory);
            bucket.list("orders-")
                    .map(StoredObject::key)
                    .filter(key -> key.contains(partOfKey))
                    .toList()
                    .forEach(bucket::delete);
        }

        List<Long> intactFrom(long first) {
            return LongStream.range(first, end())
                    .filter(offset -> offset != MARKER)
                    .filter(offset ->
                            lost.stream().noneMatch(row -> row.startOffset() <= offset && offset <= row.endOffset()))
                    .boxed()
                    .toList();
        }

        Group group(String id, long offset, Map<String, String> settings) {
            var offsets = Map.of(orders.partition(0), new OffsetAndMetadata(offset));
            Kafka.answer(cluster.admin().alterConsumerGroupOffsets(id, offsets).all(), "committing for " + id);
            return new Group(orders, id, settings);
        }

        KafkaShareConsumer<byte[], byte[]> shareGroup(String id) {
            Kafka.answer(
                    cluster.admin()
                            .alterShareGroupOffsets(id, Map.of(orders.partition(0), 0L))
                            .all(),
                    "creating the share group");
            Map<String, Object> settings = Map.of("bootstrap.servers", cluster.bootstrapServers(), "group.id", id);
            var consumer = new KafkaShareConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
            consumer.subscribe(List.of(orders.name()));
            return consumer;
        }

        Brokers connect() {
            return new KafkaBrokers(new KafkaConnection(cluster.bootstrapServers(), new Properties()), line -> {});
        }

        /** Applies the guide's setting, and writes a record now and then, far too few to fill a segment. */
        void forceAnUpload(Runnable meanwhile, SegmentRecord last) {
            Matcher setting = Pattern.compile("--add-config (.+)=(.+)").matcher(guide.get(2));
            assertThat(setting.find()).isTrue();
            orders.configure(setting.group(1), setting.group(2));
            Awaitility.await()
                    .atMost(LIMIT)
                    .pollInterval(Duration.ofSeconds(4))
                    .pollInSameThread()
                    .until(() -> {
                        meanwhile.run();
                        ledger.write(1);
                        return catalogue.records(cluster.clusterId(), orders.id(), 0).stream()
                                .anyMatch(row -> row.finished() && row.startOffset() > last.endOffset());
                    });
        }

        /** Runs the repair with a copy of the bucket that also lacks the first segment. */
        String repairWithALaggingBucket() throws IOException {
            Path copy = cluster.directory().resolve("lagging-bucket");
            FileTrees.copy(cluster.remoteTier(), copy);
            deleteObjects(copy, "/00000000000000000000-");
            return shelfmark(apply + " --trust-bucket --bucket " + copy, 1);
        }

        String shelfmark(String arguments, int exitCode) {
            return RecoveryBrokerTest.runAsOwner(catalogue, cluster, arguments)
                    .exits(exitCode)
                    .output();
        }

        @Override
        public void close() throws IOException {
            closer.close();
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

        @Override
        public void close() {
            if (consumer != null) {
                consumer.close();
            }
        }
    }
}
