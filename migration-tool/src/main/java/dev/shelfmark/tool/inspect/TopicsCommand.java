package dev.shelfmark.tool.inspect;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.tool.bucket.AivenCustomMetadata;
import dev.shelfmark.tool.bucket.Bucket;
import dev.shelfmark.tool.bucket.BucketOptions;
import dev.shelfmark.tool.cli.BrokerOptions;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.console.Column;
import dev.shelfmark.tool.cli.console.OutputOption;
import dev.shelfmark.tool.cli.console.Table;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.KafkaConnection;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark topics}: lists the topics, or their partitions, with segments, sizes and costs. */
@Command(
        name = "topics",
        description = {
            "Shows for each topic how many segments and bytes it has in the remote storage, of which time, and how much"
                    + " it grew in 24 hours. A name that was used again shows once for each topic id.",
            "SIZE is that of Kafka's log segments. STORED is that of the objects, with indexes and compression; it"
                    + " needs --bucket or --aiven-remote-size.",
            "Needs an auditor's rights. With --bootstrap-server it tells deleted topics from empty ones."
        },
        footer = {
            "",
            "Example: what do the payment topics cost?",
            "  shelfmark topics --config auditor.properties --topic 'payments*' \\",
            "      --aiven-remote-size --price 0.023"
        })
public final class TopicsCommand extends InspectCommand {

    private static final double GIB = 1024.0 * 1024 * 1024;
    private static final List<Column> COLUMNS = List.of(
            Column.of("cluster"),
            Column.of("topic"),
            Column.of("topicId").onlyWide(),
            Column.count("partitions").onlyWide(),
            Column.of("partition"),
            Column.count("segments"),
            Column.bytes("bytes").titled("SIZE"),
            Column.bytes("storedBytes").titled("STORED"),
            Column.of("costPerMonth").titled("COST"),
            Column.of("startOffset").onlyWide(),
            Column.of("endOffset").onlyWide(),
            Column.date("oldest"),
            Column.date("newest").onlyWide(),
            Column.bytes("grownBytes").titled("GROWN IN 24H"),
            Column.of("status"));

    @Option(names = "--by-partition", description = "Show a row for each partition.")
    private boolean byPartition;

    @Option(
            names = "--aiven-remote-size",
            description = "Take the stored size from the custom metadata of Aiven's RemoteStorageManager, whose"
                    + " custom.metadata.fields.include names REMOTE_SIZE.")
    private boolean aivenRemoteSize;

    @Option(
            names = "--price",
            paramLabel = "PRICE",
            description = "Show the cost a month at PRICE for a GiB: of STORED if it is asked for, else of SIZE.")
    private @Nullable Double price;

    @Mixin
    private final SegmentOptions segments = new SegmentOptions();

    @Mixin
    private final BucketOptions bucket = new BucketOptions();

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Mixin
    private final OutputOption output = new OutputOption();

    public TopicsCommand(ToolContext context) {
        super(context);
    }

    private record Group(UUID topicId, @Nullable Integer partition) {}

    private static final class Row {
        final PartitionSummary first;
        final SegmentTotals totals;
        long partitions;
        long remoteSize;
        boolean lacksRemoteSize;

        @Nullable
        String status = "empty or deleted";

        Row(PartitionSummary first, Instant now) {
            this.first = first;
            this.totals = new SegmentTotals(now);
        }

        void add(SegmentRecord segment, boolean withRemoteSize) {
            totals.add(segment);
            // An upload gets its custom metadata only when it finishes.
            if (withRemoteSize && segment.state() == SegmentState.COPY_SEGMENT_FINISHED) {
                CustomMetadata metadata = segment.customMetadata();
                OptionalLong size = metadata == null ? OptionalLong.empty() : AivenCustomMetadata.remoteSize(metadata);
                remoteSize += size.orElse(0);
                lacksRemoteSize |= size.isEmpty();
            }
        }
    }

    @Override
    protected int run(CatalogueListing listing) {
        if (price != null && !(price >= 0 && Double.isFinite(price))) {
            throw ToolFailure.usage("--price must be 0 or more");
        } else if (bucket.given() && aivenRemoteSize) {
            throw ToolFailure.usage("--bucket and --aiven-remote-size exclude each other");
        }
        List<Row> rows = read(listing);
        Map<Group, Long> objects = bucket.given() ? objectSizes() : Map.of();
        progress().end();
        brokers.connection().ifPresent(connection -> markDeleted(rows, connection));
        Table table = new Table(COLUMNS);
        rows.forEach(row -> add(table, row, objects));
        output.print(table, out());
        long unknown = rows.stream().filter(row -> row.lacksRemoteSize).count();
        if (unknown > 0) {
            err().println("note: " + unknown + " rows have segments without REMOTE_SIZE; --bucket finds their size");
        }
        return ExitCode.OK.code();
    }

    /** Returns the rows, the biggest first. */
    private List<Row> read(CatalogueListing listing) {
        Map<PartitionKey, Row> rows = new LinkedHashMap<>();
        for (PartitionSummary partition : partitions(listing)) {
            PartitionKey key = partition.key();
            Row row = rows.computeIfAbsent(
                    byPartition ? key : new PartitionKey(key.clusterId(), key.topicId(), 0),
                    unused -> new Row(partition, context.clock().instant()));
            row.partitions++;
            row.status = partition.liveSegments() > 0 ? null : row.status;
            segments.read(
                    kept -> watched(listing.segments(key, kept), key), segment -> row.add(segment, aivenRemoteSize));
        }
        return rows.values().stream()
                .sorted(Comparator.comparingLong((Row row) -> -row.totals.bytes()))
                .toList();
    }

    private Map<Group, Long> objectSizes() {
        Map<Group, Long> sizes = new HashMap<>();
        try (Bucket opened = bucket.open()) {
            opened.list(segment -> {
                progress().soFar(() -> "listing " + opened + ": " + segment.name());
                sizes.merge(group(segment.name().topicId(), segment.name().partition()), segment.size(), Long::sum);
            });
            if (sizes.isEmpty()) {
                throw ToolFailure.usage(opened + " has no segment; correct --bucket, --prefix or --layout");
            }
        }
        return sizes;
    }

    private Group group(UUID topicId, int partition) {
        return new Group(topicId, byPartition ? partition : null);
    }

    /** Kafka does not report a topic's deletion to the catalogue, so only the brokers know. */
    private void markDeleted(List<Row> rows, KafkaConnection connection) {
        try (Brokers cluster = context.brokers().connect(connection)) {
            String clusterId = cluster.clusterId();
            Map<Uuid, List<Row>> topics = rows.stream()
                    .filter(row -> row.first.key().clusterId().equals(clusterId))
                    .collect(Collectors.groupingBy(
                            row -> KafkaMapping.uuid(row.first.key().topicId())));
            Map<Uuid, String> names = new HashMap<>();
            topics.forEach((id, ofTopic) -> names.put(id, ofTopic.get(0).first.topicName()));
            cluster.topicStatuses(names).forEach((id, status) -> {
                for (Row row : topics.getOrDefault(id, List.of())) {
                    row.status = switch (status.presence()) {
                        case GONE -> "deleted";
                        case HIDDEN -> "hidden from this login";
                        case PRESENT -> null;
                    };
                }
            });
        }
    }

    private void add(Table table, Row row, Map<Group, Long> objects) {
        PartitionKey key = row.first.key();
        Group group = group(key.topicId(), key.partition());
        long stored = objects.getOrDefault(group, row.remoteSize);
        boolean storedKnown = bucket.given() || (aivenRemoteSize && !row.lacksRemoteSize);
        double billedGib = (storedKnown ? stored : row.totals.bytes()) / GIB;
        table.row(
                key.clusterId(),
                row.first.topicName(),
                TextualId.of(key.topicId()),
                row.partitions,
                group.partition(),
                row.totals.segments(),
                row.totals.bytes(),
                storedKnown ? stored : null,
                price == null || row.lacksRemoteSize
                        ? null
                        : BigDecimal.valueOf(billedGib * price).setScale(2, RoundingMode.HALF_UP),
                byPartition ? row.totals.startOffset() : null,
                byPartition ? row.totals.endOffset() : null,
                row.totals.oldest(),
                row.totals.newest(),
                row.totals.grownBytes(),
                row.status);
    }
}
