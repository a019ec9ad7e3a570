package dev.shelfmark.compat.plugin;

import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.compat.harness.FaultyStore;
import dev.shelfmark.compat.store.CountingListener;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreListener;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What Kafka's remote reader gets for an offset that no segment holds. The tests write the files of the broker's log. */
@DisplayName("Gaps: a consumer passes what was given up, and nothing else")
public abstract class GapsContract extends PluginContract {

    private static final String READER = "remote-log-reader-0";

    private Path disk;
    private CatalogueRemoteLogMetadataManager uploader;

    @BeforeEach
    final void startAnotherBroker(@TempDir Path directory) {
        disk = directory;
        uploader = broker(2);
    }

    @ParameterizedTest(name = "on the leader: {0}")
    @ValueSource(booleans = {true, false})
    @DisplayName("The remote reader gets the newest copy of the next segment, and every other caller gets nothing")
    void theNextSegment(boolean leads) throws Exception {
        RemoteLogSegmentMetadata first = upload(0, 99);
        giveUp(upload(100, 199));
        upload(200, 299);
        RemoteLogSegmentMetadata next = upload(200, 299);
        upload(300, 399);
        writeLog(400, "0 0");
        CatalogueRemoteLogMetadataManager broker = replica(leads);

        assertThat(read(broker, 0, 99)).contains(first);
        assertThat(read(broker, 0, 100)).contains(next);
        assertThat(read(broker, 0, 199)).contains(next);
        for (String other : List.of("ReplicaFetcherThread-0-1", "kafka-rlm-copy-thread-pool-0", "renamed")) {
            assertThat(lookUp(other, broker, 0, 100)).as(other).isEmpty();
        }
    }

    @Test
    @DisplayName("A gap is passed into a later epoch, even if a whole epoch has been lost")
    void acrossEpochs() throws Exception {
        upload(0, 99);
        giveUp(upload(100, 199, Map.of(0, 100L, 2, 150L)));
        RemoteLogSegmentMetadata next = upload(200, 299, Map.of(5, 200L));
        writeLog(300, "0 0", "2 150", "5 200");
        CatalogueRemoteLogMetadataManager broker = replica(true);

        assertThat(read(broker, 0, 100)).contains(next);
        assertThat(read(broker, 2, 150)).contains(next);
    }

    @Test
    @DisplayName("Segments that an unclean election has abandoned are no way past a gap")
    void abandonedSegments() throws Exception {
        upload(0, 99);
        upload(150, 199);
        upload(160, 209, Map.of(1, 160L));
        giveUp(upload(100, 219, Map.of(0, 100L, 2, 150L)));
        RemoteLogSegmentMetadata next = upload(220, 299, Map.of(2, 220L));
        writeLog(300, "0 0", "2 150");

        assertThat(read(replica(true), 0, 100)).contains(next);
    }

    @Test
    @DisplayName("A segment whose second half was abandoned is still the next one")
    void aHalfAbandonedSegment() throws Exception {
        upload(0, 99);
        giveUp(upload(100, 199));
        RemoteLogSegmentMetadata half = upload(200, 299);
        upload(230, 329, Map.of(0, 230L, 1, 250L));
        writeLog(330, "0 0", "1 250");

        assertThat(read(replica(true), 0, 100)).contains(half);
    }

    @Test
    @DisplayName("Without a later segment the offset is out of range, until the next upload")
    void theLastSegment() throws Exception {
        upload(0, 99);
        giveUp(upload(100, 199));
        writeLog(200, "0 0");
        CatalogueRemoteLogMetadataManager broker = replica(true);
        assertThat(read(broker, 0, 100)).isEmpty();

        RemoteLogSegmentMetadata next = copy(broker, started(orders, 200, 299));

        assertThat(read(broker, 0, 100)).contains(next);
    }

    @Test
    @DisplayName("A lookup past the last segment needs neither the partition's rows nor Kafka's files")
    void pastTheLastSegment() throws Exception {
        for (long start = 0; start < 500; start += 100) {
            upload(start, start + 99);
        }
        CountingListener requests = new CountingListener();
        CatalogueRemoteLogMetadataManager broker = counted(requests, Map.of());

        assertThat(read(broker, 0, 500)).isEmpty();

        long before = requests.reads();
        assertThat(broker.remoteLogSegmentMetadata(orders, 0, 500)).isEmpty();
        assertThat(requests.reads())
                .as("the reads of a partition that is still not in memory")
                .isGreaterThan(before);
    }

    @Test
    @DisplayName("Records on the broker's disk are never passed")
    void recordsOnTheDisk() throws Exception {
        upload(0, 99);
        giveUp(upload(100, 199));
        upload(200, 299);
        writeLog(199, "0 0");

        assertThat(read(replica(true), 0, 100)).isEmpty();
    }

    @Test
    @DisplayName("An offset that retention is deleting is out of range, as is one below the log start offset")
    void expiringOffsets() throws Exception {
        giveUp(upload(0, 99));
        RemoteLogSegmentMetadata expiring = upload(100, 199);
        done(uploader.updateRemoteLogSegmentMetadata(update(expiring, DELETE_SEGMENT_STARTED)));
        RemoteLogSegmentMetadata next = upload(200, 299);
        writeLog(300, "0 100");
        CatalogueRemoteLogMetadataManager broker = replica(false);
        assertThat(read(broker, 0, 100)).isEmpty();

        done(uploader.updateRemoteLogSegmentMetadata(update(expiring, DELETE_SEGMENT_FINISHED)));

        assertThat(read(broker, 0, 99)).isEmpty();
        assertThat(read(broker, 0, 100)).as("a gap at the start of the log").contains(next);
    }

    @Test
    @DisplayName("What failed uploads have left inside a gap neither blocks it nor counts as the next segment")
    void failedUploads() throws Exception {
        upload(0, 99);
        RemoteLogSegmentMetadata failed = started(orders, 100, 199);
        done(uploader.addRemoteLogSegmentMetadata(failed));
        done(uploader.updateRemoteLogSegmentMetadata(update(failed, DELETE_SEGMENT_STARTED)));
        done(uploader.addRemoteLogSegmentMetadata(started(orders, 150, 199)));
        RemoteLogSegmentMetadata next = upload(200, 299);
        writeLog(300, "0 0");

        assertThat(read(replica(true), 0, 100)).contains(next);
    }

    @Test
    @DisplayName("A missing row is not passed, not even together with a gap in an epoch without any segment")
    void aMissingRow() throws Exception {
        upload(0, 99);
        upload(200, 299, Map.of(2, 200L));
        upload(300, 399, Map.of(2, 300L));
        loseRow(200);
        writeLog(400, "0 0", "1 100", "2 200");
        CatalogueRemoteLogMetadataManager broker = replica(false);

        assertRefused(broker, 1, 100, "shelfmark repair");
        assertRefused(broker, 2, 200, "shelfmark repair");
    }

    @Test
    @DisplayName("No gap is passed while the catalogue lacks uploads that the broker has relied on")
    void lostUploads() throws Exception {
        upload(0, 99);
        upload(200, 299);
        writeLog(400, "0 0");

        assertRefused(replica(false), 0, 100, "lacks offsets");
    }

    @Test
    @DisplayName("Nor is one passed while the broker does not know yet whether the catalogue lacks such uploads")
    void anUncomparedLog() throws Exception {
        upload(0, 99);
        upload(200, 299);
        writeLog(400, "nonsense");
        CatalogueRemoteLogMetadataManager broker = replica(false);
        assertRefused(broker, 0, 100, "unknown format");

        writeLog(400, "0 0");

        assertRefused(broker, 0, 100, "has yet to check");
    }

    @Test
    @DisplayName("A gap that another writer has just filled is not passed, however fresh the cache counts as")
    void aFilledGap() throws Exception {
        upload(0, 99);
        RemoteLogSegmentMetadata next = upload(200, 299);
        writeLog(300, "0 0");
        CatalogueRemoteLogMetadataManager broker =
                broker(1, Map.of("log.dir", disk.toString(), "cache.leader.max.staleness.ms", "60000"));
        broker.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        assertThat(read(broker, 0, 100)).contains(next);

        RemoteLogSegmentMetadata restored = upload(100, 199);

        assertThat(read(broker, 0, 100)).contains(restored);
    }

    @Test
    @DisplayName("In an outage, a leader serves its segments from memory, but passes no gap")
    void anOutage() throws Exception {
        RemoteLogSegmentMetadata first = upload(0, 99);
        RemoteLogSegmentMetadata next = upload(200, 299);
        writeLog(300, "0 0");
        FaultyStore faulty = openFaulty();
        CatalogueRemoteLogMetadataManager broker =
                awaitReady(start((retention, listener) -> faulty.store(), 1, Map.of("log.dir", disk.toString())));
        broker.onPartitionLeadershipChanges(Set.of(orders), Set.of());
        assertThat(read(broker, 0, 100)).contains(next);

        faulty.faults().refuse();

        assertRefused(broker, 0, 100, "");
        assertThat(read(broker, 0, 0)).contains(first);
        assertThat(read(broker, 0, 300)).isEmpty();
        faulty.faults().heal();
        assertThat(read(broker, 0, 100)).contains(next);
    }

    @Test
    @DisplayName("A consumer waits while the file of leader epochs is unreadable or disagrees with Kafka")
    void doubtfulEpochs() throws Exception {
        upload(0, 99);
        RemoteLogSegmentMetadata next = upload(200, 299, Map.of(1, 200L));
        writeLog(300, "0 0", "1 100");
        CatalogueRemoteLogMetadataManager broker = replica(true);
        assertRefused(broker, 0, 100, "leader-epoch-checkpoint");

        writeLog(300, "nonsense");
        assertRefused(broker, 0, 100, "unknown format");

        writeLog(300, "0 0", "1 200");
        assertThat(read(broker, 0, 100)).contains(next);
    }

    private RemoteLogSegmentMetadata upload(long start, long end) throws Exception {
        return copy(uploader, started(orders, start, end));
    }

    private RemoteLogSegmentMetadata upload(long start, long end, Map<Integer, Long> epochs) throws Exception {
        RemoteLogSegmentId id = RemoteLogSegmentId.generateNew(orders);
        return copy(uploader, new RemoteLogSegmentMetadata(id, start, end, 0, 2, 0, 1_024, epochs, false));
    }

    private void giveUp(RemoteLogSegmentMetadata segment) throws Exception {
        done(uploader.updateRemoteLogSegmentMetadata(update(segment, DELETE_SEGMENT_STARTED)));
        done(uploader.updateRemoteLogSegmentMetadata(update(segment, DELETE_SEGMENT_FINISHED)));
    }

    /** Removes the row with this offset from the live ones, while the summary goes on counting it. */
    private void loseRow(long offset) {
        CatalogueStore store = closeLater(harness().open(Retention.NONE, StoreListener.NONE));
        PartitionKey key = KafkaMapping.key(cluster, orders);
        List<SegmentRecord> rows = new ArrayList<>();
        PartitionSummary before = store.read(key, new Selection.Holding(offset, true), rows::add);
        long version = before.version() + 1;
        PartitionSummary after = new PartitionSummary(
                version,
                before.topicName(),
                before.liveSegments(),
                before.maxOffsetSpan(),
                before.deletion(),
                before.storedOffsets());
        SegmentRecord lost = rows.get(0).toBuilder()
                .state(SegmentState.DELETE_SEGMENT_FINISHED)
                .version(version)
                .build();
        store.commit(
                key,
                new PartitionCommit(before.lastCommit(), after, List.of(lost), List.of())
                        .stamped(ThreadLocalRandom.current()));
    }

    /** Each epoch comes with its start offset, such as {@code "2 500"}. */
    private void writeLog(long localStart, String... epochs) throws IOException {
        Path folder =
                Files.createDirectories(disk.resolve(orders.topicPartition().toString()));
        Files.write(folder.resolve(String.format(Locale.ROOT, "%020d.log", localStart)), new byte[0]);
        Files.writeString(
                folder.resolve("leader-epoch-checkpoint"),
                "0\n" + epochs.length + "\n" + String.join("\n", epochs) + "\n");
    }

    private CatalogueRemoteLogMetadataManager replica(boolean leads) {
        CatalogueRemoteLogMetadataManager broker = broker(1, Map.of("log.dir", disk.toString()));
        broker.onPartitionLeadershipChanges(leads ? Set.of(orders) : Set.of(), leads ? Set.of() : Set.of(orders));
        return broker;
    }

    private Optional<RemoteLogSegmentMetadata> read(CatalogueRemoteLogMetadataManager broker, int epoch, long offset)
            throws Exception {
        return lookUp(READER, broker, epoch, offset);
    }

    /** These threads wait only half a second for the store, which a busy machine exceeds. */
    private Optional<RemoteLogSegmentMetadata> lookUp(
            String thread, CatalogueRemoteLogMetadataManager broker, int epoch, long offset) throws Exception {
        return onThread(
                thread,
                () -> Awaitility.await()
                        .atMost(SLACK.multipliedBy(2))
                        .pollDelay(Duration.ZERO)
                        .pollInSameThread()
                        .ignoreExceptionsInstanceOf(RetriableException.class)
                        .until(() -> broker.remoteLogSegmentMetadata(orders, epoch, offset), unused -> true));
    }

    /** A slow store also causes refusals, so we ask until the expected one comes. Any answer fails at once. */
    private void assertRefused(CatalogueRemoteLogMetadataManager broker, int epoch, long offset, String why) {
        Awaitility.await("a refusal that says: " + why)
                .atMost(SLACK)
                .pollInSameThread()
                .until(() -> {
                    Throwable refusal = assertThatThrownBy(() ->
                                    onThread(READER, () -> broker.remoteLogSegmentMetadata(orders, epoch, offset)))
                            .hasCauseInstanceOf(RetriableException.class)
                            .actual();
                    return String.valueOf(refusal.getMessage()).contains(why);
                });
    }
}
