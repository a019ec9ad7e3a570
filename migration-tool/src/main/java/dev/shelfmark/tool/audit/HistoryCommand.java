package dev.shelfmark.tool.audit;

import com.google.common.collect.Iterables;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.store.StateChange.OfPartition;
import dev.shelfmark.store.StateChange.OfSegment;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.RecordedChange;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cluster.Actor;
import dev.shelfmark.tool.support.console.Column;
import dev.shelfmark.tool.support.console.Column.Form;
import dev.shelfmark.tool.support.console.OutputOption;
import dev.shelfmark.tool.support.console.Table;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark history}: shows who changed which segment, when, and why. */
@Command(
        name = "history",
        description = {
            "Shows the state changes of segments and the deletions of partitions, oldest first"
                    + " within each partition. Each line says when the change happened and which broker made"
                    + " it, and gives the reason for a deletion.",
            "Brokers keep the history for rlmm.config.history.retention.ms, and imported segments"
                    + " start without a history. Offsets are shown until the segment's row is purged.",
            "Needs the auditor's privileges. If it can reach the brokers, the command uses the"
                    + " topic's current settings to distinguish retention from delete-records."
        },
        footer = {
            "",
            "Example: what happened to orders-7 during the last six hours?",
            "  shelfmark history --topic orders --partition 7 --since 6h"
        })
public final class HistoryCommand extends InspectCommand {

    private static final List<Column<Row>> COLUMNS = List.of(
            Column.of("cluster", row -> row.partition.key().clusterId(), Form.GROUP),
            Column.of("topic", row -> row.partition.topicName(), Form.GROUP),
            Column.of("topicId", row -> TextualId.of(row.partition.key().topicId()), Form.GROUP, Form.WIDE),
            Column.of("partition", row -> row.partition.key().partition(), Form.GROUP),
            Column.of("version", row -> row.change.version()),
            Column.of("recordedAt", Row::recordedAt, Form.TIME),
            Column.of("changedAt", row -> instant(row.change.eventTimestampMs()), Form.TIME, Form.WIDE),
            Column.of("brokerId", row -> broker(row.change.brokerId())),
            Column.of("segmentId", row -> row.change instanceof OfSegment of ? TextualId.of(of.segmentId()) : null),
            Column.titled("startOffset", "START", row -> row.segment == null ? null : row.segment.startOffset()),
            Column.titled("endOffset", "END", row -> row.segment == null ? null : row.segment.endOffset()),
            Column.of("from", row -> from(row.change), Form.WIDE),
            Column.of("to", row -> to(row.change)),
            Column.of(
                    "why",
                    row -> row.change instanceof OfSegment of ? ChangeReason.of(of, row.segment, row.topic) : null,
                    Form.NOTE));

    private record Row(
            ListedPartition partition,
            Instant recordedAt,
            StateChange change,
            @Nullable SegmentRecord segment,
            @Nullable TopicInfo topic) {}

    /** The number of changes whose segments are read in one request. */
    private static final int BATCH_SIZE = 500;

    @Option(
            names = "--segment",
            paramLabel = "ID",
            description = "Show only changes to the segment with this id, as printed by Kafka's tools and"
                    + " 'shelfmark segments'.")
    private @Nullable UUID segmentId;

    @Option(
            names = "--since",
            paramLabel = "TIME",
            description = "Show only changes recorded at or after this time, according to the store's clock."
                    + " Examples are 2026-05-03, '2026-05-03 10:15' (UTC) and '6h ago'.")
    private @Nullable Instant since;

    @Option(names = "--until", paramLabel = "TIME", description = "Show only changes recorded before this time.")
    private @Nullable Instant until;

    @Option(
            names = "--state",
            paramLabel = "STATE",
            split = ",",
            description = "Show only changes to these states: ${COMPLETION-CANDIDATES}.")
    private Set<SegmentState> states = EnumSet.noneOf(SegmentState.class);

    @Option(
            names = "--broker",
            paramLabel = "ID",
            description = "Show only changes made by this broker, or by 'repair'.")
    private @Nullable String broker;

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Mixin
    private final OutputOption output = new OutputOption();

    @Override
    protected void run(CatalogueReader reader) {
        if (broker != null && !broker.matches("[0-9]+|repair")) {
            throw CommandException.usage("--broker must be a broker's id, or 'repair'");
        }
        try (Brokers cluster = brokers.connect(context(), null);
                Table<Row> rows = output.table(COLUMNS, out())) {
            noteIfUnregistered(cluster);
            Map<Uuid, TopicInfo> topics = cluster == null ? Map.of() : cluster.topics();
            for (ListedPartition partition : reader.partitions(filter())) {
                TopicInfo topic = topics.get(KafkaMapping.uuid(partition.key().topicId()));
                Iterable<RecordedChange> changes = Iterables.filter(reader.history(partition.key()), this::isSelected);
                for (List<RecordedChange> batch : Iterables.partition(changes, BATCH_SIZE)) {
                    print(rows, partition, batch, reader, topic);
                }
            }
            progress().end();
            if (rows.rows() == 0) {
                err().println("no matching change is recorded. Brokers keep the history for"
                        + " rlmm.config.history.retention.ms, and imported segments start without a history");
            }
            rows.complete();
        }
    }

    private boolean isSelected(RecordedChange recorded) {
        StateChange change = recorded.change();
        return (segmentId == null || segmentId.equals(segmentId(recorded)))
                && (states.isEmpty() || states.contains(to(change)))
                && (broker == null || broker.equals(String.valueOf(broker(change.brokerId()))))
                && (since == null || !recorded.recordedAt().isBefore(since))
                && (until == null || recorded.recordedAt().isBefore(until));
    }

    private static void print(
            Table<Row> rows,
            ListedPartition partition,
            List<RecordedChange> changes,
            CatalogueReader reader,
            @Nullable TopicInfo topic) {
        Set<UUID> ids = changes.stream()
                .map(HistoryCommand::segmentId)
                .filter(Objects::nonNull)
                .collect(Collectors.toSet());
        Map<UUID, SegmentRecord> segments = reader.segmentsById(partition.key(), ids);
        for (RecordedChange each : changes) {
            rows.add(new Row(partition, each.recordedAt(), each.change(), segments.get(segmentId(each)), topic));
        }
    }

    private static @Nullable UUID segmentId(RecordedChange recorded) {
        return recorded.change() instanceof OfSegment change ? change.segmentId() : null;
    }

    private static @Nullable Object broker(int id) {
        if (Actor.isRepair(id)) {
            return "repair";
        }
        return id < 0 ? null : id;
    }

    private static @Nullable Object from(StateChange change) {
        if (change instanceof OfPartition ofPartition) {
            return ofPartition.from() == PartitionDeletion.NONE ? null : ofPartition.from();
        }
        return ((OfSegment) change).from();
    }

    private static Object to(StateChange change) {
        return change instanceof OfPartition ofPartition ? ofPartition.to() : ((OfSegment) change).to();
    }
}
