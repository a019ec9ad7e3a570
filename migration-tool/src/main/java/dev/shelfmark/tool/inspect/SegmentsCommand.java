package dev.shelfmark.tool.inspect;

import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.tool.bucket.SegmentLayout;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.console.Cell;
import dev.shelfmark.tool.cli.console.Column;
import dev.shelfmark.tool.cli.console.OutputOption;
import dev.shelfmark.tool.cli.console.RowWriter;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.inspect.OffsetLookup.Candidate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
            "With --offset or --timestamp it shows which segment a broker would read, and why not the others. The exit code"
                    + " is then 1 if none answers.",
            "Needs an auditor's rights; contacts no broker."
        },
        footer = {
            "",
            "Example: which object holds offset 84213 of orders-7?",
            "  shelfmark segments --config auditor.properties --topic orders --partition 7 \\",
            "      --offset 84213 --layout aiven",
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
            Column.of("answer").onlyWide(),
            Column.note("why"),
            Column.note("objectKeys"));

    @Option(names = "--offset", paramLabel = "OFFSET", description = "Look up this offset, as a broker does.")
    private @Nullable Long offset;

    @Option(names = "--epoch", paramLabel = "EPOCH", description = "The offset's leader epoch; the default is any.")
    private @Nullable Integer epoch;

    @Option(
            names = "--timestamp",
            paramLabel = "WHEN",
            description = "Look up the first record of this time or later, from --offset on.")
    private @Nullable Instant timestamp;

    @Option(
            names = "--layout",
            paramLabel = "NAME",
            description =
                    "Show the keys of the objects, as this storage plugin names them: aiven, or a layout from a jar in lib/.")
    void layout(String name) {
        layout = SegmentLayout.named(name);
    }

    @Option(names = "--prefix", paramLabel = "PREFIX", description = "The storage plugin's key.prefix.")
    private String prefix = "";

    private @Nullable SegmentLayout layout;

    @Mixin
    private final SegmentOptions segments = new SegmentOptions();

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
        boolean lookup = offset != null || timestamp != null;
        if ((offset != null && offset < 0) || (epoch != null && epoch < 0)) {
            throw ToolFailure.usage("--offset and --epoch must be 0 or more");
        } else if (epoch != null && (offset == null || timestamp != null)) {
            throw ToolFailure.usage("--epoch needs --offset, and excludes --timestamp");
        } else if (lookup && segments.given()) {
            throw ToolFailure.usage("--offset and --timestamp exclude --state, --since, --until and --older-than");
        }
        boolean answered = false;
        try (RowWriter rows = output.rows(out(), COLUMNS)) {
            for (PartitionSummary partition : partitions(listing)) {
                PartitionKey key = partition.key();
                if (lookup) {
                    for (Candidate candidate : lookUp(listing, partition)) {
                        print(rows, partition, candidate.segment(), candidate);
                        answered |= candidate.answer();
                    }
                } else {
                    segments.read(
                            kept -> watched(listing.segments(key, kept), key),
                            segment -> print(rows, partition, segment, null));
                }
            }
            progress().end();
            rows.complete();
        }
        if (lookup && !answered) {
            throw ToolFailure.refused("no segment answers; 'shelfmark explain' tells what is tiered");
        }
        return ExitCode.OK.code();
    }

    /** As for a broker, a deleted partition has no answer, and an unreadable row is an error. */
    private List<Candidate> lookUp(CatalogueListing listing, PartitionSummary partition) {
        if (partition.deletion() == PartitionDeletion.DELETE_PARTITION_FINISHED) {
            return List.of();
        }
        long from = offset == null ? 0 : offset;
        return timestamp == null
                ? OffsetLookup.ofOffset(listing, partition.key(), from, epoch)
                : OffsetLookup.ofTimestamp(listing.segments(partition.key(), Kept.LIVE), timestamp, from);
    }

    private void print(
            RowWriter rows, PartitionSummary partition, SegmentRecord segment, @Nullable Candidate candidate) {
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
                segment.maxTimestampMs() < 0 ? null : Instant.ofEpochMilli(segment.maxTimestampMs()),
                epochs(segment),
                segment.txnIndexEmpty(),
                metadata == null ? null : metadata.size(),
                metadata == null || !showCustomMetadata
                        ? null
                        : Base64.getEncoder().encodeToString(metadata.bytes()),
                segment.brokerId(),
                Instant.ofEpochMilli(segment.eventTimestampMs()),
                segment.version(),
                segment.finishedVersion(),
                candidate == null ? null : candidate.answer(),
                candidate == null ? null : candidate.why(),
                keys(partition, segment));
    }

    /** The keys of a segment's objects; null if no layout is named. */
    private @Nullable Cell keys(PartitionSummary partition, SegmentRecord segment) {
        PartitionKey key = partition.key();
        return layout == null
                ? null
                : Cell.list(layout.keys(
                        prefix,
                        partition.topicName(),
                        key.topicId(),
                        key.partition(),
                        segment.startOffset(),
                        segment.segmentId()));
    }

    /** The leader epochs: {@code 3:1000-1499 4:1500-1999} as text, an array of objects in JSON. */
    private static Cell epochs(SegmentRecord segment) {
        LeaderEpochs epochs = segment.leaderEpochs();
        List<Cell> ranges = new ArrayList<>();
        for (int i = 0; i < epochs.size(); i++) {
            long start = epochs.startOffset(i);
            long end = epochs.endOffset(i, segment.endOffset());
            Map<String, @Nullable Object> range = new LinkedHashMap<>();
            range.put("epoch", epochs.epoch(i));
            range.put("startOffset", start);
            range.put("endOffset", end < start ? null : end);
            ranges.add(new Cell(range, epochs.epoch(i) + ":" + start + (end < start ? " (empty)" : "-" + end)));
        }
        return Cell.cells(ranges);
    }
}
