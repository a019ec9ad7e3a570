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
import dev.shelfmark.tool.cli.console.Column;
import dev.shelfmark.tool.cli.console.Column.Form;
import dev.shelfmark.tool.cli.console.OutputOption;
import dev.shelfmark.tool.cli.failure.CommandException;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.TopicStatus;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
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

    private final class Row {
        final PartitionKey key;
        final String topic;
        final SegmentTotals totals = new SegmentTotals(context().now());
        long partitions;
        long storedBytes;
        boolean lacksRemoteSize;

        @Nullable
        String status = "empty or deleted";

        Row(PartitionKey key, String topic) {
            this.key = key;
            this.topic = topic;
        }

        void add(SegmentRecord segment) {
            totals.add(segment);
            // An upload gets its custom metadata only when it finishes.
            if (aivenRemoteSize && segment.state() == SegmentState.COPY_SEGMENT_FINISHED) {
                CustomMetadata metadata = segment.customMetadata();
                OptionalLong size = metadata == null ? OptionalLong.empty() : AivenCustomMetadata.remoteSize(metadata);
                storedBytes += size.orElse(0);
                lacksRemoteSize |= size.isEmpty();
            }
        }

        boolean storedKnown() {
            return bucket.given() || (aivenRemoteSize && !lacksRemoteSize);
        }

        BigDecimal cost(double perGib) {
            double billedGib = (storedKnown() ? storedBytes : totals.bytes()) / GIB;
            return BigDecimal.valueOf(billedGib * perGib).setScale(2, RoundingMode.HALF_UP);
        }
    }

    @Override
    protected void run(CatalogueListing listing) {
        if (price != null && !(price >= 0 && Double.isFinite(price))) {
            throw CommandException.usage("--price must be 0 or more");
        } else if (bucket.given() && aivenRemoteSize) {
            throw CommandException.usage("--bucket and --aiven-remote-size exclude each other");
        }
        List<Row> rows = read(listing);
        if (bucket.given()) {
            measureObjects(rows);
        }
        progress().end();
        try (Brokers cluster = brokers.connect(context(), null)) {
            if (cluster != null) {
                markDeleted(rows, cluster);
            }
        }
        output.print(columns(), rows, out());
        long unknown = rows.stream().filter(row -> row.lacksRemoteSize).count();
        if (unknown > 0) {
            err().println("note: " + unknown + " rows have segments without REMOTE_SIZE; --bucket finds their size");
        }
    }

    /** Returns the rows, the biggest first. */
    private List<Row> read(CatalogueListing listing) {
        Map<PartitionKey, Row> rows = new LinkedHashMap<>();
        for (PartitionSummary partition : partitions(listing)) {
            PartitionKey key = partition.key();
            Row row = rows.computeIfAbsent(
                    byPartition ? key : new PartitionKey(key.clusterId(), key.topicId(), 0),
                    unused -> new Row(key, partition.topicName()));
            row.partitions++;
            row.status = partition.liveSegments() > 0 ? null : row.status;
            segments.read(kept -> watched(listing.segments(key, kept), key), row::add);
        }
        return rows.values().stream()
                .sorted(Comparator.comparingLong((Row row) -> -row.totals.bytes()))
                .toList();
    }

    private void measureObjects(List<Row> rows) {
        Map<String, Long> sizes = new HashMap<>();
        try (Bucket opened = bucket.open()) {
            opened.list(segment -> {
                progress().soFar(() -> "listing " + opened + ": " + segment.name());
                sizes.merge(group(segment.name().topicId(), segment.name().partition()), segment.size(), Long::sum);
            });
            if (sizes.isEmpty()) {
                throw CommandException.usage(opened + " has no segment; correct --bucket, --prefix or --layout");
            }
        }
        rows.forEach(row -> row.storedBytes = sizes.getOrDefault(group(row.key.topicId(), row.key.partition()), 0L));
    }

    private String group(UUID topicId, int partition) {
        return topicId + (byPartition ? "-" + partition : "");
    }

    /** Kafka does not report a topic's deletion to the catalogue, so only the brokers know. */
    private static void markDeleted(List<Row> rows, Brokers cluster) {
        String clusterId = cluster.clusterId();
        List<Row> own = rows.stream()
                .filter(row -> row.key.clusterId().equals(clusterId))
                .toList();
        Map<Uuid, String> names = new HashMap<>();
        own.forEach(row -> names.put(KafkaMapping.uuid(row.key.topicId()), row.topic));
        Map<Uuid, TopicStatus> statuses = cluster.topicStatuses(names);
        for (Row row : own) {
            TopicStatus status = statuses.get(KafkaMapping.uuid(row.key.topicId()));
            if (status != null) {
                row.status = switch (status.presence()) {
                    case GONE -> "deleted";
                    case HIDDEN -> "hidden from this login";
                    case PRESENT -> null;
                };
            }
        }
    }

    private List<Column<Row>> columns() {
        return List.of(
                Column.of("cluster", row -> row.key.clusterId()),
                Column.of("topic", row -> row.topic),
                Column.of("topicId", row -> TextualId.of(row.key.topicId()), Form.WIDE),
                Column.of("partitions", row -> row.partitions, Form.COUNT, Form.WIDE),
                Column.of("partition", row -> byPartition ? row.key.partition() : null),
                Column.of("segments", row -> row.totals.segments(), Form.COUNT),
                Column.titled("bytes", "SIZE", row -> row.totals.bytes(), Form.BYTES),
                Column.titled("storedBytes", "STORED", row -> row.storedKnown() ? row.storedBytes : null, Form.BYTES),
                Column.titled(
                        "costPerMonth", "COST", row -> price == null || row.lacksRemoteSize ? null : row.cost(price)),
                Column.of("startOffset", row -> byPartition ? row.totals.startOffset() : null, Form.WIDE),
                Column.of("endOffset", row -> byPartition ? row.totals.endOffset() : null, Form.WIDE),
                Column.of("oldest", row -> row.totals.oldest(), Form.DATE),
                Column.of("newest", row -> row.totals.newest(), Form.DATE, Form.WIDE),
                Column.titled("grownBytes", "GROWN IN 24H", row -> row.totals.grownBytes(), Form.BYTES),
                Column.of("status", row -> row.status));
    }
}
