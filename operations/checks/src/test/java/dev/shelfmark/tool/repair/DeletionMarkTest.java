package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.TieredCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker has died after its deletion mark: the rows still say finished, and one segment's objects are gone. */
class DeletionMarkTest extends TieredCluster {
    private final SegmentRecord withoutObjects = row(segment(100, 199));
    private final SegmentRecord withObjects = whole(segment(200, 299));

    DeletionMarkTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
    }

    @Test
    void auditsShowTheSegmentsInDeletion() {
        orders.markForDeletion(Shell.NOW);

        assertThat(shell.runConfigured("segments --topic orders --output csv")
                        .exits(0)
                        .out())
                .contains("DELETE_SEGMENT_STARTED")
                .doesNotContain(SegmentState.COPY_SEGMENT_FINISHED.name());
        assertThat(shell.runConfigured("segments --topic orders --partition 7 --offset 150")
                        .err())
                .contains("no readable tiered segment has");
    }

    @Test
    void leftoversOfADeletedTopicAreFoundRetiredAndDeleted() {
        orders.markForDeletion(Shell.NOW.minus(Duration.ofDays(1)));
        deleteTopic();
        assertThat(check("").exits(1).err()).contains("2 x LEFTOVER_SEGMENT");

        repair(" --yes --retire orders --trust-bucket").exits(0);
        clean("").exits(0);
        clean(" --yes").exits(0);

        assertThat(rows()).extracting(SegmentRecord::state).containsOnly(DELETE_SEGMENT_FINISHED);
        assertThat(orders.summary().deletion()).isEqualTo(PartitionDeletion.NONE);
        assertThat(object(orders, withObjects, "log")).doesNotExist();
    }

    @Test
    void aRecentMarkIsADeletionInProgress() {
        orders.markForDeletion(Shell.NOW.minusSeconds(60));
        deleteTopic();

        repair(" --yes --retire orders").exits(0);

        assertThat(state(withoutObjects)).isEqualTo(COPY_SEGMENT_FINISHED);
        assertThat(orders.summary().highestOffsets()).isEmpty();
    }

    /** The catalogue is a backup from the time of the mark, and tiering was turned on again since. */
    @Test
    void aRestoredRowIsNotCoveredByTheMark() {
        orders.markForDeletion(Shell.NOW.minus(Duration.ofDays(2)));
        SegmentRecord later = upload(at(Shell.NOW.minus(Duration.ofDays(1)), segment(300, 399)));
        shell.logStart(TOPIC, 7, 300, 2);
        localStart(400);
        shell.brokers.leader = 3;

        repair(" --yes").exits(0);

        assertThat(orders.summary().deletion()).isEqualTo(PartitionDeletion.NONE);
        assertThat(state(later)).isEqualTo(COPY_SEGMENT_FINISHED);
        assertThat(state(withoutObjects)).isNotEqualTo(COPY_SEGMENT_FINISHED);
    }

    private void deleteTopic() {
        shell.brokers.topics.clear();
        shell.topic(UUID.randomUUID(), "other", -1);
    }
}
