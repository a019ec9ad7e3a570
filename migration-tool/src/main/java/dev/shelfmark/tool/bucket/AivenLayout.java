package dev.shelfmark.tool.bucket;

import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.ZeroPadded;
import java.io.IOException;
import java.io.InputStream;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The layout of Aiven's RemoteStorageManager, version 1. Each segment has three objects,
 * {@code [PREFIX]TOPIC-TOPICID/PARTITION/OFFSET-SEGMENTID} with the suffixes {@code .log}, {@code .indexes} and
 * {@code .rsm-manifest}. The manifest is uploaded last and describes the segment. It is never encrypted.
 */
public final class AivenLayout implements SegmentLayout {

    private static final String MANIFEST = "rsm-manifest";
    private static final Set<String> FILES =
            Collections.unmodifiableSet(new LinkedHashSet<>(List.of("log", "indexes", MANIFEST)));

    /** Ids may contain the separator "-", and nothing separates the prefix from the topic's name. */
    private static final Pattern KEY = Pattern.compile(
            "[^/]*-" + ObjectName.ID + "/([0-9]{1,9})/[0-9]{20}-" + ObjectName.ID + "\\.(log|indexes|rsm-manifest)");

    private static final int KEY_PARTS = 3;
    private static final int OFFSET_DIGITS = 20;

    private final @Nullable Set<AivenCustomMetadata> fields;

    /** Creates a layout that describes segments without custom metadata. No object says whether they had any. */
    public AivenLayout() {
        this.fields = null;
    }

    /** Creates the layout of a plugin with these fields in its {@code custom.metadata.fields.include}. */
    public AivenLayout(Set<AivenCustomMetadata> fields) {
        this.fields = Set.copyOf(fields);
    }

    boolean knowsFields() {
        return fields != null;
    }

    @Override
    public String name() {
        return "aiven";
    }

    @Override
    public Optional<ObjectName> parse(String key) {
        return ObjectName.match(KEY, KEY_PARTS, key);
    }

    @Override
    public Set<String> required() {
        return FILES;
    }

    @Override
    public String topicPrefix(String topic, UUID topicId) {
        return topic + "-" + TextualId.of(topicId) + "/";
    }

    @Override
    public String segmentPrefix(String topic, SegmentName segment, long startOffset) {
        return topicPrefix(topic, segment.topicId()) + segment.partition() + "/"
                + ZeroPadded.of(startOffset, OFFSET_DIGITS) + "-" + TextualId.of(segment.segmentId()) + ".";
    }

    @Override
    public SegmentDescription describe(StoredSegment segment, ObjectStorage storage)
            throws UnreadableSegmentException, IOException {
        StoredObject object = segment.object(MANIFEST, AivenManifest.MOST_BYTES);
        String key = object.key();
        try (InputStream in = storage.open(key)) {
            AivenManifest manifest = AivenManifest.read(in);
            String path = segmentPrefix(manifest.topic(), manifest.name(), manifest.startOffset());
            if (!key.endsWith(path + MANIFEST)) {
                throw new UnreadableSegmentException(
                        "its manifest describes the segment " + path + "*, which is not the one that its key names");
            }
            String prefix = key.substring(0, key.length() - path.length() - MANIFEST.length());
            CustomMetadata custom = fields == null
                    ? null
                    : AivenCustomMetadata.encode(fields, segment.size(), prefix, path.substring(0, path.length() - 1));
            return manifest.description(custom, object.lastModified().toEpochMilli());
        } catch (IllegalArgumentException | ArithmeticException e) {
            throw new UnreadableSegmentException(
                    "its manifest contradicts itself or lacks a field: " + e.getMessage(), e);
        }
    }
}
