package dev.shelfmark.compat.releases;

import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_STARTED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.audit.Catalogue;
import dev.shelfmark.audit.Change;
import dev.shelfmark.audit.Filter;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.DynamoDbCatalogue;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.admin.StoreAdministration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata.CustomMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * This build continues where each release stopped: on the catalogue and the checkpoint files that the release wrote. So
 * it fails if a column, a stored code, a key or an attribute changes.
 */
@Tag("dynamodb")
class UpgradeTest {

    private static final List<String> STORES = List.of("jdbc", "dynamodb");
    private static final String POSITION = "feed-position";
    static final String CLUSTER = "released";
    private static final Duration LIMIT = Duration.ofMinutes(1);
    static final TopicIdPartition ORDERS = new TopicIdPartition(new Uuid(-7, 7), 3, "orders");
    private static final TopicIdPartition LOST = new TopicIdPartition(new Uuid(8, -8), 0, "lost");

    @BeforeAll
    static void recordIfAsked(@TempDir Path scratch) throws Exception {
        Optional<Path> release = Releases.toRecord();
        if (release.isPresent()) {
            for (String store : STORES) {
                record(Files.createDirectory(release.get().resolve(store)), scratch);
            }
        }
    }

    private static void record(Path recording, Path scratch) throws Exception {
        try (CatalogueServer catalogue = emptyServer(recording, scratch)) {
            catalogue.migrate(catalogue.ownerSettings());
            catalogue.register(CLUSTER);
            try (RemoteLogMetadataManager broker =
                    broker(catalogue, Files.createDirectory(recording.resolve("broker")))) {
                for (int number = 0; number < 4; number++) {
                    upload(broker, ORDERS, number, COPY_SEGMENT_FINISHED);
                }
                // This thread has announced the partition, so deleting its only segment would end the tiering.
                update(broker, segment(ORDERS, 0, DELETE_SEGMENT_STARTED));
                update(broker, segment(ORDERS, 0, DELETE_SEGMENT_FINISHED));
                update(broker, segment(ORDERS, 1, DELETE_SEGMENT_STARTED));
                upload(broker, ORDERS, 4);
                upload(broker, LOST, 0, COPY_SEGMENT_FINISHED);
                await().atMost(LIMIT).until(() -> hasHeartbeat(catalogue));
            }
            Dumps.save(catalogue, recording);
            try (Catalogue audit = Catalogue.open(catalogue.ownerSettings())) {
                Files.writeString(recording.resolve(POSITION), audit.newestPosition(Filter.all()) + "\n");
            }
        }
    }

    static Stream<Path> recordings() throws IOException {
        return Stream.concat(Releases.recorded("jdbc").stream(), Releases.recorded("dynamodb").stream());
    }

    @ParameterizedTest
    @MethodSource("recordings")
    void aBrokerContinuesWithWhatAReleaseWrote(Path recording, @TempDir Path scratch) throws Exception {
        try (CatalogueServer catalogue = emptyServer(recording, scratch)) {
            Dumps.load(recording, catalogue);
            FileTrees.copy(recording.resolve("broker"), scratch.resolve("broker"));
            catalogue.migrate(catalogue.ownerSettings());
            catalogue.loseSummary(KafkaMapping.key(CLUSTER, LOST));

            assertThat(hasHeartbeat(catalogue)).isTrue();
            try (RemoteLogMetadataManager broker = broker(catalogue, scratch.resolve("broker"))) {
                // On a busy machine a read may end with "try again".
                await().atMost(LIMIT)
                        .ignoreExceptionsInstanceOf(RetriableException.class)
                        .untilAsserted(() -> assertAnswers(broker));

                update(broker, segment(ORDERS, 4, COPY_SEGMENT_FINISHED));
            }
            assertThat(catalogue.records(CLUSTER, ORDERS.topicId(), ORDERS.partition()))
                    .filteredOn(segment -> segment.finished())
                    .hasSize(3);
        }
    }

    static Stream<Path> positions() throws IOException {
        return recordings().map(recording -> recording.resolve(POSITION)).filter(Files::exists);
    }

    @ParameterizedTest
    @MethodSource("positions")
    void aFeedContinuesAtThePositionThatAReleaseGave(Path position, @TempDir Path scratch) throws Exception {
        Path recording = position.resolveSibling(".").normalize();
        try (CatalogueServer catalogue = emptyServer(recording, scratch)) {
            Dumps.load(recording, catalogue);
            FileTrees.copy(recording.resolve("broker"), scratch.resolve("broker"));
            catalogue.migrate(catalogue.ownerSettings());
            try (RemoteLogMetadataManager broker = broker(catalogue, scratch.resolve("broker"))) {
                update(broker, segment(ORDERS, 4, COPY_SEGMENT_FINISHED));
            }

            try (Catalogue audit = Catalogue.open(catalogue.ownerSettings())) {
                assertThat(audit.changesAfter(Files.readString(position).strip())
                                .changes())
                        .extracting(Change::version, Change::to)
                        .containsExactly(tuple(13L, Change.State.COPY_SEGMENT_FINISHED));
            }
        }
    }

    private static void assertAnswers(RemoteLogMetadataManager broker) throws Exception {
        assertThat(broker.remoteLogSegmentMetadata(ORDERS, 3, 250)).contains(segment(ORDERS, 2, COPY_SEGMENT_FINISHED));
        assertThat(broker.nextSegmentWithTxnIndex(ORDERS, 3, 250)).contains(segment(ORDERS, 3, COPY_SEGMENT_FINISHED));
        assertThat(broker.highestOffsetForEpoch(ORDERS, 0)).contains(49L);
        // A thread with an unknown name may be deleting the partition, so it would get the highest segment first.
        FutureTask<Iterator<RemoteLogSegmentMetadata>> list =
                new FutureTask<>(() -> broker.listRemoteLogSegments(ORDERS));
        new Thread(list, "shelfmark-test").start();
        assertThat(list.get(1, TimeUnit.MINUTES))
                .toIterable()
                .containsExactly(
                        segment(ORDERS, 1, DELETE_SEGMENT_STARTED),
                        segment(ORDERS, 2, COPY_SEGMENT_FINISHED),
                        segment(ORDERS, 3, COPY_SEGMENT_FINISHED),
                        segment(ORDERS, 4, COPY_SEGMENT_STARTED));
        assertThatThrownBy(() -> broker.remoteLogSegmentMetadata(LOST, 0, 0))
                .as("a partition that has lost its summary")
                // DynamoDB keeps highest offsets apart from the summary, and notices their loss first.
                .hasMessageFindingMatch("but this broker has seen|has segments, but no partition summary");
    }

    private static boolean hasHeartbeat(CatalogueServer catalogue) {
        try (StoreAdministration administration = catalogue.administration()) {
            return !administration.heartbeats(CLUSTER).isEmpty();
        }
    }

    static CatalogueServer emptyServer(Path recording, Path scratch) throws IOException {
        if (recording.endsWith("dynamodb")) {
            SkippedBackEnds.abortIfNamed("dynamodb");
            return DynamoDbCatalogue.startEmpty(scratch.resolve("dynamodb"), "shelfmark-" + Uuid.randomUuid(), false);
        }
        JdbcCatalogue catalogue = JdbcCatalogue.start();
        catalogue.server().execute(JdbcCatalogue.DATABASE, "drop schema shelfmark, shelfmark_audit cascade");
        return catalogue;
    }

    /** Starts the plugin as a follower, so that the store answers each read. */
    private static RemoteLogMetadataManager broker(CatalogueServer catalogue, Path logDirectory) {
        RemoteLogMetadataManager broker = start(catalogue.brokerSettings(), logDirectory);
        await().atMost(LIMIT).until(() -> broker.isReady(ORDERS));
        return broker;
    }

    static RemoteLogMetadataManager start(Map<String, String> store, Path logDirectory) {
        Map<String, Object> settings = new HashMap<>(store);
        settings.putAll(Map.of("cluster.id", CLUSTER, "broker.id", 1, "log.dir", logDirectory.toString()));
        RemoteLogMetadataManager broker = new CatalogueRemoteLogMetadataManager();
        broker.configure(settings);
        broker.onPartitionLeadershipChanges(Set.of(), Set.of(ORDERS, LOST));
        return broker;
    }

    static void upload(
            RemoteLogMetadataManager broker, TopicIdPartition partition, int number, RemoteLogSegmentState... later)
            throws Exception {
        broker.addRemoteLogSegmentMetadata(segment(partition, number, COPY_SEGMENT_STARTED))
                .get(LIMIT.toSeconds(), TimeUnit.SECONDS);
        for (RemoteLogSegmentState state : later) {
            update(broker, segment(partition, number, state));
        }
    }

    private static void update(RemoteLogMetadataManager broker, RemoteLogSegmentMetadata to) throws Exception {
        RemoteLogSegmentMetadataUpdate update = new RemoteLogSegmentMetadataUpdate(
                to.remoteLogSegmentId(), to.eventTimestampMs(), to.customMetadata(), to.state(), to.brokerId());
        broker.updateRemoteLogSegmentMetadata(update).get(LIMIT.toSeconds(), TimeUnit.SECONDS);
    }

    /** A hundred offsets in two epochs. Segments with an odd number have a transaction index. */
    private static RemoteLogSegmentMetadata segment(
            TopicIdPartition partition, int number, RemoteLogSegmentState state) {
        long start = 100L * number;
        return new RemoteLogSegmentMetadata(
                new RemoteLogSegmentId(partition, new Uuid(-1, number)),
                start,
                start + 99,
                1_700_000_000_000L + number,
                1,
                1_800_000_000_000L + state.id(),
                1_024 + number,
                state == COPY_SEGMENT_STARTED ? Optional.empty() : Optional.of(new CustomMetadata(new byte[] {0, -1})),
                state,
                Map.of(number, start, number + 1, start + 50),
                number % 2 == 0);
    }
}
