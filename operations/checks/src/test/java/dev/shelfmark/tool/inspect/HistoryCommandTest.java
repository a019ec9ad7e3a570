package dev.shelfmark.tool.inspect;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.shelfmark.catalogue.CatalogueListener;
import dev.shelfmark.catalogue.CatalogueSettings;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.MetadataEvent.AddSegment;
import dev.shelfmark.catalogue.rules.MetadataEvent.DeletePartition;
import dev.shelfmark.catalogue.rules.MetadataEvent.UpdateSegment;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StateChangeReason;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.support.console.Json;
import dev.shelfmark.tool.support.log.Actor;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code history}. */
final class HistoryCommandTest {

    private static final String MOMENT = "2026-05-03T09:00:00.000Z";
    private static final long MOMENT_MS = Instant.parse(MOMENT).toEpochMilli();

    private final Shell shell;
    private final CatalogueStore store;
    private final PartitionKey orders = new PartitionKey(Shell.CLUSTER, new UUID(1, 2), 7);
    private final SegmentRecord first =
            AuditFixture.segment(COPY_SEGMENT_STARTED, 0, 99, Map.of(3, 0L), Duration.ofHours(1));
    private final SegmentRecord second =
            AuditFixture.segment(COPY_SEGMENT_STARTED, 100, 199, Map.of(3, 100L), Duration.ofHours(1));

    HistoryCommandTest(@TempDir Path directory) throws IOException {
        shell = new Shell(directory);
        store = shell.store();
    }

    @BeforeEach
    void register() {
        shell.registered();
    }

    private void report(PartitionKey key, String topic, MetadataEvent... events) {
        new SegmentCatalogue(store, CatalogueSettings.defaults(), CatalogueListener.NONE, Runnable::run)
                .writer()
                .write(key, topic, List.of(events), Deadline.in(Duration.ofSeconds(10)));
    }

    private void fill() {
        report(
                orders,
                "orders",
                new AddSegment(first),
                new UpdateSegment(first.segmentId(), COPY_SEGMENT_FINISHED, null, 2, MOMENT_MS),
                new AddSegment(second),
                new UpdateSegment(first.segmentId(), DELETE_SEGMENT_STARTED, null, -1, -1),
                new DeletePartition(PartitionDeletion.DELETE_PARTITION_MARKED, 4, MOMENT_MS));
        report(
                new PartitionKey(Shell.CLUSTER, new UUID(1, 3), 0),
                "payments",
                new AddSegment(AuditFixture.segment(COPY_SEGMENT_STARTED, 0, 9, Map.of(1, 0L), Duration.ofHours(1))));
    }

    private Result history(String... more) {
        return shell.runConfigured(List.of("history", "--output", "csv"), more);
    }

    @Test
    void eachChangeShowsBrokerTimeAndStates() {
        fill();
        assertThat(history("--topic", "orders")
                        .exits(0)
                        .out()
                        .lines()
                        .map(line -> line.replaceFirst("\\d{4}-[^,]*Z,", "RECORDED,")))
                .containsExactly(
                        "cluster,topic,topicId,partition,versionText,recordedAt,changedAt,brokerId,segmentId,startOffset,"
                                + "endOffset,from,to,why",
                        line(1, "2026-05-03T09:15:30.000Z,7," + id(first) + ",0,99,,COPY_SEGMENT_STARTED"),
                        line(2, MOMENT + ",2," + id(first) + ",0,99,COPY_SEGMENT_STARTED,COPY_SEGMENT_FINISHED"),
                        line(3, "2026-05-03T09:15:30.000Z,7," + id(second) + ",100,199,,COPY_SEGMENT_STARTED"),
                        line(4, ",-1," + id(first) + ",0,99,COPY_SEGMENT_FINISHED,DELETE_SEGMENT_STARTED"),
                        line(5, MOMENT + ",4,,,,,DELETE_PARTITION_MARKED"));
    }

    private String line(int version, String rest) {
        return Shell.CLUSTER + ",orders," + TextualId.of(orders.topicId()) + ",7," + "0".repeat(18) + version
                + ",RECORDED," + rest + ",";
    }

    private static String id(SegmentRecord segment) {
        return TextualId.of(segment.segmentId());
    }

    @Test
    void aTableShowsVersionsWithoutLeadingZeros() {
        fill();

        assertThat(shell.runConfigured("history --topic orders --columns versionText")
                        .exits(0)
                        .out()
                        .lines()
                        .map(String::strip))
                .containsExactly("VERSION", "1", "2", "3", "4", "5");
    }

    /** The deletion mark begins a generation, whose versions are too large for a double. */
    @Test
    void aScriptThatReadsNumbersAsDoublesCanOrderTheChanges() throws IOException {
        report(orders, "orders", new AddSegment(first));
        report(orders, "orders", new MetadataEvent.MarkSegments(List.of(first.segmentId()), MOMENT_MS));
        report(orders, "orders", new UpdateSegment(first.segmentId(), DELETE_SEGMENT_FINISHED, null, 2, MOMENT_MS));

        JsonNode changes = Json.MAPPER.readTree(
                shell.runConfigured("history --output json").exits(0).out());

        assertThat(Long.parseLong(
                        changes.get(changes.size() - 1).get("versionText").textValue()))
                .isGreaterThan(1L << 53);
        assertThat(changes.findValuesAsText("versionText"))
                .hasSizeGreaterThan(2)
                .doesNotHaveDuplicates()
                .isSorted();
    }

    @Test
    void deletionsShowTheirReason() {
        fill();
        report(
                orders,
                "orders",
                new UpdateSegment(
                        first.segmentId(),
                        DELETE_SEGMENT_FINISHED,
                        null,
                        5,
                        Shell.NOW.toEpochMilli(),
                        StateChangeReason.EXPIRATION),
                new UpdateSegment(
                        second.segmentId(), DELETE_SEGMENT_STARTED, null, 5, MOMENT_MS, StateChangeReason.EXPIRATION),
                new UpdateSegment(second.segmentId(), DELETE_SEGMENT_FINISHED, null, Actor.REPAIR, MOMENT_MS));
        assertThat(why("--broker 5"))
                .containsExactly("\"retention, delete-records or an unclean election\"", "replaced upload");
        assertThat(why("--broker repair")).containsExactly("repair");
        assertThat(shell.runConfigured("history --broker repair --output json").out())
                .containsPattern("\"brokerId\" ?: ?" + Actor.REPAIR);

        shell.topic(orders.topicId(), "orders", 3_600_000);
        assertThat(why("--state delete_segment_finished --bootstrap-server b:1"))
                .containsExactly("retention.ms", "repair");
    }

    /** Even a topic that has gone may have had its tiering turned off first. */
    @Test
    void theEndOfTieringIsNotTakenForTheDeletionOfTheTopic() {
        report(
                orders,
                "orders",
                new AddSegment(first),
                new UpdateSegment(
                        first.segmentId(),
                        DELETE_SEGMENT_STARTED,
                        null,
                        5,
                        MOMENT_MS,
                        StateChangeReason.TOPIC_DELETION));

        assertThat(why("--broker 5")).containsExactly("topic deletion or tiering turned off");
        assertThat(why("--broker 5 --bootstrap-server b:1")).containsExactly("topic deletion or tiering turned off");
        shell.topic(orders.topicId(), "orders", -1);
        assertThat(why("--broker 5 --bootstrap-server b:1")).containsExactly("tiering turned off");
    }

    private Stream<String> why(String options) {
        return shell.runConfigured("history --output csv --columns why " + options)
                .exits(0)
                .out()
                .lines()
                .skip(1);
    }

    @Test
    void theTableShowsOffsets() {
        fill();
        assertThat(shell.runConfigured("history --topic orders").out()).containsPattern(id(second) + " +100 +199 ");
    }

    @Test
    void historyIsFilteredBySegment() {
        fill();
        assertThat(history("--segment", id(second)).out().lines().skip(1))
                .singleElement()
                .asString()
                .contains(id(second));
        assertThat(history("--segment", id(first)).out().lines().skip(1)).hasSize(3);
        assertThat(history("--segment", "me").exits(2).err()).contains("'--segment': 'me' is not an id");
    }

    @Test
    void historyIsFilteredByTime() {
        report(orders, "orders", new AddSegment(first));
        Instant between = Instant.now().plusSeconds(60);
        shell.provider.ahead = Duration.ofMinutes(2);
        report(orders, "orders", new AddSegment(second));
        assertThat(history("--since", between.toString()).out().lines().skip(1))
                .singleElement()
                .asString()
                .contains(id(second));
        assertThat(history("--until", between.toString()).out().lines().skip(1))
                .singleElement()
                .asString()
                .contains(id(first));
    }

    @Test
    void emptyHistoryPrintsAMessage() {
        assertThat(history().exits(0).err())
                .contains("no matching change is recorded", "rlmm.config.history.retention.ms");
        fill();
        assertThat(history().err()).isEmpty();
        assertThat(history("--topic", "order").err()).contains("did you mean 'orders'?");
    }

    @Test
    void offsetsAreLeftOutWhenTheRecordIsGone() {
        fill();
        report(
                orders,
                "orders",
                new UpdateSegment(first.segmentId(), DELETE_SEGMENT_FINISHED, null, 2, MOMENT_MS),
                new UpdateSegment(second.segmentId(), COPY_SEGMENT_FINISHED, null, 2, MOMENT_MS));
        CatalogueStore purger = shell.store(Duration.ZERO);
        assertThat(purger.purgeDeleted(Shell.CLUSTER, 10)).isEqualTo(1);
        assertThat(history("--segment", id(first)).out().lines().skip(1))
                .hasSize(4)
                .allSatisfy(line -> assertThat(line).contains(id(first) + ",,,"));
    }

    @Test
    void longHistoryIsPrintedCompletely() {
        for (int batch = 0; batch < 13; batch++) {
            report(
                    orders,
                    "orders",
                    IntStream.range(0, 100)
                            .mapToObj(i -> new AddSegment(AuditFixture.segment(
                                    COPY_SEGMENT_STARTED, i, i, Map.of(1, (long) i), Duration.ofHours(1))))
                            .toArray(MetadataEvent[]::new));
        }
        assertThat(history().out().lines().skip(1).map(line -> Integer.parseInt(line.split(",", 6)[4])))
                .containsExactlyElementsOf(
                        IntStream.rangeClosed(1, 1_300).boxed().toList());
    }
}
