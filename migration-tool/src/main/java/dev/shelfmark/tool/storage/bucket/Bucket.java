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
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.jspecify.annotations.Nullable;

/**
 * The segments that a RemoteStorageManager keeps below one prefix of a bucket or directory. Segments in deeper folders,
 * such as a backup's or another cluster's, are ignored. Thread-safe. If the storage fails, methods throw
 * {@link CommandException}.
 */
public final class Bucket implements AutoCloseable {

    private static final int SAMPLED_FOLDERS = 20;
    private static final int SAMPLED_OBJECTS = 1_000;

    private final ObjectStorage storage;
    private final String prefix;
    private final @Nullable Inventory inventory;
    private final SegmentLayout layout;
    private final Path workDirectory;
    private volatile @Nullable Set<AivenCustomMetadata> aivenFields;

    /**
     * Creates a bucket that owns the storage, and keeps temporary files in Java's temporary directory.
     *
     * @param prefix exactly what the RemoteStorageManager puts before every key
     * @param aivenFields the plugin's {@code custom.metadata.fields.include}, or null if it is unknown
     * @param inventory replaces listings of the storage, or null
     */
    public Bucket(
            ObjectStorage storage,
            String prefix,
            SegmentLayout layout,
            @Nullable Set<AivenCustomMetadata> aivenFields,
            @Nullable Inventory inventory) {
        this(storage, prefix, layout, aivenFields, inventory, SpillFile.DEFAULT_DIRECTORY);
    }

    Bucket(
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
     * Lists all segments, complete or not, in any order, in bounded memory and on the calling thread. A segment comes
     * twice only if a key is listed twice, or if its ids occur in keys that differ otherwise, such as in the topic's
     * name. Listings from an inventory may be days old; all other methods ask the storage.
     */
    public void list(Consumer<StoredSegment> segments) {
        listBelow(prefix, segments);
    }

    /** Whether listings come from an inventory, and so may lack the newest segments. */
    public boolean hasInventory() {
        return inventory != null;
    }

    /** Lists the segments of one topic, without listing the objects of others. */
    public void list(String topic, UUID topicId, Consumer<StoredSegment> segments) {
        listBelow(prefix + layout.topicPrefix(topic, topicId), segments);
    }

    private void listBelow(String below, Consumer<StoredSegment> segments) {
        try (SegmentAssembler assembler = new SegmentAssembler(layout, workDirectory, segments)) {
            Consumer<StoredObject> add = object -> name(object.key()).ifPresent(name -> assembler.add(object, name));
            if (inventory == null) {
                storage.list(below).forEachOrdered(add);
            } else {
                inventory.list(below, add);
            }
            assembler.finish();
        }
    }

    /** Parses a full key; empty unless it is that of a segment's object directly below the prefix. */
    public Optional<ObjectName> name(String key) {
        return key.startsWith(prefix)
                ? layout.parse(key.substring(prefix.length()))
                        .filter(name -> name.folder().isEmpty())
                : Optional.empty();
    }

    /** Whether a segment is in its topic's folder. A longer prefix without a slash looks like another name of the topic. */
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
     * Reads the metadata of a segment of which no file is {@link #missing}; see {@link SegmentLayout#describe}.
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
     * Returns the objects that a row has now, which may be none. If there are none below the prefix, looks below the
     * prefix in the row's custom metadata, because the plugin's prefix may have changed since the upload.
     */
    public StoredSegment find(SegmentName name, String topic, SegmentRecord row) {
        String path = layout.segmentPrefix(topic, name, row.startOffset());
        StoredSegment found = objectsAt(prefix + path, name);
        if (!found.files().isEmpty()) {
            return found;
        }
        return formerPrefix(row).map(former -> objectsAt(former + path, name)).orElse(found);
    }

    /** The prefix in a row's custom metadata, if it is not this bucket's. */
    public Optional<String> formerPrefix(SegmentRecord row) {
        return Optional.ofNullable(row.customMetadata())
                .filter(metadata -> layout instanceof AivenLayout)
                .flatMap(AivenCustomMetadata::prefix)
                .filter(former -> !former.equals(prefix));
    }

    /**
     * Says why the plugin cannot read a segment whose row has a {@link #formerPrefix}; empty if it can. Aiven's plugin
     * fetches the manifest below its present prefix, and the other objects below the row's.
     *
     * @param found all objects of the segment, below either prefix
     */
    public Optional<String> prefixProblem(StoredSegment found, String topic, SegmentRecord row) {
        String former = formerPrefix(row).orElseThrow();
        if (!inFolderOf(topic, found)) {
            return Optional.of("its objects are below the prefix '" + former + "', but the storage plugin looks for its"
                    + " manifest below key.prefix '" + prefix + "'; copy them there, and keep the originals");
        }
        // A directory or a mount may begin within the plugin's prefix.
        boolean mayBeSamePlace = former.endsWith(prefix);
        String path = former + layout.segmentPrefix(topic, found.name(), row.startOffset());
        if (mayBeSamePlace || missing(objectsAt(path, found.name())).isEmpty()) {
            return Optional.empty();
        }
        return Optional.of("its objects are below the prefix '" + prefix + "', but the storage plugin looks for its"
                + " records below the row's prefix '" + former + "'; copy them there too");
    }

    /** Returns the objects that the segment of a key has now, which may be none. {@link #name} must accept the key. */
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

    /** Takes the fields of Aiven's custom metadata from a finished row's metadata, unless they are known already. */
    public synchronized void inferFieldsFrom(@Nullable CustomMetadata example) {
        if (example != null && aivenFields == null) {
            Set<AivenCustomMetadata> fields = AivenCustomMetadata.fieldsOf(example);
            aivenFields = fields.isEmpty() ? null : fields;
        }
    }

    /** Says why {@link #describe} cannot compare the sizes of compressed segments; empty if it can. */
    public Optional<String> whyCompressedSizesAreUnknown() {
        return layout.whyCompressedSizesAreUnknown();
    }

    /** A warning for the operator if descriptions may lack custom metadata that the segments once had. */
    public Optional<String> customMetadataWarning() {
        return aivenFields == null
                ? Optional.of("the added rows have no custom metadata. If the brokers set"
                        + " custom.metadata.fields.include, run the command again and pass its value as"
                        + " --aiven-custom-metadata. Otherwise, pass 'none' to silence this warning")
                : Optional.empty();
    }

    /** The key of some segment's object below the prefix, at any depth and in any known layout. */
    public Optional<String> anySegment() {
        Collection<SegmentLayout> layouts = SegmentLayout.all().values();
        return storage.list(prefix)
                .map(StoredObject::key)
                .filter(key ->
                        layouts.stream().anyMatch(known -> known.parse(key).isPresent()))
                .findFirst();
    }

    /**
     * Returns the key of an object that shows that the storage plugin uses another layout. The key has the id of one of the
     * topics but is not in that topic's folder, and a sample of the storage has no segment that this layout recognises.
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
        return Optional.empty();
    }

    private List<String> sample() {
        // The prefix, the folders above it, and their subfolders.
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

    /** Says below which prefixes a sample of the storage has segments, as a clause for an error. */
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

    /** Returns exactly what the storage plugin puts before every key. */
    public String prefix() {
        return prefix;
    }
}
