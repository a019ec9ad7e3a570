package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.Generations;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.TieredCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code shelfmark repair} removes the summaries of topics that are long gone, and no others. */
class SummaryRemovalTest extends TieredCluster {
    private final AuditFixture gone = AuditFixture.of(shell.store(), "gone", 0);
    private final AuditFixture neighbour = AuditFixture.of(shell.store(), "gone", 1);

    SummaryRemovalTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        whole(segment(0, 99));
        gone.summaryOf(0, 99, Map.of(2, 99L));
    }

    @Test
    void theSummariesOfADeletedTopicAreShownAndThenRemoved() {
        beginGeneration(neighbour, MONTH_AGO);

        assertThat(repair("").exits(0).err())
                .contains("would remove the summaries of 2 partitions of the deleted topic gone");
        assertThat(gone.summary().version()).isOne();
        assertThat(repair(" --yes").exits(0).err())
                .contains("removed the summaries of 2 partitions of the deleted topic gone");

        assertThat(List.of(gone.summary(), neighbour.summary())).containsOnly(PartitionSummary.NEW);
        assertThat(orders.summary().liveSegments()).isOne();
        check("").exits(0);
    }

    @Test
    void anIdleTopicKeepsItsSummary() {
        shell.topic(gone.key().topicId(), "gone", -1);

        assertSummaryStays(() -> repair(" --yes"));
    }

    @Test
    void nothingIsRemovedWithoutTheBrokers() {
        assertSummaryStays(() -> offline("repair --yes"));
    }

    @Test
    void anotherTopicsRepairRemovesNothing() {
        assertSummaryStays(() -> repair(" --yes --topic orders").exits(0));
    }

    @Test
    void aRowThatIsNotPurgedKeepsAllSummariesOfItsTopic() {
        neighbour.put(in(DELETE_SEGMENT_FINISHED, segment(0, 99)));

        assertSummaryStays(() -> repair(" --yes").exits(0));
    }

    @Test
    void historyKeepsTheSummaries() {
        StateChange change =
                new StateChange.OfPartition(1, PartitionDeletion.NONE, PartitionDeletion.DELETE_PARTITION_MARKED, 1, 1);
        PartitionSummary summary =
                new PartitionSummary(1, "gone", 0, 0, PartitionDeletion.DELETE_PARTITION_MARKED, new TreeMap<>());
        shell.store().commit(neighbour.key(), new PartitionCommit(0, summary, List.of(), List.of(change)));

        assertSummaryStays(() -> repair(" --yes").exits(0));
    }

    @Test
    void aDeletionThatAJournalMayStillHaveKeepsTheSummaries() {
        beginGeneration(neighbour, Shell.NOW.minus(Duration.ofHours(5)));

        assertSummaryStays(() -> repair(" --yes").exits(0));
    }

    @Test
    void anObjectKeepsTheSummaries() {
        upload(gone, segment(0, 99));

        assertSummaryStays(() -> repair(" --yes"));
    }

    private static void beginGeneration(AuditFixture partition, Instant when) {
        partition.commit(new PartitionSummary(
                Generations.begin(0, when), partition.topic(), 0, 0, PartitionDeletion.NONE, new TreeMap<>()));
    }

    private void assertSummaryStays(Supplier<Shell.Result> repair) {
        PartitionSummary ofNeighbour = neighbour.summary();

        assertThat(repair.get().err()).as("the repair has run to its end").contains("repaired ");
        assertThat(gone.summary().highestOffsets()).containsEntry(2, 99L);
        assertThat(neighbour.summary()).isEqualTo(ofNeighbour);
    }
}
