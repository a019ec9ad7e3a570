package dev.shelfmark.tool.storage.bucket;

import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.tool.support.failure.CommandException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.types.Field;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;

/**
 * The fields of custom metadata that Aiven's RemoteStorageManager can be configured to keep with each segment, in the
 * order of their tags.
 */
public enum AivenCustomMetadata {
    REMOTE_SIZE(0),
    OBJECT_PREFIX(1),
    OBJECT_KEY(2);

    private static final TaggedFields FIELDS = TaggedFields.of(
            REMOTE_SIZE.tag,
            new Field("remote_size", Type.VARLONG),
            OBJECT_PREFIX.tag,
            new Field("object_prefix", Type.COMPACT_STRING),
            OBJECT_KEY.tag,
            new Field("object_key", Type.COMPACT_STRING));

    private final int tag;

    AivenCustomMetadata(int tag) {
        this.tag = tag;
    }

    /** Parses {@code --aiven-custom-metadata}: names separated by commas, or {@code none}. */
    static Set<AivenCustomMetadata> parse(String names) {
        try {
            return Stream.of(names.toUpperCase(Locale.ROOT).split(","))
                    .map(String::strip)
                    .filter(name -> !name.isEmpty() && !name.equals("NONE"))
                    .map(AivenCustomMetadata::valueOf)
                    .collect(Collectors.toSet());
        } catch (IllegalArgumentException e) {
            throw CommandException.usage(
                    "--aiven-custom-metadata '" + names + "': give none, or some of " + List.of(values()), e);
        }
    }

    /** The total size of a segment's objects in bytes, if the metadata has it. */
    public static OptionalLong remoteSize(CustomMetadata metadata) {
        return decode(metadata).get(REMOTE_SIZE.tag) instanceof Long size && size >= 0
                ? OptionalLong.of(size)
                : OptionalLong.empty();
    }

    /** The plugin's {@code key.prefix} at the time of the upload, if the metadata has it. */
    static Optional<String> prefix(CustomMetadata metadata) {
        return Optional.ofNullable((String) decode(metadata).get(OBJECT_PREFIX.tag));
    }

    static Set<AivenCustomMetadata> fieldsOf(CustomMetadata metadata) {
        Set<Integer> tags = decode(metadata).keySet();
        return Stream.of(values()).filter(field -> tags.contains(field.tag)).collect(Collectors.toSet());
    }

    /** Returns the values by tag, or an empty map if the bytes were written by a different plugin. */
    private static Map<Integer, Object> decode(CustomMetadata metadata) {
        try {
            return FIELDS.read(ByteBuffer.wrap(metadata.bytes()));
        } catch (RuntimeException e) {
            // Kafka's parser throws various exceptions for bytes in another format.
            return Map.of();
        }
    }

    /**
     * Encodes the metadata as the plugin does when it uploads a segment.
     *
     * @param remoteSize the total size of the segment's three objects, in bytes
     * @param mainPath the part that the keys of these objects have in common, without the prefix and suffix
     */
    static CustomMetadata encode(Set<AivenCustomMetadata> kept, long remoteSize, String prefix, String mainPath) {
        Map<AivenCustomMetadata, ?> all = Map.of(REMOTE_SIZE, remoteSize, OBJECT_PREFIX, prefix, OBJECT_KEY, mainPath);
        Map<Integer, Object> values = new TreeMap<>();
        kept.forEach(field -> values.put(field.tag, all.get(field)));
        ByteBuffer buffer = ByteBuffer.allocate(FIELDS.sizeOf(values));
        FIELDS.write(buffer, values);
        return CustomMetadata.of(buffer.array());
    }
}
