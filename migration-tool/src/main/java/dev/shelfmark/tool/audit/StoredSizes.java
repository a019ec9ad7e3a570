package dev.shelfmark.tool.audit;

import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.bucket.AivenRemoteSize;
import dev.shelfmark.tool.bucket.ObjectLayout;
import dev.shelfmark.tool.bucket.ObjectOptions;
import dev.shelfmark.tool.bucket.TextListing;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The size of topics in the remote storage, including indexes, compression and encryption, and its cost. */
final class StoredSizes {

    private static final double GIB = 1024.0 * 1024 * 1024;

    @Mixin
    private final ObjectOptions objects = new ObjectOptions();

    @Option(
            names = "--aiven-remote-size",
            description = "Take the stored size from the custom metadata of Aiven's RemoteStorageManager, whose"
                    + " custom.metadata.fields.include names REMOTE_SIZE.")
    private boolean aivenRemoteSize;

    @Option(
            names = "--listing",
            paramLabel = "FILE",
            description = "Take the stored size from a listing of the objects: lines of 'aws s3 ls --recursive', an S3"
                    + " inventory or other CSV.")
    private @Nullable Path listing;

    @Option(
            names = "--price",
            paramLabel = "PRICE",
            description =
                    "Show the cost a month at PRICE for a GiB: of the stored size if one is given, else of the size"
                            + " of the log segments.")
    private @Nullable Double price;

    private final Map<UUID, Long> stored = new HashMap<>();
    private final Set<UUID> incomplete = new HashSet<>();

    /** Checks the options, and reads the listing if there is one. */
    void read() {
        if (price != null && !(price >= 0)) {
            throw ToolFailure.usage("--price must be 0 or more");
        }
        if (listing == null) {
            return;
        }
        if (aivenRemoteSize) {
            throw ToolFailure.usage("--listing and --aiven-remote-size exclude each other");
        }
        ObjectLayout layout = objects.layout();
        TextListing.of(listing)
                .below(objects.prefix())
                .forEach(object -> layout.parse(object.key()).ifPresent(name -> {
                    if (name.topicId() != null) {
                        stored.merge(name.topicId(), object.size(), Long::sum);
                    }
                }));
        if (stored.isEmpty()) {
            throw ToolFailure.usage("no object of " + listing + " names its topic in the layout " + layout.description()
                    + "; correct --layout or --prefix (a pattern needs {topicId})");
        }
    }

    void add(UUID topicId, SegmentRecord segment) {
        if (!aivenRemoteSize) {
            return;
        }
        CustomMetadata metadata = segment.customMetadata();
        OptionalLong size = metadata == null ? OptionalLong.empty() : AivenRemoteSize.of(metadata);
        if (size.isPresent()) {
            stored.merge(topicId, size.getAsLong(), Long::sum);
        } else {
            incomplete.add(topicId);
        }
    }

    /** The total size of a topic's objects in bytes; null if it is not known for all its segments. */
    @Nullable
    Long bytes(UUID topicId) {
        if (listing == null && !aivenRemoteSize) {
            return null;
        }
        if (incomplete.contains(topicId)) {
            return null;
        }
        return stored.getOrDefault(topicId, 0L);
    }

    /**
     * The monthly cost of a topic in the currency of {@code --price}, rounded to two decimals; null if there is no
     * price or the stored size is not complete.
     */
    @Nullable
    BigDecimal cost(UUID topicId, long logBytes) {
        if (price == null || incomplete.contains(topicId)) {
            return null;
        }
        Long known = bytes(topicId);
        return BigDecimal.valueOf((known == null ? logBytes : known) / GIB * price)
                .setScale(2, RoundingMode.HALF_UP);
    }

    /** Explains which sizes the columns show. */
    String explanation() {
        StringBuilder text =
                new StringBuilder("size is that of the log segments before compression and encryption by the"
                        + " RemoteStorageManager, without indexes");
        if (listing != null) {
            text.append("; stored is the size of the objects in the listing");
        } else if (aivenRemoteSize) {
            text.append("; stored is REMOTE_SIZE of the custom metadata");
        }
        if (price != null) {
            text.append("; cost is for a month of the ").append(stored.isEmpty() ? "size" : "stored size");
        }
        if (!incomplete.isEmpty()) {
            text.append("; ")
                    .append(incomplete.size())
                    .append(" topics have segments without REMOTE_SIZE, so their" + " stored size is not known");
        }
        return text.toString();
    }

    /** Whether any option asks for stored sizes or costs. */
    boolean wanted() {
        return listing != null || aivenRemoteSize || price != null;
    }
}
