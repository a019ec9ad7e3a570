package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.bucket.Bucket;
import dev.shelfmark.tool.bucket.SegmentName;
import dev.shelfmark.tool.bucket.SpillFiles;
import dev.shelfmark.tool.bucket.StoredObject;
import dev.shelfmark.tool.bucket.StoredSegment;
import dev.shelfmark.tool.bucket.UnreadableSegmentException;
import dev.shelfmark.tool.cli.Workers;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.jspecify.annotations.Nullable;

/**
 * One listing of a bucket, grouped by partition in temporary files. Memory holds the largest partition, or some
 * thousand segments.
 *
 * <p>The bucket is listed before the catalogue is read. A segment has its row before its upload begins, so the row of
 * every listed object is found, if it has one.
 */
final class BucketIndex implements AutoCloseable {

    private static final RemoteLogMetadataSerde SERDE = new RemoteLogMetadataSerde();

    /**
     * The objects of a segment.
     *
     * @param complete whether every required object exists
     * @param description what they say; null if they were not read, or cannot be
     * @param problem why they cannot be read; empty if nothing is known to be wrong
     */
    record Segment(
            StoredSegment stored,
            boolean complete,
            @Nullable RemoteLogSegmentMetadata description,
            String problem) {

        UUID id() {
            return stored.name().segmentId();
        }

        String firstKey() {
            return stored.files().values().stream()
                    .map(StoredObject::key)
                    .sorted()
                    .findFirst()
                    .orElseThrow();
        }

        long writtenMs() {
            return stored.lastModified().toEpochMilli();
        }

        /** The finished row that the objects describe, dated no later than now; null without a description. */
        @Nullable
        SegmentRecord row(Instant now) {
            return description == null
                    ? null
                    : KafkaMapping.record(description).toBuilder()
                            .state(COPY_SEGMENT_FINISHED)
                            .eventTimestampMs(Math.min(Math.max(0, writtenMs()), now.toEpochMilli()))
                            .build();
        }

        private void write(DataOutputStream out) throws IOException {
            stored.write(out);
            out.writeBoolean(complete);
            out.writeBoolean(description != null);
            if (description != null) {
                byte[] bytes = SERDE.serialize(description);
                out.writeInt(bytes.length);
                out.write(bytes);
            }
            out.writeUTF(problem);
        }

        private static Segment read(DataInputStream in) throws IOException {
            return new Segment(
                    StoredSegment.read(in),
                    in.readBoolean(),
                    in.readBoolean() ? (RemoteLogSegmentMetadata) SERDE.deserialize(in.readNBytes(in.readInt())) : null,
                    in.readUTF());
        }
    }

    private final Bucket bucket;
    private final String clusterId;
    private final Workers requests;
    private final boolean readAll;
    private final SpillFiles<Segment> files;
    private final Set<PartitionKey> partitions = new HashSet<>();

    /** @param readAll whether to read even the segments whose rows look right */
    BucketIndex(Bucket bucket, String clusterId, Workers requests, boolean readAll, Path workDirectory) {
        this.bucket = bucket;
        this.clusterId = clusterId;
        this.requests = requests;
        this.readAll = readAll;
        this.files = new SpillFiles<>(workDirectory, Segment::write, Segment::read);
    }

    Bucket bucket() {
        return bucket;
    }

    /**
     * Lists the bucket.
     *
     * @param names the names of the selected topics that are known, by id
     * @param only whether to list only those
     * @param readNow selects the topics whose segments are read while the listing goes on
     */
    void list(Map<UUID, String> names, boolean only, Predicate<UUID> readNow, Runnable step) {
        Consumer<StoredSegment> add = stored -> {
            step.run();
            String topic = names.get(stored.name().topicId());
            if (topic != null && !topic.isEmpty() && !bucket.inFolderOf(topic, stored)) {
                return;
            }
            partitions.add(key(stored.name()));
            if (readNow.test(stored.name().topicId())) {
                requests.start(() -> read(listed(stored)), this::spill);
            } else {
                spill(listed(stored));
            }
        };
        if (only) {
            names.forEach((id, name) -> bucket.list(name, id, add));
        } else {
            bucket.list(add);
        }
        requests.finish();
    }

    private PartitionKey key(SegmentName name) {
        return new PartitionKey(clusterId, name.topicId(), name.partition());
    }

    private Segment listed(StoredSegment stored) {
        List<String> missing = bucket.missing(stored);
        return new Segment(
                stored, missing.isEmpty(), null, missing.isEmpty() ? "" : "it lacks " + String.join(", ", missing));
    }

    private static boolean unread(Segment segment) {
        return segment.description() == null && segment.problem().isEmpty();
    }

    private Segment read(Segment segment) {
        if (!unread(segment)) {
            return segment;
        }
        try {
            RemoteLogSegmentMetadata description = bucket.describe(segment.stored());
            String problem =
                    RowRules.wrongEpochs(KafkaMapping.record(description)).orElse("");
            return new Segment(segment.stored(), true, problem.isEmpty() ? description : null, problem);
        } catch (UnreadableSegmentException e) {
            return new Segment(segment.stored(), true, null, String.valueOf(e.getMessage()));
        }
    }

    private void spill(Segment segment) {
        files.add(key(segment.stored().name()).hashCode(), segment);
    }

    /** The partitions that have objects. */
    Set<PartitionKey> partitions() {
        return partitions;
    }

    /** Passes on each of them with its segments by id. The same objects come in the same order. */
    void forEach(BiConsumer<PartitionKey, Map<UUID, Segment>> each) {
        files.forEachPiece(piece -> {
            Map<PartitionKey, Map<UUID, Segment>> grouped = new TreeMap<>(Survey.ORDER);
            for (Segment segment : piece) {
                grouped.computeIfAbsent(key(segment.stored().name()), key -> new TreeMap<>())
                        .merge(segment.id(), segment, this::genuine);
            }
            grouped.forEach(each);
        });
    }

    /** Of objects that have the same ids in different keys, chooses those that are where brokers look for them. */
    private Segment genuine(Segment one, Segment other) {
        return !other.complete() || read(one).description() != null ? one : other;
    }

    /** The name of a partition's topic, or null if its objects do not have it. */
    @Nullable
    String topicName(Map<UUID, Segment> segments) {
        return segments.values().stream()
                .flatMap(segment -> Stream.ofNullable(read(segment).description()))
                .findFirst()
                .map(description -> description.topicIdPartition().topic())
                .filter(name -> !name.isEmpty())
                .orElse(null);
    }

    /** Adds to the evidence what the objects say, wherever the rules need that. */
    void describe(Evidence evidence) {
        Map<UUID, Segment> segments = Objects.requireNonNull(evidence.objects());
        Predicate<Segment> mayComeBack =
                segment -> SegmentRules.mayComeBack(evidence.rows().byId().get(segment.id()));
        readEach(segments.values().stream().filter(mayComeBack), segments);
        List<SegmentRecord> finished = evidence.rows().in(COPY_SEGMENT_FINISHED);
        if (finished.isEmpty()) {
            return;
        }
        // A segment is a duplicate only of others that are intact.
        RecordCover doubled = new RecordCover();
        segments.values().stream()
                .filter(mayComeBack)
                .flatMap(segment -> Stream.ofNullable(segment.row(evidence.now())))
                .forEach(doubled::add);
        boolean fill = lacksCustomMetadata(evidence);
        Stream<SegmentRecord> compared = finished.stream()
                .filter(row -> !evidence.belowLogStart(row))
                .filter(row -> readAll || (fill && row.customMetadata() == null) || doubled.touches(row));
        readEach(compared.flatMap(row -> Stream.ofNullable(evidence.objectsOf(row))), segments);
    }

    private void readEach(Stream<Segment> wanted, Map<UUID, Segment> into) {
        for (Segment segment : wanted.filter(BucketIndex::unread).toList()) {
            requests.start(() -> read(segment), described -> into.put(segment.id(), described));
        }
        requests.finish();
    }

    /** When a segment was uploaded, by its description, or -1: a copy's objects have the time of the copying. */
    long uploadedMs(Segment segment) {
        RemoteLogSegmentMetadata description = read(segment).description();
        return description == null ? -1 : description.eventTimestampMs();
    }

    /** Reads one segment whose row has no custom metadata, to see whether it should have some. */
    private boolean lacksCustomMetadata(Evidence evidence) {
        return bucket.customMetadataWarning().isEmpty()
                && evidence.rows().in(COPY_SEGMENT_FINISHED).stream()
                        .filter(row -> row.customMetadata() == null)
                        .flatMap(row -> Stream.ofNullable(evidence.objectsOf(row)))
                        .flatMap(segment -> Stream.ofNullable(read(segment).description()))
                        .limit(1)
                        .anyMatch(description -> description.customMetadata().isPresent());
    }

    /** Looks again for the objects of rows that seem lost. They may be newer than the listing, or below a former prefix. */
    void lookForLost(Evidence evidence) {
        Map<UUID, Segment> segments = Objects.requireNonNull(evidence.objects());
        for (SegmentRecord row : evidence.lost()) {
            requests.start(() -> find(evidence.key(), evidence.topic().name(), row), found -> {
                if (!found.stored().files().isEmpty()) {
                    segments.put(row.segmentId(), found);
                }
            });
        }
        requests.finish();
    }

    /** Reads what it finds, because a damaged segment must not make an intact one pass for its duplicate. */
    private Segment find(PartitionKey key, String topic, SegmentRecord row) {
        StoredSegment found = bucket.find(new SegmentName(key.topicId(), key.partition(), row.segmentId()), topic, row);
        return bucket.inFolderOf(topic, found) ? read(listed(found)) : listed(found);
    }

    @Override
    public void close() {
        files.close();
    }
}
