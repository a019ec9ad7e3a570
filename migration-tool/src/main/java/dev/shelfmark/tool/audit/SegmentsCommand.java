package dev.shelfmark.tool.audit;

import com.google.common.collect.Iterables;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.audit.OffsetLookup.Candidate;
import dev.shelfmark.tool.storage.bucket.SegmentLayout;
import dev.shelfmark.tool.storage.bucket.SegmentName;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cluster.DeletionMarks;
import dev.shelfmark.tool.support.console.Column;
import dev.shelfmark.tool.support.console.Column.Form;
import dev.shelfmark.tool.support.console.OutputOption;
import dev.shelfmark.tool.support.console.Table;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark segments}: lists segments with all their fields. */
@Command(
        name = "segments",
        description = {
            "Lists segments with their ids, offsets and leader epochs. With --layout it also shows the keys of"
                    + " their objects.",
            "With --offset or --timestamp, it shows which segment a broker would read and why the"
                    + " other candidates do not qualify. In that case, the exit code is 1 if no segment matches.",
            "If no store is configured, the command reads __remote_log_metadata from the brokers, so"
                    + " it also works on a cluster without Shelfmark.",
            "With a store, it needs the auditor's privileges and does not contact the brokers."
        },
        footer = {
            "",
            "Example: which object holds offset 84213 of orders-7?",
            "  shelfmark segments --topic orders --partition 7 --offset 84213 --layout aiven",
            "",
            "Example: which segments hold only records older than 90 days?",
            "  shelfmark segments --older-than 90d --output csv"
        })
public final class SegmentsCommand extends InspectCommand {

    private static final List<Column<Row>> COLUMNS = List.of(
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
            Column.of("customMetadataSize", Row::customMetadataSize, Form.BYTES, Form.WIDE),
            Column.of("customMetadata", Row::customMetadata, Form.WIDE),
            Column.of("brokerId", row -> row.segment.brokerId(), Form.WIDE),
            Column.of("changedAt", row -> Instant.ofEpochMilli(row.segment.eventTimestampMs()), Form.TIME),
            Column.of("version", row -> row.segment.version(), Form.WIDE),
            Column.of("finishedVersion", row -> row.segment.finishedVersion(), Form.WIDE),
            Column.of("answer", row -> row.candidate == null ? null : row.candidate.answer(), Form.WIDE),
            Column.of("why", row -> row.candidate == null ? null : row.candidate.why(), Form.NOTE),
            Column.of("objectKeys", Row::objectKeys, Form.NOTE));

    @Option(names = "--offset", paramLabel = "OFFSET", description = "Look up this offset in the same way as a broker.")
    private @Nullable Long offset;

    @Option(
            names = "--epoch",
            paramLabel = "EPOCH",
            description = "The leader epoch of the offset. By default, every epoch is searched.")
    private @Nullable Integer epoch;

    @Option(
            names = "--timestamp",
            paramLabel = "TIME",
            description = "Look up the first record at or after this time, starting from --offset.")
    private @Nullable Instant timestamp;

    @Option(
            names = "--layout",
            paramLabel = "NAME",
            description = "Show the object keys that this storage plugin uses: aiven, or a layout provided by"
                    + " a jar in lib/.")
    void setLayout(String name) {
        layout = SegmentLayout.named(name);
    }

    @Option(names = "--prefix", paramLabel = "PREFIX", description = "The storage plugin's key.prefix.")
    private String prefix = "";

    private @Nullable SegmentLayout layout;

    @Mixin
    private final SegmentOptions segments = new SegmentOptions();

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Mixin
    private final OutputOption output = new OutputOption();

    @Option(
            names = "--show-custom-metadata",
            description = "Show the storage plugin's custom metadata in base64, instead of only its size. The"
                    + " metadata may contain encryption keys or their names.")
    private boolean showCustomMetadata;

    @Override
    protected void chooseSource() {
        useMetadataTopicIfNoStore(brokers);
    }

    @Override
    protected void run(CatalogueReader reader) {
        validate();
        try (Table<Row> rows = output.table(COLUMNS, out())) {
            if (isLookup()) {
                printLookup(reader, rows);
            } else {
                printSegments(reader, rows);
            }
        }
    }

    private boolean isLookup() {
        return offset != null || timestamp != null;
    }

    private void validate() {
        if ((offset != null && offset < 0) || (epoch != null && epoch < 0)) {
            throw CommandException.usage("--offset and --epoch must be 0 or more");
        } else if (epoch != null && (offset == null || timestamp != null)) {
            throw CommandException.usage("--epoch needs --offset, and cannot be combined with --timestamp");
        } else if (isLookup() && segments.given()) {
            throw CommandException.usage(
                    "--offset and --timestamp cannot be combined with --state, --since, --until or --older-than");
        }
    }

    private void printSegments(CatalogueReader reader, Table<Row> rows) {
        Set<SegmentState> states =
                segments.statesOr(EnumSet.complementOf(EnumSet.of(SegmentState.DELETE_SEGMENT_FINISHED)));
        reader.readSegments(
                reader.partitions(filter()),
                states,
                (partition, found) ->
                        segments.selectByTime(found).forEach(segment -> rows.add(row(partition, segment, null))));
        progress().end();
        rows.complete();
    }

    private void printLookup(CatalogueReader reader, Table<Row> rows) {
        boolean answered = false;
        for (ListedPartition partition : reader.partitions(filter())) {
            for (Candidate found : lookUp(reader.listing(), partition)) {
                rows.add(row(partition, found.segment(), found));
                answered |= found.answer();
            }
        }
        progress().end();
        rows.complete();
        if (!answered && reader.unreadableRows() == 0) {
            throw CommandException.refused("no segment matches. Run 'shelfmark explain' to see what is tiered");
        }
    }

    /** As for a broker, a deleted partition has no answer, and an unreadable row is an error. */
    private List<Candidate> lookUp(CatalogueListing listing, ListedPartition partition) {
        if (partition.deletion() == PartitionDeletion.DELETE_PARTITION_FINISHED) {
            return List.of();
        }
        long from = offset == null ? 0 : offset;
        return timestamp == null
                ? OffsetLookup.ofOffset(listing, partition.key(), from, epoch)
                : OffsetLookup.ofTimestamp(
                        Iterables.transform(
                                listing.segments(partition.key(), Kept.LIVE),
                                segment -> DeletionMarks.applyTo(segment, partition)),
                        timestamp,
                        from);
    }

    private record Row(
            PartitionKey key,
            String topic,
            SegmentRecord segment,
            @Nullable Candidate candidate,
            @Nullable String customMetadata,
            @Nullable List<String> objectKeys) {

        @Nullable
        Integer customMetadataSize() {
            return segment.customMetadata() == null
                    ? null
                    : segment.customMetadata().size();
        }
    }

    private Row row(ListedPartition partition, SegmentRecord segment, @Nullable Candidate candidate) {
        return new Row(
                partition.key(),
                partition.topicName(),
                segment,
                candidate,
                customMetadata(segment),
                objectKeys(partition, segment));
    }

    private @Nullable String customMetadata(SegmentRecord segment) {
        if (!showCustomMetadata || segment.customMetadata() == null) {
            return null;
        }
        return Base64.getEncoder().encodeToString(segment.customMetadata().bytes());
    }

    private @Nullable List<String> objectKeys(ListedPartition partition, SegmentRecord segment) {
        if (layout == null) {
            return null;
        }
        SegmentName name =
                new SegmentName(partition.key().topicId(), partition.key().partition(), segment.segmentId());
        String common = prefix + layout.segmentPrefix(partition.topicName(), name, segment.startOffset());
        return layout.required().stream().map(common::concat).toList();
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
