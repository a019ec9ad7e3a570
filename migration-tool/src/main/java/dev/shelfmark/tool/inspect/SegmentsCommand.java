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
import dev.shelfmark.tool.bucket.SegmentName;
import dev.shelfmark.tool.cli.console.Column;
import dev.shelfmark.tool.cli.console.Column.Form;
import dev.shelfmark.tool.cli.console.OutputOption;
import dev.shelfmark.tool.cli.console.Table;
import dev.shelfmark.tool.cli.failure.CommandException;
import dev.shelfmark.tool.inspect.OffsetLookup.Candidate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;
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

    @Override
    protected void run(CatalogueListing listing) {
        boolean lookup = offset != null || timestamp != null;
        if ((offset != null && offset < 0) || (epoch != null && epoch < 0)) {
            throw CommandException.usage("--offset and --epoch must be 0 or more");
        } else if (epoch != null && (offset == null || timestamp != null)) {
            throw CommandException.usage("--epoch needs --offset, and excludes --timestamp");
        } else if (lookup && segments.given()) {
            throw CommandException.usage("--offset and --timestamp exclude --state, --since, --until and --older-than");
        }
        boolean answered = false;
        try (Table<Row> rows = output.table(columns(), out())) {
            for (PartitionSummary partition : partitions(listing)) {
                PartitionKey key = partition.key();
                String topic = partition.topicName();
                if (lookup) {
                    for (Candidate found : lookUp(listing, partition)) {
                        rows.add(new Row(key, topic, found.segment(), found));
                        answered |= found.answer();
                    }
                } else {
                    segments.read(
                            kept -> watched(listing.segments(key, kept), key),
                            segment -> rows.add(new Row(key, topic, segment, null)));
                }
            }
            progress().end();
            rows.complete();
        }
        if (lookup && !answered) {
            throw CommandException.refused("no segment answers; 'shelfmark explain' tells what is tiered");
        }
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

    private record Row(
            PartitionKey key,
            String topic,
            SegmentRecord segment,
            @Nullable Candidate candidate) {
        @Nullable
        Object metadata(Function<CustomMetadata, Object> part) {
            return segment.customMetadata() == null ? null : part.apply(segment.customMetadata());
        }
    }

    private List<Column<Row>> columns() {
        Function<CustomMetadata, Object> base64 = bytes -> Base64.getEncoder().encodeToString(bytes.bytes());
        return List.of(
                Column.of("cluster", row -> row.key.clusterId(), Form.GROUP),
                Column.of("topic", Row::topic, Form.GROUP),
                Column.of("topicId", row -> TextualId.of(row.key.topicId()), Form.GROUP, Form.WIDE),
                Column.of("partition", row -> row.key.partition()),
                Column.of("segmentId", row -> TextualId.of(row.segment.segmentId())),
                Column.of("startOffset", row -> row.segment.startOffset()),
                Column.of("endOffset", row -> row.segment.endOffset()),
                Column.of("state", row -> row.segment.state()),
                Column.titled("sizeInBytes", "SIZE", row -> row.segment.sizeInBytes(), Form.BYTES),
                Column.of("maxTimestamp", row -> instant(row.segment.maxTimestampMs()), Form.TIME, Form.WIDE),
                Column.of("leaderEpochs", row -> epochs(row.segment), Form.WIDE),
                Column.of("txnIndexEmpty", row -> row.segment.txnIndexEmpty(), Form.WIDE),
                Column.of("customMetadataSize", row -> row.metadata(CustomMetadata::size), Form.BYTES, Form.WIDE),
                Column.of("customMetadata", row -> showCustomMetadata ? row.metadata(base64) : null, Form.WIDE),
                Column.of("brokerId", row -> row.segment.brokerId(), Form.WIDE),
                Column.of("changedAt", row -> Instant.ofEpochMilli(row.segment.eventTimestampMs()), Form.TIME),
                Column.of("version", row -> row.segment.version(), Form.WIDE),
                Column.of("finishedVersion", row -> row.segment.finishedVersion(), Form.WIDE),
                Column.of("answer", row -> row.candidate == null ? null : row.candidate.answer(), Form.WIDE),
                Column.of("why", row -> row.candidate == null ? null : row.candidate.why(), Form.NOTE),
                Column.of("objectKeys", row -> layout == null ? null : keys(layout, row), Form.NOTE));
    }

    private List<String> keys(SegmentLayout names, Row row) {
        SegmentName name = new SegmentName(row.key.topicId(), row.key.partition(), row.segment.segmentId());
        String common = prefix + names.segmentPrefix(row.topic, name, row.segment.startOffset());
        return names.required().stream().map(common::concat).toList();
    }

    /** A leader epoch: {@code 3:1000-1499} as text, an object in JSON. */
    record Epoch(int epoch, long startOffset, @Nullable Long endOffset) {
        @Override
        public String toString() {
            return epoch + ":" + startOffset + (endOffset == null ? " (empty)" : "-" + endOffset);
        }
    }

    private static List<Epoch> epochs(SegmentRecord segment) {
        LeaderEpochs epochs = segment.leaderEpochs();
        List<Epoch> ranges = new ArrayList<>();
        for (int i = 0; i < epochs.size(); i++) {
            long end = epochs.endOffset(i, segment.endOffset());
            ranges.add(new Epoch(epochs.epoch(i), epochs.startOffset(i), end < epochs.startOffset(i) ? null : end));
        }
        return ranges;
    }
}
