package dev.shelfmark.tool.check.run;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;

import com.google.common.base.Strings;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.check.rules.MissingRowRules;
import dev.shelfmark.tool.check.rules.RowRules;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.SegmentObjects;
import dev.shelfmark.tool.storage.bucket.Bucket;
import dev.shelfmark.tool.storage.bucket.SegmentName;
import dev.shelfmark.tool.storage.bucket.SpillFile;
import dev.shelfmark.tool.storage.bucket.StoredSegment;
import dev.shelfmark.tool.storage.bucket.UnreadableSegmentException;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.Workers;
import dev.shelfmark.tool.support.log.RecordSet;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.jspecify.annotations.Nullable;

/**
 * A listing of a bucket, grouped by partition. It is kept in a temporary file, and only one partition is in memory at a
 * time. On request, the index also reads a segment's <em>description</em>, which is the metadata that can be recovered
 * from the objects themselves.
 *
 * <p>We list the bucket before we read the segments' rows. Kafka writes a segment's row before it begins the upload, so
 * this order keeps a new object from looking like an orphan.
 */
public final class BucketIndex implements AutoCloseable {

    /** Which segments' descriptions are read from the bucket. */
    public enum Depth {
        /**
         * Only segments that may need a repair, and the segments that overlap them, which may show that they are
         * duplicates.
         */
        AS_NEEDED,
        /** Also segments whose rows look correct. */
        EVERY_SEGMENT
    }

    /** S3 writes an inventory at least once a week, and can take two days to deliver it. */
    private static final Duration OLDEST_INVENTORY = Duration.ofDays(10);

    private final Bucket bucket;
    private final String clusterId;
    private final Workers requests;
    private final Depth depth;
    private final SpillFile<PartitionKey, SegmentObjects> file;
    private final Set<UUID> compressedTopics = new HashSet<>();

    /**
     * Whether any segment that we have read seems to be compressed, because none of its objects has the segment's size.
     */
    private volatile boolean sawCompressedSegment;

    private ToLongFunction<PartitionKey> versionsBeforeListing = key -> 0;

    /** The key of an object that the listing should have had, but lacks; null if we know of none. */
    private @Nullable String unlistedKey;

    public BucketIndex(Bucket bucket, String clusterId, Workers requests, Depth depth, Path workDirectory) {
        this.bucket = bucket;
        this.clusterId = clusterId;
        this.requests = requests;
        this.depth = depth;
        this.file = new SpillFile<>(workDirectory, SegmentObjects.class);
    }

    public Bucket bucket() {
        return bucket;
    }

    /**
     * Lists the bucket.
     *
     * @param names the names of the selected topics by id, as far as they are known
     * @param filter if it names topics, only those are listed
     * @param versions the version that each partition had before this call, or 0
     * @param readNow selects the topics whose descriptions are read right away, in parallel with the listing
     */
    void list(
            Map<UUID, String> names,
            PartitionFilter filter,
            ToLongFunction<PartitionKey> versions,
            Predicate<UUID> readNow,
            Runnable step) {
        versionsBeforeListing = versions;
        Consumer<StoredSegment> add = stored -> {
            step.run();
            String topic = names.get(stored.name().topicId());
            if (topic != null && !topic.isEmpty() && !bucket.inFolderOf(topic, stored)) {
                return;
            }
            PartitionKey key = new PartitionKey(
                    clusterId, stored.name().topicId(), stored.name().partition());
            if (readNow.test(key.topicId())) {
                requests.start(() -> read(listed(stored)), segment -> file.add(key, segment));
            } else {
                file.add(key, listed(stored));
            }
        };
        if (filter.topic() != null) {
            names.forEach((id, name) -> bucket.list(name, id, add));
        } else {
            bucket.list(add);
        }
        requests.finish();
    }

    private SegmentObjects listed(StoredSegment stored) {
        List<String> missing = bucket.missing(stored);
        return new SegmentObjects(
                stored,
                missing.isEmpty(),
                null,
                missing.isEmpty() ? "" : "these objects are missing: " + String.join(", ", missing));
    }

    private SegmentObjects read(SegmentObjects segment) {
        if (!segment.isUnread()) {
            return segment;
        }
        try {
            RemoteLogSegmentMetadata description = bucket.describe(segment.stored());
            if (segment.stored().objects().stream()
                    .noneMatch(object -> object.size() == description.segmentSizeInBytes())) {
                sawCompressedSegment = true;
            }
            Optional<String> wrong = RowRules.epochError(KafkaMapping.record(description));
            ByteBuffer described = wrong.isEmpty() ? SegmentObjects.serialize(description) : null;
            return new SegmentObjects(segment.stored(), true, described, wrong.orElse(""));
        } catch (UnreadableSegmentException e) {
            return new SegmentObjects(segment.stored(), true, null, String.valueOf(e.getMessage()));
        }
    }

    /** Returns why the sizes of compressed segments could not be checked; empty if no size check was skipped. */
    Optional<String> whySizesWereNotCompared() {
        return sawCompressedSegment
                ? bucket.whyCompressedSizesAreUnknown()
                        .map(cause -> "the sizes of compressed segments were not compared, because " + cause)
                : Optional.empty();
    }

    /** The partitions that have objects. */
    public Set<PartitionKey> partitions() {
        return file.keys();
    }

    /** Loads a partition's segments from the temporary file, and returns them by id. */
    Map<UUID, SegmentObjects> segments(PartitionKey key) {
        SortedMap<UUID, SegmentObjects> segments = new TreeMap<>();
        file.get(key).forEach(segment -> segments.merge(segment.id(), segment, this::preferReadable));
        return Collections.unmodifiableSortedMap(segments);
    }

    /** If the same segment appears under two keys, prefers the copy that brokers can read. */
    private SegmentObjects preferReadable(SegmentObjects one, SegmentObjects other) {
        return !other.complete() || read(one).described() != null ? one : other;
    }

    /** Returns the topic's name from the first readable description, if that description includes the name. */
    Optional<String> topicName(Map<UUID, SegmentObjects> segments) {
        return segments.values().stream()
                .flatMap(segment -> read(segment).description().stream())
                .findFirst()
                .map(description -> description.topicIdPartition().topic())
                .filter(name -> !name.isEmpty());
    }

    /** Returns a snapshot that also has what the rules need to know about its objects, and what a listing does not tell. */
    PartitionSnapshot withDetails(PartitionSnapshot listed) {
        PartitionSnapshot confirmed = withConfirmedInventory(listed);
        boolean isTiered = listed.topic().existence().exists() && !listed.isTieringOff();
        PartitionSnapshot described = isTiered ? withDescriptions(confirmed) : confirmed;
        return withFormerPrefixes(withUnlistedObjects(described));
    }

    /** Returns a snapshot in which these segments are added, or replace what was known about them. */
    private static PartitionSnapshot with(List<SegmentObjects> learnt, PartitionSnapshot snapshot) {
        if (learnt.isEmpty()) {
            return snapshot;
        }
        SortedMap<UUID, SegmentObjects> segments = new TreeMap<>(segmentsOf(snapshot));
        learnt.forEach(segment -> segments.put(segment.id(), segment));
        return snapshot.withObjects(Collections.unmodifiableSortedMap(segments));
    }

    private static Map<UUID, SegmentObjects> segmentsOf(PartitionSnapshot snapshot) {
        return Objects.requireNonNull(snapshot.objects());
    }

    /**
     * If the listing came from a bucket inventory, checks whether the segments without a live row still exist, and
     * drops those that are gone from the snapshot. An inventory can be days old, so brokers have usually deleted these
     * segments in the meantime. If one remains, its fate depends on the partition's other segments, so we list those
     * again too. Otherwise, the last whole copy of some records could pass for the duplicate of a lost segment.
     */
    private PartitionSnapshot withConfirmedInventory(PartitionSnapshot snapshot) {
        if (!bucket.hasInventory()) {
            return snapshot;
        }
        SortedMap<UUID, SegmentObjects> segments = new TreeMap<>(segmentsOf(snapshot));
        for (SegmentObjects segment : segmentsOf(snapshot).values()) {
            if (!hasLiveRow(snapshot, segment)
                    && bucket.name(segment.firstKey()).isPresent()) {
                requests.start(() -> bucket.segmentOf(segment.firstKey()), now -> {
                    if (now.files().isEmpty()) {
                        segments.remove(segment.id());
                    } else {
                        segments.put(segment.id(), listed(now));
                    }
                });
            }
        }
        requests.finish();
        if (!segments.values().stream().allMatch(segment -> hasLiveRow(snapshot, segment))) {
            listAgain(segments);
        }
        return snapshot.withObjects(Collections.unmodifiableSortedMap(segments));
    }

    private static boolean hasLiveRow(PartitionSnapshot snapshot, SegmentObjects segment) {
        SegmentRecord row = snapshot.rows().find(segment.id());
        return row != null && row.state().live();
    }

    /** Adds no segment, because its row may be newer than the rows that we have read. */
    private void listAgain(Map<UUID, SegmentObjects> segments) {
        Map<String, SegmentObjects> byPath = new HashMap<>();
        segments.values().forEach(segment -> pathOf(segment).ifPresent(path -> byPath.put(path, segment)));
        byPath.values().forEach(segment -> segments.remove(segment.id()));
        byPath.keySet().stream()
                .reduce(Strings::commonPrefix)
                .ifPresent(common -> bucket.listNow(common, stored -> {
                    SegmentObjects now = listed(stored);
                    if (pathOf(now).filter(byPath::containsKey).isPresent()) {
                        segments.put(now.id(), now);
                    }
                }));
    }

    /** Returns what the keys of a segment's objects have in common; empty if they are below a former prefix. */
    private Optional<String> pathOf(SegmentObjects segment) {
        return bucket.name(segment.firstKey()).map(name -> name.segmentPath(segment.firstKey()));
    }

    /** Reads the descriptions that the rules need. */
    private PartitionSnapshot withDescriptions(PartitionSnapshot listed) {
        PartitionSnapshot snapshot = withRead(segmentsInQuestion(listed), listed);
        if (snapshot.rows().in(COPY_SEGMENT_FINISHED).isEmpty()) {
            return snapshot;
        }
        PartitionSnapshot compared = withRead(segmentsToCompare(snapshot), snapshot);
        return withRead(segmentsOfSuspectSize(compared), compared);
    }

    /** Returns the segments whose objects may need a row, or may be deleted. */
    private static Stream<SegmentObjects> segmentsInQuestion(PartitionSnapshot snapshot) {
        return segmentsOf(snapshot).values().stream().filter(segment -> {
            SegmentRecord row = snapshot.rows().find(segment.id());
            // A row that says that its segment was deleted may be wrong about the offsets too.
            return row == null
                    || MissingRowRules.isRebuildable(row)
                    || (!row.state().live() && !snapshot.isInFlight(row));
        });
    }

    /**
     * Returns the finished segments that must be compared with their rows. A segment in question is a duplicate only if
     * intact segments already hold its records, so these include the segments that overlap it.
     */
    private Stream<SegmentObjects> segmentsToCompare(PartitionSnapshot snapshot) {
        RecordSet recordsInQuestion = new RecordSet();
        segmentsInQuestion(snapshot)
                .flatMap(segment ->
                        segment
                                .row(snapshot.now())
                                .or(() -> Optional.ofNullable(snapshot.rows().find(segment.id())))
                                .stream())
                .forEach(recordsInQuestion::add);
        boolean fill = lacksCustomMetadata(snapshot);
        return snapshot.rows().in(COPY_SEGMENT_FINISHED).stream()
                .filter(row -> !snapshot.isBelowLogStart(row))
                .filter(row -> depth == Depth.EVERY_SEGMENT
                        || (fill && row.customMetadata() == null)
                        || recordsInQuestion.intersects(row)
                        || snapshot.whyOutsideLog(row).isPresent())
                .flatMap(row -> Stream.ofNullable(snapshot.objectsOf(row)));
    }

    /**
     * Returns the segments whose listed sizes do not match their rows. A row has the uncompressed size,
     * so a mismatch is normal if the storage plugin compresses. Once we find an intact segment with a different size,
     * we assume that its topic is compressed, and from then on suspect a segment only if it has an empty object, or
     * differs from the size in its custom metadata.
     */
    private Stream<SegmentObjects> segmentsOfSuspectSize(PartitionSnapshot snapshot) {
        List<SegmentObjects> suspects = new ArrayList<>();
        List<SegmentObjects> maybeCompressed = new ArrayList<>();
        for (SegmentRecord row : snapshot.rows().in(COPY_SEGMENT_FINISHED)) {
            SegmentObjects segment = snapshot.objectsOf(row);
            if (segment == null
                    || !segment.isUnread()
                    || snapshot.isBelowLogStart(row)
                    || !bucket.inFolderOf(snapshot.topic().name(), segment.stored())) {
                continue;
            }
            switch (SizeComparison.of(row, segment.stored())) {
                case DIFFERS -> suspects.add(segment);
                case DIFFERS_UNLESS_COMPRESSED -> maybeCompressed.add(segment);
                case FITS -> {}
            }
        }
        UUID topicId = snapshot.key().topicId();
        if (!maybeCompressed.isEmpty() && !compressedTopics.contains(topicId)) {
            if (read(maybeCompressed.get(0)).hasProblem()) {
                suspects.addAll(maybeCompressed);
            } else {
                compressedTopics.add(topicId);
            }
        }
        return suspects.stream();
    }

    private PartitionSnapshot withRead(Stream<SegmentObjects> wanted, PartitionSnapshot snapshot) {
        List<SegmentObjects> described = new ArrayList<>();
        for (SegmentObjects segment : wanted.filter(SegmentObjects::isUnread).toList()) {
            requests.start(() -> read(segment), described::add);
        }
        requests.finish();
        return with(described, snapshot);
    }

    /**
     * Returns the upload time from a segment's description, or -1 if it is unreadable. We cannot use the objects'
     * modification times, because copying a bucket resets them.
     */
    long uploadedMs(SegmentObjects segment) {
        return read(segment)
                .description()
                .map(RemoteLogSegmentMetadata::eventTimestampMs)
                .orElse(-1L);
    }

    /** Whether rows lack custom metadata that they should have, judging by one sample segment. */
    private boolean lacksCustomMetadata(PartitionSnapshot snapshot) {
        return bucket.customMetadataWarning().isEmpty()
                && snapshot.rows().in(COPY_SEGMENT_FINISHED).stream()
                        .filter(row -> row.customMetadata() == null)
                        .flatMap(row -> Stream.ofNullable(snapshot.objectsOf(row)))
                        .flatMap(segment -> read(segment).description().stream())
                        .limit(1)
                        .anyMatch(description -> description.customMetadata().isPresent());
    }

    /**
     * Searches the bucket again for objects that the listing lacks. They may have been uploaded after the listing, or
     * be stored under a prefix that the storage plugin used earlier.
     */
    PartitionSnapshot withUnlistedObjects(PartitionSnapshot snapshot) {
        List<SegmentObjects> unlisted = new ArrayList<>();
        for (SegmentRecord row : snapshot.lostRows()) {
            requests.start(() -> find(snapshot.key(), snapshot.topic().name(), row), found -> {
                if (!found.stored().files().isEmpty()) {
                    if (found.complete() && shouldHaveBeenListed(snapshot, row, found)) {
                        unlistedKey = found.firstKey();
                    }
                    unlisted.add(found);
                }
            });
        }
        requests.finish();
        return with(unlisted, snapshot);
    }

    private boolean shouldHaveBeenListed(PartitionSnapshot snapshot, SegmentRecord row, SegmentObjects found) {
        boolean isOldEnough = bucket.hasInventory()
                ? found.stored().writtenMs()
                        < snapshot.now().minus(OLDEST_INVENTORY).toEpochMilli()
                : row.finishedVersion() <= versionsBeforeListing.applyAsLong(snapshot.key());
        return isOldEnough && bucket.inFolderOf(snapshot.topic().name(), found.stored());
    }

    /**
     * Returns the proof that the listing is incomplete, as far as the partitions so far show. Some storages end a listing
     * early, and still call it complete.
     */
    Optional<String> whyListingIsIncomplete() {
        return Optional.ofNullable(unlistedKey)
                .map(key -> bucket.hasInventory()
                        ? "the inventory is outdated, because it lacks objects that are more than "
                                + OLDEST_INVENTORY.toDays() + " days old, such as " + key
                                + ". It may still list objects that are lost, so use the newest report"
                        : "the listing of " + bucket + " is incomplete, because it lacks objects that exist, such as "
                                + key + ". Orphans and segments without a row may be missing from it too");
    }

    /** Marks the segments that the storage plugin cannot read because its prefix has changed since their upload. */
    private PartitionSnapshot withFormerPrefixes(PartitionSnapshot snapshot) {
        List<SegmentObjects> unreachable = new ArrayList<>();
        for (SegmentRecord row : snapshot.rows().in(COPY_SEGMENT_FINISHED)) {
            SegmentObjects segment = snapshot.objectsOf(row);
            if (segment != null
                    && segment.complete()
                    && bucket.formerPrefix(row).isPresent()) {
                requests.start(
                        () -> bucket.prefixProblem(
                                segment.stored(), snapshot.topic().name(), row),
                        problem -> problem.ifPresent(
                                why -> unreachable.add(new SegmentObjects(segment.stored(), true, null, why))));
            }
        }
        requests.finish();
        return with(unreachable, snapshot);
    }

    /**
     * Searches for a row's objects, and reads them to detect damage. Otherwise a damaged segment would pass as intact,
     * and an intact copy of its records could be deleted as a duplicate.
     */
    private SegmentObjects find(PartitionKey key, String topic, SegmentRecord row) {
        StoredSegment found = bucket.find(new SegmentName(key.topicId(), key.partition(), row.segmentId()), topic, row);
        return bucket.inFolderOf(topic, found) ? read(listed(found)) : listed(found);
    }

    @Override
    public void close() {
        file.close();
    }
}
