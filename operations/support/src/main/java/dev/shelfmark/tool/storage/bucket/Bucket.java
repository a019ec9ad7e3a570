package dev.shelfmark.tool.storage.bucket;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.jspecify.annotations.Nullable;

/**
 * The segments that a RemoteStorageManager keeps under one prefix of a bucket or directory. Segments in deeper folders,
 * such as those of a backup or another cluster, are ignored.
 *
 * <p>This class is thread-safe. Its methods throw {@link CommandException} if the storage fails.
 */
public final class Bucket implements AutoCloseable {

    private static final int SAMPLED_FOLDERS = 20;
    private static final int SAMPLED_OBJECTS = 1_000;
    private static final Pattern ICEBERG_FILE = Pattern.compile("(?<table>.+)/(?:data|metadata)/.+");
    private static final Pattern ICEBERG_SEGMENT = Pattern.compile(".+/" + ObjectName.ID + "\\.puffin");

    private final ObjectStorage storage;
    private final String prefix;
    private final @Nullable Inventory inventory;
    private final SegmentLayout layout;
    private final Path workDirectory;
    private volatile @Nullable Set<AivenCustomMetadata> aivenFields;

    /**
     * Creates a bucket that owns the storage, and keeps temporary files in {@code workDirectory}.
     *
     * @param prefix the exact prefix that the RemoteStorageManager puts before every key
     * @param aivenFields the plugin's {@code custom.metadata.fields.include}, or null if it is unknown
     * @param inventory an inventory to read instead of listing the storage, or null
     */
    public Bucket(
            ObjectStorage storage,
            String prefix,
            SegmentLayout layout,
            @Nullable Set<AivenCustomMetadata> aivenFields,
            @Nullable Inventory inventory,
            Path workDirectory) {
        this.workDirectory = workDirectory;
        this.storage = storage;
        this.prefix = prefix;
        this.layout = layout;
        this.inventory = inventory;
        this.aivenFields = layout instanceof AivenLayout ? aivenFields : Set.of();
    }

    /**
     * Lists all segments, including incomplete ones, in no particular order. The listing uses bounded memory and runs
     * on the calling thread. A segment is only reported twice if a key is listed twice, or if its ids occur under two
     * different paths, for example with different topic names.
     *
     * <p>If there is an inventory, the listing comes from there and may be days old. Methods other than {@code list}
     * always ask the storage itself.
     */
    public void list(Consumer<StoredSegment> segments) {
        listBelow(prefix, inventory, segments);
    }

    /** Whether listings come from an inventory, and so may lack the newest segments. */
    public boolean hasInventory() {
        return inventory != null;
    }

    /** Lists the segments of one topic, without listing the objects of others. */
    public void list(String topic, UUID topicId, Consumer<StoredSegment> segments) {
        listBelow(prefix + layout.topicPrefix(topic, topicId), inventory, segments);
    }

    /** Lists the segments whose full keys begin with a text, as they are now, even if there is an inventory. */
    public void listNow(String keyPrefix, Consumer<StoredSegment> segments) {
        listBelow(keyPrefix, null, segments);
    }

    private void listBelow(String below, @Nullable Inventory from, Consumer<StoredSegment> segments) {
        try (SegmentAssembler assembler = new SegmentAssembler(layout, workDirectory, segments)) {
            Consumer<StoredObject> add = object -> name(object.key()).ifPresent(name -> assembler.add(object, name));
            if (from == null) {
                storage.list(below).forEachOrdered(add);
            } else {
                from.list(below, add);
            }
            assembler.finish();
        }
    }

    /** Parses a full key. Returns empty unless the key belongs to a segment directly under the prefix. */
    public Optional<ObjectName> name(String key) {
        return key.startsWith(prefix)
                ? layout.parse(key.substring(prefix.length()))
                        .filter(name -> name.folder().isEmpty())
                : Optional.empty();
    }

    /**
     * Whether all of a segment's objects are in its topic's folder. Parsing a key does not prove this, because a longer
     * prefix that does not end with a slash looks like part of the topic's name.
     */
    public boolean inFolderOf(String topic, StoredSegment segment) {
        String folder = prefix + layout.topicPrefix(topic, segment.name().topicId());
        return segment.files().values().stream().allMatch(object -> object.key().startsWith(folder));
    }

    /** The required files that a segment lacks, sorted. */
    public List<String> missing(StoredSegment segment) {
        return layout.required().stream()
                .filter(file -> !segment.files().containsKey(file))
                .sorted()
                .toList();
    }

    /**
     * Reads the metadata of a segment that has no {@link #missing} files; see {@link SegmentLayout#describe}.
     *
     * @throws UnreadableSegmentException if an object is gone, archived, too large or invalid
     */
    public RemoteLogSegmentMetadata describe(StoredSegment segment) throws UnreadableSegmentException {
        try {
            return accept(layout.describe(segment, storage), segment);
        } catch (NoSuchFileException e) {
            throw new UnreadableSegmentException("an object that was listed is gone: " + e.getFile(), e);
        } catch (IllegalArgumentException e) {
            throw new UnreadableSegmentException(String.valueOf(e.getMessage()), e);
        } catch (IOException e) {
            throw CommandException.storage(
                    "cannot read segment " + segment.name() + " in " + this + ": " + FileErrors.reason(e), e);
        }
    }

    /** Checks what a layout has read, and adds Aiven's custom metadata. */
    private RemoteLogSegmentMetadata accept(RemoteLogSegmentMetadata read, StoredSegment segment)
            throws UnreadableSegmentException {
        SegmentRecord row = KafkaMapping.record(read);
        if (row.sizeInBytes() < 0 || row.leaderEpochs().epoch(0) < 0 || row.endOffset() == Long.MAX_VALUE) {
            throw new UnreadableSegmentException("its size, first leader epoch or end offset is out of range");
        }
        TopicIdPartition where = read.topicIdPartition();
        SegmentName name = new SegmentName(KafkaMapping.uuid(where.topicId()), where.partition(), row.segmentId());
        if (!name.equals(segment.name())) {
            throw new UnreadableSegmentException("it describes segment " + name + ", which does not match its key");
        }
        String path = layout.segmentPrefix(where.topic(), name, row.startOffset());
        for (StoredObject object : segment.files().values()) {
            if (!object.key().startsWith(prefix + path)) {
                throw new UnreadableSegmentException("brokers would look for it at " + prefix + path + "*, not at "
                        + object.key() + "; check --prefix");
            }
        }
        Set<AivenCustomMetadata> fields = aivenFields;
        if (fields == null || fields.isEmpty()) {
            return read;
        }
        String withoutDot = path.substring(0, path.length() - 1);
        CustomMetadata custom = AivenCustomMetadata.encode(fields, segment.size(), prefix, withoutDot);
        return KafkaMapping.segment(
                where, row.toBuilder().customMetadata(custom).build());
    }

    /**
     * Returns the objects that currently exist for a row, possibly none. If there are none under this bucket's prefix,
     * we also try the prefix in the row's custom metadata, because the plugin's prefix may have changed since the
     * upload.
     */
    public StoredSegment find(SegmentName name, String topic, SegmentRecord row) {
        String path = layout.segmentPrefix(topic, name, row.startOffset());
        StoredSegment found = objectsAt(prefix + path, name);
        if (!found.files().isEmpty()) {
            return found;
        }
        return formerPrefix(row).map(former -> objectsAt(former + path, name)).orElse(found);
    }

    /** The prefix in a row's custom metadata, if it differs from this bucket's prefix. */
    public Optional<String> formerPrefix(SegmentRecord row) {
        return Optional.ofNullable(row.customMetadata())
                .filter(metadata -> layout instanceof AivenLayout)
                .flatMap(AivenCustomMetadata::prefix)
                .filter(former -> !former.equals(prefix));
    }

    /**
     * Explains why the plugin cannot read a segment whose row has a {@link #formerPrefix}, or returns empty if it can.
     * Aiven's plugin looks for the manifest under its current prefix, but for the other objects under the row's prefix.
     *
     * @param found all objects of the segment, under either prefix
     */
    public Optional<String> prefixProblem(StoredSegment found, String topic, SegmentRecord row) {
        String former = formerPrefix(row).orElseThrow();
        if (!inFolderOf(topic, found)) {
            return Optional.of("its objects are below the prefix '" + former + "', but the storage plugin looks for its"
                    + " manifest below key.prefix '" + prefix + "'; copy them there, and keep the originals");
        }
        // The root of a directory or mount may already include the first part of the plugin's prefix.
        boolean mayBeSamePlace = former.endsWith(prefix);
        String path = former + layout.segmentPrefix(topic, found.name(), row.startOffset());
        if (mayBeSamePlace || missing(objectsAt(path, found.name())).isEmpty()) {
            return Optional.empty();
        }
        return Optional.of("its objects are below the prefix '" + prefix + "', but the storage plugin looks for its"
                + " records below the row's prefix '" + former + "'; copy them there too");
    }

    /**
     * Returns the objects that currently exist for the segment to which a key belongs, possibly none. The key must be
     * one that {@link #name} accepts.
     */
    public StoredSegment segmentOf(String key) {
        ObjectName name = name(key).orElseThrow();
        return objectsAt(name.segmentPath(key), name.segment());
    }

    private StoredSegment objectsAt(String path, SegmentName name) {
        Map<String, StoredObject> files = new HashMap<>();
        for (StoredObject object : storage.list(path).toList()) {
            layout.parse(object.key())
                    .filter(parsed -> object.key().equals(path + parsed.file()))
                    .ifPresent(parsed -> files.put(parsed.file(), object));
        }
        return new StoredSegment(name, files);
    }

    /** Deletes an object if it exists. Refuses any key that {@link #name} does not accept. */
    public void delete(String key) {
        if (name(key).isEmpty()) {
            throw CommandException.refused("not deleting " + key + ": it is not an object of a segment in " + this);
        }
        storage.delete(key);
    }

    /** Infers which custom metadata fields Aiven's plugin keeps from a finished row, unless they are already known. */
    public synchronized void inferFieldsFrom(@Nullable CustomMetadata example) {
        if (example != null && aivenFields == null) {
            Set<AivenCustomMetadata> fields = AivenCustomMetadata.fieldsOf(example);
            aivenFields = fields.isEmpty() ? null : fields;
        }
    }

    /** Explains why {@link #describe} cannot check the sizes of compressed segments, or returns empty if it can. */
    public Optional<String> whyCompressedSizesAreUnknown() {
        return layout.whyCompressedSizesAreUnknown();
    }

    /** Returns a warning for the operator if {@link #describe} may be leaving out the segments' custom metadata. */
    public Optional<String> customMetadataWarning() {
        return aivenFields == null
                ? Optional.of("the added rows have no custom metadata. If the brokers set"
                        + " custom.metadata.fields.include, run the command again and pass its value as"
                        + " --aiven-custom-metadata. Otherwise, pass 'none' to silence this warning")
                : Optional.empty();
    }

    /** Returns the key of any one segment object under the prefix, at any depth and in any known layout. */
    public Optional<String> anySegment() {
        Collection<SegmentLayout> layouts = SegmentLayout.all().values();
        return storage.list(prefix)
                .map(StoredObject::key)
                .filter(key ->
                        layouts.stream().anyMatch(known -> known.parse(key).isPresent()))
                .findFirst();
    }

    /**
     * Looks for evidence that the storage plugin uses a different layout. If a sample of the storage contains no
     * segment that our layout recognises, this returns a key that contains a topic's id but is not in that topic's
     * folder, or the key of a segment in a topic's Iceberg table.
     *
     * @param topics the topics' names by their ids
     */
    public Optional<String> keyOfAnotherLayout(Map<UUID, String> topics) {
        List<String> keys = sample();
        if (keys.stream().anyMatch(key -> layout.parse(key).isPresent())) {
            return Optional.empty();
        }
        for (Map.Entry<UUID, String> topic : topics.entrySet()) {
            String id = TextualId.of(topic.getKey());
            String folder = layout.topicPrefix(topic.getValue(), topic.getKey());
            for (String key : keys) {
                if (key.contains(id) && !key.contains(folder)) {
                    return Optional.of(key);
                }
            }
        }
        return keyInIcebergTable(keys, topics.values());
    }

    /**
     * Aiven's plugin can write a topic's records to an Iceberg table, whose keys do not contain the topic's id. It then
     * keeps each segment's indexes in {@code TABLE/metadata/SEGMENTID.puffin}, which a sample of the data files lacks.
     */
    private Optional<String> keyInIcebergTable(List<String> sampled, Collection<String> topics) {
        return sampled.stream()
                .map(ICEBERG_FILE::matcher)
                .filter(Matcher::matches)
                .map(file -> file.group("table"))
                .distinct()
                .filter(table -> topics.stream().anyMatch(table::contains))
                .limit(SAMPLED_FOLDERS)
                .flatMap(table -> storage
                        .list(table + "/metadata/")
                        .map(StoredObject::key)
                        .filter(ICEBERG_SEGMENT.asMatchPredicate())
                        .findAny()
                        .stream())
                .findFirst();
    }

    private List<String> sample() {
        // Sample the root and each folder on the way to the prefix, together with some of their subfolders.
        Set<String> sampled = new LinkedHashSet<>();
        for (int end = 0; end <= prefix.length(); end++) {
            if (end == 0 || prefix.charAt(end - 1) == '/') {
                String folder = prefix.substring(0, end);
                sampled.add(folder);
                storage.folders(folder).stream().limit(SAMPLED_FOLDERS).forEach(sampled::add);
            }
        }
        return sampled.stream()
                .flatMap(folder -> storage.list(folder).limit(SAMPLED_OBJECTS))
                .map(StoredObject::key)
                .toList();
    }

    /** Samples the storage, and returns a clause for an error message that says which prefixes contain segments. */
    public String hint() {
        List<String> keys = sample();
        TreeMap<String, String> keyByPlace = new TreeMap<>();
        for (String key : keys) {
            layout.parse(key).ifPresent(name -> keyByPlace.putIfAbsent("--prefix '" + name.folder() + "'", key));
        }
        if (keyByPlace.isEmpty()) {
            return keys.isEmpty()
                    ? "it is empty"
                    : "its first objects, such as " + keys.get(0) + ", do not match this --layout";
        }
        List<String> places =
                keyByPlace.keySet().stream().limit(SAMPLED_FOLDERS).toList();
        return "it has segments below " + String.join(" and ", places) + ", such as "
                + keyByPlace.firstEntry().getValue();
    }

    @Override
    public void close() {
        storage.close();
    }

    /** The location, such as {@code s3://tiered/kafka/}. */
    @Override
    public String toString() {
        return storage + "/" + prefix;
    }

    /** Returns the exact prefix that the storage plugin puts before every key. */
    public String prefix() {
        return prefix;
    }
}
