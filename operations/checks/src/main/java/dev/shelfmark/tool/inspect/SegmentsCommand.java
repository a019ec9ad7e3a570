package dev.shelfmark.tool.inspect;

import dev.shelfmark.audit.Lookup;
import dev.shelfmark.audit.Lookup.Candidate;
import dev.shelfmark.audit.Partition;
import dev.shelfmark.audit.Segment;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.storage.bucket.BucketOptions;
import dev.shelfmark.tool.storage.bucket.SegmentLayout;
import dev.shelfmark.tool.storage.bucket.SegmentName;
import dev.shelfmark.tool.support.console.Column;
import dev.shelfmark.tool.support.console.Column.Form;
import dev.shelfmark.tool.support.console.OutputOption;
import dev.shelfmark.tool.support.console.Table;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.listing.CatalogueReader;
import dev.shelfmark.tool.support.listing.InspectCommand;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.utils.Utils;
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
                    + " other candidates do not qualify. If brokers are configured, the leader's log decides."
                    + " The exit code is 1 if no tiered segment qualifies.",
            "While __remote_log_metadata is the source of truth, the command reads that topic from the brokers, so"
                    + " it also works on a cluster without Shelfmark. A store needs the auditor's privileges."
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
            Column.of("cluster", row -> row.segment.partition().cluster(), Form.GROUP),
            Column.of("topic", row -> row.segment.partition().topic(), Form.GROUP),
            Column.of("topicId", row -> row.segment.partition().topicId(), Form.GROUP, Form.WIDE),
            Column.of("partition", row -> row.segment.partition().number()),
            Column.of("segmentId", row -> row.segment.id()),
            Column.of("startOffset", row -> row.segment.startOffset()),
            Column.of("endOffset", row -> row.segment.endOffset()),
            Column.of("state", row -> row.segment.state()),
            Column.titled("sizeInBytes", "SIZE", row -> row.segment.sizeInBytes(), Form.BYTES),
            Column.of("maxTimestamp", row -> row.segment.maxTimestamp().orElse(null), Form.TIME, Form.WIDE),
            Column.of("leaderEpochs", row -> epochs(row.segment), Form.WIDE),
            Column.of("txnIndexEmpty", row -> row.segment.txnIndexEmpty(), Form.WIDE),
            Column.of("customMetadataSize", Row::customMetadataSize, Form.BYTES, Form.WIDE),
            Column.of("customMetadata", Row::customMetadata, Form.WIDE, Form.GENERATED),
            Column.of("brokerId", row -> row.segment.brokerId(), Form.WIDE),
            Column.of("changedAt", row -> row.segment.changedAt(), Form.TIME),
            Column.titled(
                    "versionText", "VERSION", row -> versionText(row.segment.version()), Form.ZERO_PADDED, Form.WIDE),
            Column.titled(
                    "finishedVersionText",
                    "FINISHED VERSION",
                    row -> versionText(row.segment.finishedVersion()),
                    Form.ZERO_PADDED,
                    Form.WIDE),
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
    private @Nullable String layoutName;

    @Option(
            names = "--prefix",
            paramLabel = "PREFIX",
            description =
                    "The storage plugin's key.prefix. The default is the prefix of the bucket in the configuration file.")
    private @Nullable String prefix;

    private @Nullable SegmentLayout layout;

    @Mixin
    private final SegmentOptions segments = new SegmentOptions();

    @Mixin
    private final OutputOption output = new OutputOption();

    @Option(
            names = "--show-custom-metadata",
            description = "Show the storage plugin's custom metadata in base64, instead of only its size. The"
                    + " metadata may contain encryption keys or their names.")
    private boolean showCustomMetadata;

    @Override
    protected void run(CatalogueReader reader) {
        validate();
        layout = layoutName == null ? null : SegmentLayout.named(layoutName);
        if (layout != null && prefix == null) {
            prefix = BucketOptions.inFile(spec()).map(BucketOptions::readPrefix).orElse(null);
            if (prefix == null) {
                err().note("the keys lack the storage plugin's key.prefix. If it has one, add --prefix");
            }
        }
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
        catalogue(reader)
                .segments(segments.filter(target(), reader, filter()))
                .forEach(segment -> rows.add(row(segment, null)));
        complete(reader, rows, false);
    }

    private void printLookup(CatalogueReader reader, Table<Row> rows) {
        List<Partition> partitions = catalogue(reader).partitions(reader.filter(filter()));
        SegmentLookup.Question question = new SegmentLookup.Question(offset == null ? 0 : offset, epoch, timestamp);
        SegmentLookup lookup = new SegmentLookup(question, reader.listing(), filter(), partitions, brokers());
        boolean answered = false;
        for (Partition partition : partitions) {
            context().requireRunning();
            Lookup found = lookup.in(partition);
            found.candidates().forEach(candidate -> rows.add(row(candidate.segment(), candidate)));
            answered |= found.segment().isPresent();
        }
        complete(reader, rows, lookup.hasLogs());
        if (!answered && reader.unreadableRows() == 0) {
            throw lookup.noAnswer();
        }
    }

    private void complete(CatalogueReader reader, Table<Row> rows, boolean isOnBrokers) {
        if (rows.rows() == 0 && !isOnBrokers) {
            reader.explainEmptyResult(filter());
        }
        progress().end();
        rows.complete();
    }

    private record Row(
            Segment segment,
            @Nullable Candidate candidate,
            @Nullable String customMetadata,
            @Nullable List<String> objectKeys) {

        @Nullable
        Integer customMetadataSize() {
            return segment.customMetadata().map(ByteBuffer::remaining).orElse(null);
        }
    }

    private Row row(Segment segment, @Nullable Candidate candidate) {
        return new Row(segment, candidate, customMetadata(segment), objectKeys(segment));
    }

    private @Nullable String customMetadata(Segment segment) {
        return segment.customMetadata()
                .filter(unused -> showCustomMetadata)
                .map(bytes -> Base64.getEncoder().encodeToString(Utils.toArray(bytes)))
                .orElse(null);
    }

    private @Nullable List<String> objectKeys(Segment segment) {
        if (layout == null) {
            return null;
        } else if (segment.standsForGap()) {
            return List.of();
        }
        Partition partition = segment.partition();
        SegmentName name = new SegmentName(
                TextualId.parse(partition.topicId()), partition.number(), TextualId.parse(segment.id()));
        String common = Objects.requireNonNullElse(prefix, "")
                + layout.segmentPrefix(partition.topic(), name, segment.startOffset());
        return layout.required().stream().map(common::concat).toList();
    }

    /** A leader epoch: {@code 3:1000-1499} as text, an object in JSON. */
    record Epoch(int epoch, long startOffset, @Nullable Long endOffset) {
        @Override
        public String toString() {
            return epoch + ":" + startOffset + "-" + (endOffset == null ? startOffset - 1 : endOffset);
        }
    }

    private static List<Epoch> epochs(Segment segment) {
        List<Epoch> epochs = new ArrayList<>();
        for (Segment.LeaderEpoch each : segment.leaderEpochs()) {
            epochs.add(new Epoch(each.epoch(), each.startOffset(), each.isEmpty() ? null : each.endOffset()));
        }
        return epochs;
    }
}
