package dev.shelfmark.tool.inspect;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code topics} and {@code segments}. */
final class InspectionCommandsTest {

    private static final Duration HOUR = Duration.ofHours(1);

    private final Shell shell;
    private final SegmentRecord old = AuditFixture.finished(3, 0, 99);
    private final SegmentRecord twoEpochs =
            AuditFixture.segment(COPY_SEGMENT_FINISHED, 100, 199, Map.of(3, 100L, 4, 150L), HOUR);
    private final SegmentRecord uploading = AuditFixture.segment(COPY_SEGMENT_STARTED, 200, 299, Map.of(4, 200L), HOUR);
    private final SegmentRecord gone = AuditFixture.segment(DELETE_SEGMENT_FINISHED, 0, 49, Map.of(2, 0L), HOUR);
    private AuditFixture orders;

    InspectionCommandsTest(@TempDir Path directory) throws IOException {
        shell = new Shell(directory);
        orders = AuditFixture.of(shell.store(), "orders", 7);
    }

    @BeforeEach
    void fill() {
        shell.registered();
        orders.put(old, twoEpochs, uploading, gone);
        AuditFixture.of(shell.store(), "orders", 8).put(AuditFixture.finished(1, 0, 9));
        AuditFixture.of(shell.store(), "payments", 0)
                .put(AuditFixture.segment(DELETE_SEGMENT_STARTED, 0, 9, Map.of(1, 0L), HOUR));
    }

    @Test
    @Tag("integration")
    void interruptedListingNeverLooksComplete() {
        Map<String, Integer> pages = Map.of("topics", 9, "segments", 6, "history", 12, "check", 9);
        pages.forEach((command, enough) -> {
            String json = "";
            for (int page = 0; page <= enough; page++) {
                shell.failAfter(page);
                Result result = shell.runConfigured(command, "--output", "json");
                json = result.out();
                if (result.exit() != 3) {
                    break;
                }
                assertThat(json.strip()).as("%s after %s pages", command, page).doesNotEndWith("]");
                if (json.isEmpty()) {
                    assertThat(shell.runConfigured(command, "--output", "csv").out())
                            .isEmpty();
                    assertThat(shell.runConfigured(command).out()).isEmpty();
                }
            }
            assertThat(json.strip()).as(command).endsWith("]");
        });
    }

    @Test
    void topicsShowTheirTotals() {
        Result result = shell.runConfigured("topics", "--output", "csv").exits(0);

        long mib64 = 64L * 1024 * 1024;
        assertThat(result.out().lines().skip(1))
                .anySatisfy(line -> assertThat(line)
                        .startsWith(Shell.CLUSTER + ",orders,"
                                + TextualId.of(orders.key().topicId()) + ",2,,3," + 3 * mib64
                                + ",,,,,2026-04-03T10:14:30.000Z,2026-05-03T09:14:30.000Z," + mib64))
                .anySatisfy(line -> assertThat(line).contains(",payments,", ",1,,0,0,"))
                .hasSize(2);
    }

    @Test
    void partitionsShowTheirRanges() {
        Result result = shell.runConfigured("topics --by-partition --topic ord* --partition 7 --output csv");

        assertThat(result.out().lines().skip(1))
                .singleElement()
                .asString()
                .contains(",1,7,2," + 2 * 64L * 1024 * 1024 + ",,,0,199,");
    }

    @Test
    void segmentsShowEveryField() {
        Result result = shell.runConfigured("segments --topic orders --partition 7 --layout aiven --output json")
                .exits(0);

        assertThat(result.out())
                .contains(
                        "\"segmentId\" : \"" + TextualId.of(twoEpochs.segmentId()) + "\"",
                        "\"state\" : \"COPY_SEGMENT_STARTED\"",
                        "\"sizeInBytes\" : 67108864",
                        "orders-" + TextualId.of(orders.key().topicId()) + "/7/00000000000000000100-"
                                + TextualId.of(twoEpochs.segmentId()) + ".log\", ")
                .doesNotContain(TextualId.of(gone.segmentId()));
    }

    @Test
    void segmentsAreChosenByStateAndTime() {
        assertThat(shell.runConfigured("segments --state delete_segment_finished --output csv")
                        .out())
                .contains(TextualId.of(gone.segmentId()))
                .hasLineCount(2);
        assertThat(shell.runConfigured("segments --topic orders --since 2h --output csv")
                        .out())
                .contains(TextualId.of(twoEpochs.segmentId()), TextualId.of(uploading.segmentId()))
                .hasLineCount(3);
        assertThat(shell.runConfigured("segments --topic orders --until 2026-05-01T00:00:00Z --output csv")
                        .out())
                .contains(TextualId.of(old.segmentId()))
                .hasLineCount(3);
    }

    @Test
    void keysAreThoseOfTheNamedLayoutOnly() {
        String[] command = {"segments", "--topic", "orders", "--partition", "7", "--output", "csv"};
        assertThat(shell.runConfigured(command).out())
                .contains(TextualId.of(twoEpochs.segmentId()))
                .doesNotContain(".log", ".rsm-manifest");
        assertThat(lookup("--offset", "120").out()).doesNotContain(".log");
        assertThat(lookup("--offset", "120", "--layout", "aiven").out())
                .contains(TextualId.of(orders.key().topicId()) + "/7/")
                .contains(".rsm-manifest");
        assertThat(lookup("--offset", "120", "--layout", "unheard-of").exits(2).err())
                .contains("unheard-of", "aiven")
                .hasLineCount(1)
                .doesNotContain(SegmentsCommand.class.getName());
    }

    @Test
    void aDeletedTopicIsMarked() {
        AuditFixture.of(shell.store(), "gone", 0).put(gone);
        shell.topic(orders.key().topicId(), "orders", -1);
        String command = "topics --output csv --columns topic,status";
        assertThat(shell.runConfigured(command).out().lines())
                .contains("orders,", "payments,", "gone,empty or deleted");
        assertThat(shell.runConfigured(command + " --bootstrap-server b:1")
                        .out()
                        .lines())
                .contains("orders,", "payments,deleted", "gone,deleted");
    }

    @Test
    void noLookupInAPartitionThatIsDeleted() {
        orders.commit(
                new PartitionSummary(9, "orders", 3, 99, PartitionDeletion.DELETE_PARTITION_FINISHED, new TreeMap<>()));
        assertThat(lookup("--timestamp", "2h").exits(1).err()).contains("no readable tiered segment has");
    }

    private Result lookup(String... more) {
        return shell.runConfigured(
                List.of("segments --topic orders --partition 7 --output csv --columns answer,segmentId,why,objectKeys"),
                more);
    }

    @Test
    void lookupNamesTheSegmentAndWhyNotTheOthers() {
        SegmentRecord newer = AuditFixture.segment(COPY_SEGMENT_FINISHED, 150, 249, Map.of(4, 150L), HOUR);
        orders.put(newer);

        assertThat(lookup("--offset", "160", "--epoch", "4")
                        .exits(0)
                        .out()
                        .lines()
                        .skip(1)
                        .toList())
                .satisfiesExactly(
                        line -> assertThat(line)
                                .startsWith("true," + TextualId.of(newer.segmentId()))
                                .contains("the latest upload"),
                        line -> assertThat(line)
                                .startsWith("false," + TextualId.of(twoEpochs.segmentId()))
                                .contains("in epoch 4 finished uploading later"));

        Result other = lookup("--offset", "160", "--epoch", "3").exits(1);
        assertThat(other.out()).contains("its epoch 3 only covers offsets 100 to 149", "does not contain epoch 3");
        assertThat(other.err()).contains("no readable tiered segment has");

        assertThat(lookup("--offset", "250").exits(1).out())
                .contains("not readable, because its state is COPY_SEGMENT_STARTED");
        assertThat(lookup("--offset", "5000").err()).contains("no readable tiered segment has");
    }

    @ParameterizedTest
    @ValueSource(ints = {6, 9})
    void lookupSucceedsIfAnyPartitionHasTheOffset(int partition) {
        AuditFixture.of(shell.store(), "orders", partition).put(AuditFixture.finished(1, 5_000, 5_009));

        shell.runConfigured("segments --topic orders --offset 5000").exits(0);
    }

    @Test
    void lookupFindsASegmentByTimestamp() {
        assertThat(lookup("--timestamp", "2h").exits(0).out())
                .contains("true," + TextualId.of(twoEpochs.segmentId()), "the first segment of epoch 3");
        assertThat(lookup("--timestamp", "2026-05-03T10:00:00Z").exits(1).err())
                .contains("no readable tiered segment has");
    }

    @Test
    void lookupByTimestampPassesOverWhatAnUncleanElectionHasAbandoned() {
        SegmentRecord abandoned =
                AuditFixture.segment(COPY_SEGMENT_FINISHED, 104, 207, Map.of(0, 104L), Duration.ofHours(3));
        SegmentRecord rewritten = AuditFixture.segment(COPY_SEGMENT_STARTED, 104, 207, Map.of(1, 104L), HOUR);
        AuditFixture unclean = AuditFixture.of(shell.store(), "unclean", 0)
                .put(
                        AuditFixture.segment(COPY_SEGMENT_FINISHED, 0, 103, Map.of(0, 0L), Duration.ofHours(5)),
                        abandoned,
                        rewritten);
        String command = "segments --topic unclean --output csv --columns answer,segmentId --timestamp ";
        String passedOver = "false," + TextualId.of(abandoned.segmentId());

        assertThat(shell.runConfigured(command + "4h").exits(1).out().lines().skip(1))
                .containsExactly(passedOver);

        unclean.put(AuditFixture.copy(rewritten, COPY_SEGMENT_FINISHED, 0));
        assertThat(shell.runConfigured(command + "4h").exits(0).out().lines().skip(1))
                .containsExactly("true," + TextualId.of(rewritten.segmentId()), passedOver);
        assertThat(shell.runConfigured("segments --topic unclean --timestamp 4h")
                        .out())
                .contains("epoch 1 began at offset 104 or earlier");
        assertThat(shell.runConfigured(command + "6h").exits(0).out().lines().skip(1))
                .singleElement()
                .asString()
                .startsWith("true,");
    }

    @Test
    void lookupByTimestampTakesNoOverlapAfterACleanElectionForAnAbandonedSegment() {
        SegmentRecord ofOldLeader = AuditFixture.segment(COPY_SEGMENT_FINISHED, 0, 103, Map.of(0, 0L), HOUR);
        AuditFixture.of(shell.store(), "clean", 0)
                .put(ofOldLeader, AuditFixture.segment(COPY_SEGMENT_FINISHED, 50, 150, Map.of(0, 50L, 1, 104L), HOUR));

        assertThat(shell.runConfigured("segments --topic clean --output csv --columns answer,segmentId --timestamp 2h")
                        .exits(0)
                        .out()
                        .lines()
                        .skip(1))
                .containsExactly("true," + TextualId.of(ofOldLeader.segmentId()));
    }

    @Test
    void totalsCanCountUnfinishedUploadsAndDeletions() {
        AuditFixture stuck = AuditFixture.of(shell.store(), "stuck", 0);
        for (SegmentState state : List.of(COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED, DELETE_SEGMENT_STARTED)) {
            stuck.put(AuditFixture.segment(state, 0, 9, Map.of(0, 0L), Duration.ofDays(365)));
        }
        String command = "topics --older-than 2026-01-01T00:00:00Z --output csv --columns topic,segments"
                + " --state copy_segment_started,copy_segment_finished,delete_segment_started";

        assertThat(shell.runConfigured(command).exits(0).out().lines()).contains("stuck,3");
        stuck.markForDeletion(Shell.NOW);
        assertThat(shell.runConfigured(command).exits(0).out().lines()).contains("stuck,3");
    }

    @Test
    void aCapitalMIsNotTakenForMinutes() {
        assertThat(shell.runConfigured("segments --older-than 1M").exits(2).err())
                .contains("1m for minutes", "30d");
    }

    @Test
    void emptyTablePrintsAMessage() {
        assertThat(shell.runConfigured("segments --topic orders --state DELETE_SEGMENT_STARTED")
                        .out())
                .endsWith("(0 rows)\n");
    }

    @Test
    void errorsAreOneLineWithTheNextStep() {
        assertThat(shell.runConfigured("topics", "--topic", "ordres").err())
                .contains("no partition", "did you mean 'orders'?")
                .hasLineCount(1);
        assertThat(shell.runConfigured("topics", "--cluster", "nobody").err())
                .contains("cluster nobody is not registered; the catalogue has " + Shell.CLUSTER)
                .hasLineCount(1);
        shell.fail(new StoreException.Unavailable("nobody answers at here:1; is it up?", null));
        assertThat(shell.runConfigured("segments").exits(3).err())
                .isEqualTo("shelfmark: error: nobody answers at here:1; is it up?\n");
    }

    @Test
    void olderThanSelectsSegmentsWithoutNewerRecords() {
        Result week = shell.runConfigured("segments --older-than 7d --output csv");
        assertThat(week.out().lines().skip(1))
                .hasSize(2)
                .allMatch(line -> line.contains(",orders,"))
                .anyMatch(line -> line.contains(TextualId.of(old.segmentId())));
        // The newest record of the younger ones is 61 minutes old.
        assertThat(shell.runConfigured("segments --older-than 61m --output csv")
                        .out()
                        .lines()
                        .skip(1))
                .hasSize(2);
        assertThat(shell.runConfigured("segments --older-than 60m --output csv")
                        .out()
                        .lines()
                        .skip(1))
                .hasSize(5);
    }

    @Test
    void swappedTimesAreRefused() {
        for (String command : List.of("segments", "topics", "history")) {
            assertThat(shell.runConfigured(command + " --since 1d --until 2d")
                            .exits(2)
                            .err())
                    .contains("swap");
        }
    }
}
