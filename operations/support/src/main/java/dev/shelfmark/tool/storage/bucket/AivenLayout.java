package dev.shelfmark.tool.storage.bucket;

import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.ZeroPadded;
import dev.shelfmark.tool.support.failure.NativeCodecs;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/**
 * The layout of Aiven's RemoteStorageManager, version 1. Each segment has three objects,
 * {@code [PREFIX]TOPIC-TOPICID/PARTITION/OFFSET-SEGMENTID} with the suffixes {@code .log}, {@code .indexes} and
 * {@code .rsm-manifest}. The manifest is uploaded last and describes the segment. It is never encrypted.
 */
public final class AivenLayout implements SegmentLayout {

    private static final String MANIFEST = "rsm-manifest";
    private static final List<String> FILES = List.of("log", "indexes", MANIFEST);

    /**
     * Matches the last three parts of a key. It does not capture the topic's name, because nothing separates the name
     * from the prefix. Ids are matched by their length, because they may contain the separator "-".
     */
    private static final Pattern KEY = Pattern.compile(
            "[^/]*-" + ObjectName.ID + "/([0-9]{1,9})/[0-9]{20}-" + ObjectName.ID + "\\.(log|indexes|rsm-manifest)");

    private static final int KEY_PARTS = 3;
    private static final int OFFSET_DIGITS = 20;

    @Override
    public String name() {
        return "aiven";
    }

    @Override
    public Optional<ObjectName> parse(String key) {
        // Skip the prefix's folders by hand, because doing so in the pattern takes several times as long.
        int slash = key.length();
        for (int i = 0; i < KEY_PARTS; i++) {
            slash = key.lastIndexOf('/', slash - 1);
        }
        Matcher parts = KEY.matcher(key).region(slash + 1, key.length());
        if (!parts.matches()) {
            return Optional.empty();
        }
        SegmentName segment = new SegmentName(
                TextualId.parse(parts.group(1)), Integer.parseInt(parts.group(2)), TextualId.parse(parts.group(3)));
        return Optional.of(new ObjectName(key.substring(0, slash + 1), segment, parts.group(4)));
    }

    @Override
    public List<String> required() {
        return FILES;
    }

    @Override
    public boolean hasOptionalFiles() {
        return false;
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

    /**
     * The objects do not show whether the plugin keeps {@link AivenCustomMetadata}, so {@link Bucket} adds it later.
     */
    @Override
    public RemoteLogSegmentMetadata describe(StoredSegment segment, ObjectStorage storage)
            throws UnreadableSegmentException, IOException {
        return AivenManifest.read(file(segment, MANIFEST), file(segment, "log"), file(segment, "indexes"), storage);
    }

    @Override
    public Optional<String> whyCompressedSizesAreUnknown() {
        return AivenChunkSizes.isZstandardAvailable()
                ? Optional.empty()
                : Optional.of("Zstandard's native library does not load; " + NativeCodecs.ADVICE);
    }

    private static StoredObject file(StoredSegment segment, String name) {
        return Objects.requireNonNull(segment.files().get(name));
    }
}
