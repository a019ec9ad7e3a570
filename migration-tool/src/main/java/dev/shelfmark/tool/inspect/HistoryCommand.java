package dev.shelfmark.tool.inspect;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.DeletionReason;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.store.StateChange.OfPartition;
import dev.shelfmark.store.StateChange.OfSegment;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.store.admin.RecordedChange;
import dev.shelfmark.tool.cli.BrokerOptions;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.console.Column;
import dev.shelfmark.tool.cli.console.OutputOption;
import dev.shelfmark.tool.cli.console.RowWriter;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.cluster.Actor;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.KafkaConnection;
import dev.shelfmark.tool.kafka.TopicInfo;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
            "Shows the changes of segments, and of partitions that are deleted, oldest first for each partition: when each was recorded"
                    + " by the store's clock and reported by the broker's, by which broker, to which state, and why a segment was deleted.",
            "Brokers keep the history for rlmm.config.history.retention.ms; an import records none. A missing version "
                    + "is a change that was not recorded. Offsets are shown while the store has the segment's record.",
            "Needs an auditor's rights. With --bootstrap-server it tells retention from delete-records, by the topic's"
                    + " present settings."
        },
        footer = {
            "",
            "Example: what happened to orders-7 during the last six hours?",
            "  shelfmark history --config auditor.properties --topic orders --partition 7 \\",
            "      --since 6h"
        })
public final class HistoryCommand extends InspectCommand {

    private static final List<Column> COLUMNS = List.of(
            Column.group("cluster"),
            Column.group("topic"),
            Column.group("topicId").onlyWide(),
            Column.group("partition"),
            Column.of("version"),
            Column.time("recordedAt"),
            Column.time("changedAt").onlyWide(),
            Column.of("brokerId"),
            Column.of("segmentId"),
            Column.of("startOffset").onlyWide(),
            Column.of("endOffset").onlyWide(),
            Column.of("from").onlyWide(),
            Column.of("to"),
            Column.of("why"));

    /** The number of changes whose segments are read in one request. */
    private static final int TOGETHER = 500;

    @Option(
            names = "--segment",
            paramLabel = "ID",
            description = "Only changes of this segment: its id as Kafka's tools and 'shelfmark segments' print it.")
    private @Nullable String segment;

    @Option(
            names = "--since",
            paramLabel = "WHEN",
            description = "Only changes that were recorded, by the store's clock, at this moment or later: such as"
                    + " 2026-05-03, '2026-05-03 10:15' (UTC) or '6h ago'.")
    private @Nullable Instant since;

    @Option(names = "--until", paramLabel = "WHEN", description = "Only changes that were recorded before this moment.")
    private @Nullable Instant until;

    @Option(
            names = "--state",
            paramLabel = "STATE",
            split = ",",
            description = "Only changes to these states: ${COMPLETION-CANDIDATES}.")
    private Set<SegmentState> states = EnumSet.noneOf(SegmentState.class);

    @Option(names = "--broker", paramLabel = "ID", description = "Only changes by this broker, or by 'repair'.")
    private @Nullable String broker;

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Mixin
    private final OutputOption output = new OutputOption();

    public HistoryCommand(ToolContext context) {
        super(context);
    }

    @Override
    protected int run(CatalogueListing listing) {
        UUID segmentId = segmentId();
        if (broker != null && !broker.matches("[0-9]+|repair")) {
            throw ToolFailure.usage("--broker must be a broker's id, or 'repair'");
        }
        Map<Uuid, TopicInfo> topics = brokers.connection().map(this::topics).orElse(Map.of());
        try (RowWriter rows = output.rows(out(), COLUMNS)) {
            for (PartitionSummary partition : partitions(listing)) {
                TopicInfo topic = topics.get(KafkaMapping.uuid(partition.key().topicId()));
                List<RecordedChange> passed = new ArrayList<>();
                for (RecordedChange change : watched(listing.history(partition.key()), partition.key())) {
                    if (selected(change, segmentId)) {
                        passed.add(change);
                    }
                    if (passed.size() == TOGETHER) {
                        print(rows, partition, passed, listing, topic);
                        passed.clear();
                    }
                }
                print(rows, partition, passed, listing, topic);
            }
            progress().end();
            if (rows.rows() == 0) {
                err().println("no matching change is recorded; brokers keep changes for "
                        + "rlmm.config.history.retention.ms, and an import records none");
            }
            rows.complete();
        }
        return ExitCode.OK.code();
    }

    private Map<Uuid, TopicInfo> topics(KafkaConnection connection) {
        try (Brokers cluster = context.brokers().connect(connection)) {
            return cluster.topics();
        }
    }

    private boolean selected(RecordedChange recorded, @Nullable UUID segmentId) {
        StateChange change = recorded.change();
        return (segmentId == null
                        || (change instanceof OfSegment of && of.segmentId().equals(segmentId)))
                && (states.isEmpty() || states.contains(to(change)))
                && (broker == null || broker.equals(String.valueOf(broker(change.brokerId()))))
                && (since == null || !recorded.recordedAt().isBefore(since))
                && (until == null || recorded.recordedAt().isBefore(until));
    }

    private @Nullable UUID segmentId() {
        try {
            return segment == null ? null : TextualId.parse(segment);
        } catch (IllegalArgumentException e) {
            throw ToolFailure.usage("--segment: " + e.getMessage(), e);
        }
    }

    private static void print(
            RowWriter rows,
            PartitionSummary partition,
            List<RecordedChange> changes,
            CatalogueListing listing,
            @Nullable TopicInfo topic) {
        Map<UUID, SegmentRecord> segments = segments(listing, partition.key(), changes);
        for (RecordedChange recorded : changes) {
            StateChange change = recorded.change();
            UUID segmentId = change instanceof OfSegment ofSegment ? ofSegment.segmentId() : null;
            SegmentRecord segment = segmentId == null ? null : segments.get(segmentId);
            rows.row(
                    partition.key().clusterId(),
                    partition.topicName(),
                    TextualId.of(partition.key().topicId()),
                    partition.key().partition(),
                    change.version(),
                    recorded.recordedAt(),
                    change.eventTimestampMs() < 0 ? null : Instant.ofEpochMilli(change.eventTimestampMs()),
                    broker(change.brokerId()),
                    segmentId == null ? null : TextualId.of(segmentId),
                    segment == null ? null : segment.startOffset(),
                    segment == null ? null : segment.endOffset(),
                    from(change),
                    to(change),
                    change instanceof OfSegment ofSegment ? why(ofSegment, segment, topic) : null);
        }
    }

    /** Returns null for an ordinary upload, and if the reason is not known. */
    private static @Nullable String why(OfSegment change, @Nullable SegmentRecord segment, @Nullable TopicInfo topic) {
        if (Actor.isRepair(change.brokerId())) {
            return "repair";
        } else if (change.to() == SegmentState.COPY_SEGMENT_STARTED
                || change.to() == SegmentState.COPY_SEGMENT_FINISHED) {
            return null;
        } else if (change.reason() == DeletionReason.TOPIC_DELETION) {
            return topic == null ? "topic deletion" : "tiering turned off";
        } else if (change.from() == SegmentState.COPY_SEGMENT_STARTED
                || (segment != null && segment.finishedVersion() == 0)) {
            return change.reason() == null ? "failed upload" : "replaced upload";
        } else if (change.reason() == null) {
            return null;
        } else if (segment == null || topic == null) {
            return "retention or delete-records";
        } else if (topic.retentionMs() >= 0
                && change.eventTimestampMs() - segment.maxTimestampMs() >= topic.retentionMs()) {
            return "retention.ms";
        }
        return topic.retentionBytes() < 0
                ? "delete-records or an earlier retention"
                : "retention.bytes or delete-records";
    }

    private static @Nullable Object broker(int id) {
        if (Actor.isRepair(id)) {
            return "repair";
        }
        return id < 0 ? null : id;
    }

    private static Map<UUID, SegmentRecord> segments(
            CatalogueListing listing, PartitionKey key, List<RecordedChange> changes) {
        Set<UUID> ids = changes.stream()
                .map(RecordedChange::change)
                .filter(OfSegment.class::isInstance)
                .map(change -> ((OfSegment) change).segmentId())
                .collect(Collectors.toSet());
        Map<UUID, SegmentRecord> segments = new HashMap<>();
        if (!ids.isEmpty()) {
            listing.read(key, new Selection.ById(ids), record -> segments.put(record.segmentId(), record));
        }
        return segments;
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
