package dev.shelfmark.tool.migrate;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.AuditFixture;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The metadata topic has uploads of a topic that the brokers do not list. */
class UnknownUploadsTest extends MigratingCluster {
    private static final Duration JUST_NOW = Duration.ofMinutes(1);

    private final TopicIdPartition payments = new TopicIdPartition(Uuid.randomUuid(), 0, "payments");

    UnknownUploadsTest(@TempDir Path directory) throws IOException {
        super(directory);
    }

    private SegmentRecord upload(long start, Duration ago) {
        SegmentRecord segment = AuditFixture.segment(COPY_SEGMENT_FINISHED, start, start + 9, Map.of(0, start), ago);
        shell.brokers.report(payments, segment, COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED);
        shell.brokers.topics.remove(payments.topicId());
        return segment;
    }

    private void delete(SegmentRecord segment) {
        shell.brokers.report(payments, segment, DELETE_SEGMENT_STARTED);
        shell.brokers.topics.remove(payments.topicId());
    }

    @Test
    void aSecondClustersUploadsStopTheCutoverUntilTheyAreAccepted() {
        upload(0, Duration.ofDays(2));
        upload(10, JUST_NOW);

        String error = migrate().exits(1).err();

        assertThat(error).contains("this login: payments", "second cluster", "ACLs may be hiding");
        assertUntouched();
        migrate(error.substring(error.lastIndexOf("--accept")).strip().split(" "))
                .exits(0);
    }

    @Test
    void uploadsThatBeginWhileTheBrokersAreDrainingStopItToo() {
        shell.provider.beforeRecord = next -> {
            if (next.state() == ClusterState.DRAINING_TO_READY) {
                upload(0, JUST_NOW);
                upload(10, JUST_NOW);
            }
        };

        assertThat(migrate().exits(1).err()).contains("earlier state (importing)", "--accept-unknown-topics payments");

        assertThat(marked()).isEmpty();
    }

    @Test
    void aHiddenTopicPassesOnceTheLoginSeesIt() {
        upload(0, JUST_NOW);
        upload(10, JUST_NOW);
        shell.topic(KafkaMapping.uuid(payments.topicId()), "payments", -1);
        shell.brokers.hidden.add("payments");
        assertThat(migrate("--import-only").exits(1).err()).contains("this login: payments");

        shell.brokers.hidden.clear();
        migrate().exits(0);
    }

    @Test
    void aTopicThatIsBeingDeletedPassesAlthoughKafkaHasMissedItsLastUpload() {
        List<SegmentRecord> segments = List.of(upload(0, JUST_NOW), upload(10, JUST_NOW));
        upload(20, JUST_NOW);
        AtomicBoolean hasBegun = new AtomicBoolean();
        shell.brokers.onTopicStatuses = () -> {
            if (shell.latestErr.toString().contains("verified") && !hasBegun.getAndSet(true)) {
                segments.forEach(this::delete);
            }
        };

        migrate().exits(0);
    }

    @Test
    void theLeftoversOfAnEarlierDeletionPass() {
        upload(0, Duration.ofHours(3));
        upload(10, Duration.ofHours(2));

        migrate().exits(0);
    }
}
