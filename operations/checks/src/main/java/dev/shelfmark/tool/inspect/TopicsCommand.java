package dev.shelfmark.tool.inspect;

import dev.shelfmark.audit.Filter;
import dev.shelfmark.audit.Partition;
import dev.shelfmark.audit.PartitionTotals;
import dev.shelfmark.audit.Topic;
import dev.shelfmark.audit.Totals;
import dev.shelfmark.tool.inspect.age.OldRecordOptions;
import dev.shelfmark.tool.inspect.age.OldRecordSearch;
import dev.shelfmark.tool.storage.bucket.Bucket;
import dev.shelfmark.tool.storage.bucket.BucketOptions;
import dev.shelfmark.tool.support.console.Column;
import dev.shelfmark.tool.support.console.Column.Form;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.OutputOption;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.kafka.TopicStatus;
import dev.shelfmark.tool.support.listing.CatalogueReader;
import dev.shelfmark.tool.support.listing.InspectCommand;
import dev.shelfmark.tool.support.listing.TopicPresence;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark topics}: lists the topics, or their partitions, with segments, sizes and costs. */
@Command(
        name = "topics",
        description = {
            "Lists the tiered topics with their number of finished segments, size"
                    + " and growth. If a topic was deleted and recreated, each topic id has a row of its own.",
            "SIZE is the size of Kafka's log segments. STORED, which needs --stored-size, is the"
                    + " size of their objects including indexes and compression. The filters apply to all figures.",
            "A segment ends at the timestamp of its newest record, shown as a day in UTC. It can hold much older records, so use --any-older-than to find out whether old records are gone.",
            "If no store is configured, the command reads __remote_log_metadata from the brokers, so"
                    + " it also works on a cluster without Shelfmark.",
            "With a store, it needs the auditor's privileges. If it can reach the brokers, it also"
                    + " distinguishes deleted topics from empty ones."
        },
        footer = {
            "",
            "Example: what do the payment topics cost?",
            "  shelfmark topics --topic 'payments*' --stored-size metadata --price 0.023",
            "",
            "Example: is any record of orders older than 90 days?",
            "  shelfmark topics --topic orders --any-older-than 90d --read-data"
        })
public final class TopicsCommand extends InspectCommand {

    private static final double GIB = 1024.0 * 1024 * 1024;

    private static final List<Column<Row>> COLUMNS = List.of(
            Column.of("cluster", row -> row.first().cluster()),
            Column.of("topic", row -> row.first().topic()),
            Column.of("topicId", row -> row.first().topicId(), Form.WIDE),
            Column.of("partitions", row -> row.partitions.size(), Form.COUNT, Form.WIDE),
            Column.of(
                    "partition",
                    row -> row.ifByPartition(OptionalLong.of(row.first().number()))),
            Column.of("segments", row -> row.totals.segments(), Form.COUNT),
            Column.titled("bytes", "SIZE", row -> row.totals.bytes(), Form.BYTES),
            Column.titled("storedBytes", "STORED", Row::storedBytes, Form.BYTES),
            Column.titled("costPerMonth", "COST/MONTH", Row::cost),
            Column.of("startOffset", row -> row.ifByPartition(row.totals.startOffset()), Form.WIDE),
            Column.of("endOffset", row -> row.ifByPartition(row.totals.endOffset()), Form.WIDE),
            Column.titled(
                    "oldest", "OLDEST SEGMENT ENDS", row -> row.totals.oldest().orElse(null), Form.DATE),
            Column.titled(
                    "newest", "NEWEST SEGMENT ENDS", row -> row.totals.newest().orElse(null), Form.DATE, Form.WIDE),
            Column.titled("newBytes", "NEW IN 24H", row -> row.totals.newBytes(), Form.BYTES),
            Column.of("status", Row::status));

    private enum SizeSource {
        BUCKET,
        METADATA
    }

    @Option(names = "--by-partition", description = "Show a row for each partition.")
    private boolean byPartition;

    @Option(
            names = "--stored-size",
            paramLabel = "SOURCE",
            description = "Show the STORED column. With 'bucket', which --bucket implies, the sizes come from a"
                    + " listing of the bucket. With 'metadata', they come from REMOTE_SIZE in the custom"
                    + " metadata of Aiven's plugin.")
    private @Nullable SizeSource storedSize;

    @Option(
            names = "--price",
            paramLabel = "PRICE",
            description = "Show the monthly cost at PRICE per GiB, based on STORED if that column is shown, and"
                    + " otherwise on SIZE.")
    private @Nullable Double price;

    @Mixin
    private final SegmentOptions segments = new SegmentOptions();

    @Mixin
    private final OldRecordOptions oldRecords = new OldRecordOptions();

    @Mixin
    private final BucketOptions bucket = new BucketOptions();

    @Mixin
    private final OutputOption output = new OutputOption();

    /** The size of the objects of each partition's counted segments, as far as it is known. */
    private final Map<Partition, Long> storedBytes = new HashMap<>();

    private final Set<Partition> withUnknownStoredSize = new HashSet<>();

    @Override
    protected void run(CatalogueReader reader) {
        if (oldRecords.isAsked()) {
            searchOldRecords(reader);
            return;
        }
        if (price != null && !(price >= 0 && Double.isFinite(price))) {
            throw CommandException.usage("--price must be 0 or more");
        }
        if (storedSize != SizeSource.BUCKET) {
            // Listing a bucket takes long, so a bucket in the configuration file is not listed by default.
            bucket.ignoreFile();
        }
        if (bucket.given() && storedSize == SizeSource.METADATA) {
            throw CommandException.usage("--bucket cannot be combined with --stored-size metadata");
        }
        output.require(COLUMNS);
        Filter selected = segments.filter(target(), reader, filter());
        if (bucket.given() || storedSize == SizeSource.BUCKET) {
            printWithBucket(reader, selected);
        } else if (storedSize == SizeSource.METADATA) {
            printWithCustomMetadata(reader, selected);
        } else {
            print(rows(reader, catalogue(reader).topics(selected)));
        }
    }

    private void searchOldRecords(CatalogueReader reader) {
        if (segments.given() || storedSize != null || price != null) {
            throw CommandException.usage(
                    "--any-older-than examines every segment, so it cannot be combined with --state, --since, --until, --older-than, --stored-size or --price");
        }
        if (isAboutAnotherCluster()) {
            bucket.ignoreFile();
        }
        OldRecordSearch search = new OldRecordSearch(oldRecords, reader, brokers(), context(), progress());
        if (mayLackRows()) {
            search.distrustRows();
        }
        exitWith(search.run(filter(), bucket, output, out()).code());
    }

    /** The total goes to the error stream, so that every row of an export is a topic or a partition. */
    private void print(List<Row> rows) {
        output.print(COLUMNS, rows, out());
        if (price != null) {
            List<Double> costs =
                    rows.stream().map(Row::exactCost).filter(Objects::nonNull).toList();
            String total = inCents(
                            costs.stream().mapToDouble(Double::doubleValue).sum())
                    .toPlainString();
            err().println("total cost per month: " + (costs.size() == rows.size() ? total : "at least " + total));
        }
    }

    private static BigDecimal inCents(double cost) {
        return BigDecimal.valueOf(cost).setScale(2, RoundingMode.HALF_UP);
    }

    private void printWithCustomMetadata(CatalogueReader reader, Filter selected) {
        List<Row> rows = rows(reader, withStoredSizes(reader, selected, StoredSizes.FROM_CUSTOM_METADATA));
        print(rows);
        long unknown = rows.stream().filter(row -> row.storedBytes() == null).count();
        if (unknown > 0) {
            err().note("STORED is unknown in " + Formats.count(unknown, "row")
                    + ", because some segments have no REMOTE_SIZE. Use --stored-size bucket to get their size");
        }
    }

    private void printWithBucket(CatalogueReader reader, Filter selected) {
        // A misspelt topic must be noticed before the bucket is listed, which takes long.
        reader.explainEmptyResult(filter());
        try (Bucket opened = bucket.open();
                BucketSizes sizes =
                        new BucketSizes(bucket.workDirectory(), context().now())) {
            opened.list(segment -> {
                context().requireRunning();
                progress().showStatus(() -> "listing " + opened + ": " + segment.name());
                sizes.add(segment);
            });
            if (sizes.isEmpty()) {
                throw CommandException.usage(opened
                        + " does not contain any segments; check --bucket, --prefix and --layout. A sample shows that "
                        + opened.hint());
            }
            List<Topic> topics = withStoredSizes(reader, selected, sizes);
            List<Row> rows = rows(reader, topics);
            // A deleted topic has no finished segments, but all that it has left behind is still billed.
            rows.stream()
                    .filter(row -> !segments.given() && row.presence.equals(Optional.of(TopicStatus.Presence.GONE)))
                    .flatMap(row -> row.partitions.stream())
                    .forEach(each -> storedBytes.put(each.partition(), sizes.totalOf(each.partition())));
            print(rows);
            if (!withUnknownStoredSize.isEmpty()) {
                err().warning("STORED is unknown for " + Formats.count(withUnknownStoredSize.size(), "partition")
                        + " without any object in " + opened
                        + ". Give --bucket and --prefix of the partitions' cluster, or run 'shelfmark check'");
                exitWith(ExitCode.REFUSED.code());
            }
            long uncounted = partitionsOf(topics).stream()
                    .mapToLong(partition -> sizes.totalOf(partition) - storedBytes.getOrDefault(partition, 0L))
                    .sum();
            if (uncounted > 0 && !segments.given()) {
                err().note("these partitions have another " + Formats.bytes(uncounted)
                        + " in objects that do not belong to a finished segment. Run 'shelfmark check' with"
                        + " --bucket to identify them");
            }
        }
    }

    private List<Topic> withStoredSizes(CatalogueReader reader, Filter selected, StoredSizes sizes) {
        return catalogue(reader)
                .topics(
                        selected,
                        segment -> sizes.of(segment)
                                .ifPresentOrElse(
                                        bytes -> storedBytes.merge(segment.partition(), bytes, Long::sum),
                                        () -> withUnknownStoredSize.add(segment.partition())));
    }

    /** Returns the rows, the biggest first. */
    private List<Row> rows(CatalogueReader reader, List<Topic> topics) {
        if (topics.isEmpty()) {
            reader.explainEmptyResult(filter());
        }
        progress().end();
        TopicPresence presence = TopicPresence.ask(brokers(), partitionsOf(topics));
        if (!segments.given()) {
            noteExpired(reader, topics, presence);
        }
        return topics.stream()
                .flatMap(topic -> byPartition
                        ? topic.partitions().stream().map(each -> new Row(List.of(each), each.totals(), presence))
                        : Stream.of(new Row(topic.partitions(), topic.totals(), presence)))
                .sorted(Comparator.comparingLong((Row row) -> -row.totals.bytes()))
                .toList();
    }

    /** Such segments still cost money, so they stay in the figures, but nobody should take them for readable. */
    private void noteExpired(CatalogueReader reader, List<Topic> topics, TopicPresence presence) {
        presence.whyStartsAreUnknown()
                .forEach(why -> err().warning("cannot tell whether the figures include expired segments of " + why));
        long count = 0;
        long bytes = 0;
        for (PartitionTotals each :
                topics.stream().flatMap(topic -> topic.partitions().stream()).toList()) {
            long logStart = presence.logStart(each.partition());
            if (each.totals().startOffset().orElse(Long.MAX_VALUE) < logStart) {
                count += each.totals().segments();
                bytes += each.totals().bytes();
                for (Topic readable :
                        catalogue(reader).topics(Filter.of(each.partition()).fromOffset(logStart))) {
                    count -= readable.totals().segments();
                    bytes -= readable.totals().bytes();
                }
            }
        }
        if (count > 0) {
            err().note("the figures include " + Formats.bytes(bytes) + " in " + Formats.count(count, "segment")
                    + " below the log start offset, which no consumer can read. If they remain, run 'shelfmark check'");
        }
    }

    private static List<Partition> partitionsOf(List<Topic> topics) {
        return topics.stream()
                .flatMap(topic -> topic.partitions().stream())
                .map(PartitionTotals::partition)
                .toList();
    }

    private boolean asksForStoredSize() {
        return storedSize != null || bucket.given();
    }

    /** The totals of a topic, or of a partition. */
    private final class Row {

        private final List<PartitionTotals> partitions;
        private final Totals totals;
        private final Optional<TopicStatus.Presence> presence;

        Row(List<PartitionTotals> partitions, Totals totals, TopicPresence presence) {
            this.partitions = partitions;
            this.totals = totals;
            this.presence = presence.of(partitions.get(0).partition());
        }

        Partition first() {
            return partitions.get(0).partition();
        }

        @Nullable
        Long ifByPartition(OptionalLong value) {
            return byPartition && value.isPresent() ? value.getAsLong() : null;
        }

        @Nullable
        Long storedBytes() {
            List<Partition> all =
                    partitions.stream().map(PartitionTotals::partition).toList();
            if (!asksForStoredSize() || all.stream().anyMatch(withUnknownStoredSize::contains)) {
                return null;
            }
            return all.stream()
                    .mapToLong(each -> storedBytes.getOrDefault(each, 0L))
                    .sum();
        }

        @Nullable
        Number cost() {
            Double exact = exactCost();
            return exact != null && output.isTable() ? inCents(exact) : exact;
        }

        @Nullable
        Double exactCost() {
            Long billedBytes = asksForStoredSize() ? storedBytes() : Long.valueOf(totals.bytes());
            if (price == null || billedBytes == null) {
                return null;
            }
            return billedBytes / GIB * price;
        }

        @Nullable
        String status() {
            if (presence.isEmpty()) {
                return partitions.stream().allMatch(each -> each.liveSegments() == 0) ? "empty or deleted" : null;
            }
            return switch (presence.get()) {
                case GONE -> "deleted";
                case HIDDEN -> "hidden from this login";
                case PRESENT -> null;
            };
        }
    }
}
