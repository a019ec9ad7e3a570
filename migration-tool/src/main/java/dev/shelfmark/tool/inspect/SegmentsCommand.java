package dev.shelfmark.tool.inspect;

import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.console.Column;
import dev.shelfmark.tool.cli.console.OutputOption;
import dev.shelfmark.tool.cli.console.RowWriter;
import dev.shelfmark.tool.cli.failure.ExitCode;
import java.time.Instant;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark segments}: lists segments with all their fields. */
@Command(
        name = "segments",
        description = {
            "Shows segments with every field, Kafka's own textual ids, the offsets of each leader epoch, and the keys of their objects"
                    + " in the remote storage.",
            "Needs an auditor's rights; contacts no broker."
        },
        footer = {
            "",
            "Example: which deletions of orders-7 have begun, but not ended?",
            "  shelfmark segments --config auditor.properties --topic orders --partition 7 \\",
            "      --state delete_segment_started",
            "Example: which objects hold nothing but records older than 90 days?",
            "  shelfmark segments --config auditor.properties --older-than 90d --output csv"
        })
public final class SegmentsCommand extends InspectCommand {

    private static final List<Column> COLUMNS = List.of(
            Column.group("cluster"),
            Column.group("topic"),
            Column.group("topicId").onlyWide(),
            Column.of("partition"),
            Column.of("segmentId"),
            Column.of("startOffset"),
            Column.of("endOffset"),
            Column.of("state"),
            Column.bytes("sizeInBytes").titled("SIZE"),
            Column.time("maxTimestamp").onlyWide(),
            Column.of("leaderEpochs").onlyWide(),
            Column.of("txnIndexEmpty").onlyWide(),
            Column.bytes("customMetadataSize").onlyWide(),
            Column.of("customMetadata").onlyWide(),
            Column.of("brokerId").onlyWide(),
            Column.time("changedAt"),
            Column.of("version").onlyWide(),
            Column.of("finishedVersion").onlyWide(),
            Column.of("objectKeys").onlyWide());

    private static final int TOPIC = 1;
    private static final int TOPIC_ID = 2;
    private static final int PARTITION = 3;
    private static final int START_OFFSET = 5;
    private static final Comparator<List<@Nullable Object>> BY_OFFSET =
            Comparator.<List<@Nullable Object>, String>comparing(row -> String.valueOf(row.get(TOPIC)))
                    .thenComparing(row -> String.valueOf(row.get(TOPIC_ID)))
                    .thenComparing(row -> number(row, PARTITION))
                    .thenComparing(row -> number(row, START_OFFSET));

    @Mixin
    private final SegmentOptions segments = new SegmentOptions();

    @Mixin
    private final SegmentCells cells = new SegmentCells();

    @Mixin
    private final OutputOption output = new OutputOption();

    @Option(
            names = "--show-custom-metadata",
            description =
                    "Show the RemoteStorageManager's own bytes, in base64, not only how many they are. They may name"
                            + " or hold encryption keys.")
    private boolean showCustomMetadata;

    public SegmentsCommand(ToolContext context) {
        super(context);
    }

    @Override
    protected int run(CatalogueListing listing) {
        CatalogueWalk walk = walk(listing);
        try (RowWriter rows = output.rows(out(), COLUMNS).sortedBy(BY_OFFSET)) {
            walk.partitions(
                    partition -> segments.read(
                            walk,
                            partition.key(),
                            segment -> print(rows, partition, segment),
                            unreadable("segment", partition.key())),
                    this::unreadable);
            progress().end();
            rows.complete();
        }
        return ExitCode.OK.code();
    }

    private void print(RowWriter rows, PartitionSummary partition, SegmentRecord segment) {
        CustomMetadata metadata = segment.customMetadata();
        rows.row(
                partition.key().clusterId(),
                partition.topicName(),
                TextualId.of(partition.key().topicId()),
                partition.key().partition(),
                TextualId.of(segment.segmentId()),
                segment.startOffset(),
                segment.endOffset(),
                segment.state(),
                segment.sizeInBytes(),
                SegmentCells.time(segment.maxTimestampMs()),
                SegmentCells.epochs(segment),
                segment.txnIndexEmpty(),
                metadata == null ? null : metadata.size(),
                metadata == null || !showCustomMetadata
                        ? null
                        : Base64.getEncoder().encodeToString(metadata.bytes()),
                segment.brokerId(),
                Instant.ofEpochMilli(segment.eventTimestampMs()),
                segment.version(),
                segment.finishedVersion(),
                cells.keys(partition, segment));
    }

    private static long number(List<@Nullable Object> row, int position) {
        return row.get(position) instanceof Number number ? number.longValue() : -1;
    }
}
