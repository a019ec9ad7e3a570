package dev.shelfmark.tool.setup;

import dev.shelfmark.tool.bucket.DirectorySource;
import dev.shelfmark.tool.bucket.ObjectLayout;
import dev.shelfmark.tool.bucket.ObjectLayout.ParsedKey;
import dev.shelfmark.tool.bucket.ObjectListing;
import dev.shelfmark.tool.bucket.ObjectOptions;
import dev.shelfmark.tool.bucket.S3Bucket;
import dev.shelfmark.tool.bucket.S3Options;
import dev.shelfmark.tool.bucket.StoredObject;
import dev.shelfmark.tool.bucket.TextListing;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that name the remote storage of a new cluster, and the check that it has no segments. */
final class RemainingSegments {

    @Mixin
    private final ObjectOptions objects = new ObjectOptions();

    @Option(
            names = {"--bucket", "--s3-bucket"},
            paramLabel = "BUCKET",
            description =
                    "Refuse if this bucket holds segments below --prefix, in the given --layout or any known one.")
    private @Nullable String bucket;

    @Mixin
    private final S3Options s3Options = new S3Options();

    @Option(
            names = "--listing",
            paramLabel = "FILE",
            description =
                    "Refuse if this listing of the bucket holds segments: lines of 'aws s3 ls --recursive' or a CSV.")
    private @Nullable Path listing;

    @Option(
            names = "--directory",
            paramLabel = "DIR",
            description = "Refuse if this directory, such as a mounted share, holds segments.")
    private @Nullable Path directory;

    /** Describes the segments that were found; empty if there are none or no storage was named. */
    Optional<String> found() {
        Count count = new Count(objects.layoutOrAll());
        if (bucket != null) {
            try (S3Bucket s3 = s3Options.bucket(bucket, objects.prefix())) {
                count.all(s3);
            }
        }
        if (listing != null) {
            count.all(TextListing.of(listing).below(objects.prefix()));
        }
        if (directory != null) {
            try (DirectorySource files = new DirectorySource(directory, objects.prefix())) {
                count.all(files);
            }
        }
        return count.found();
    }

    /** Counts segments and topics. Only their ids are kept in memory. */
    private static final class Count {
        private final List<ObjectLayout> layouts;
        private final Set<UUID> topics = new HashSet<>();
        private final Set<UUID> segments = new HashSet<>();
        private long bytes;

        Count(List<ObjectLayout> layouts) {
            this.layouts = layouts;
        }

        void all(ObjectListing listed) {
            listed.forEach(this::add);
        }

        private void add(StoredObject object) {
            for (ObjectLayout layout : layouts) {
                Optional<ParsedKey> name = layout.parse(object.key());
                if (name.isPresent()) {
                    add(name.get(), object.size());
                    return;
                }
            }
        }

        private void add(ParsedKey name, long size) {
            segments.add(name.segmentId());
            if (name.topicId() != null) {
                topics.add(name.topicId());
            }
            bytes += size;
        }

        Optional<String> found() {
            return segments.isEmpty()
                    ? Optional.empty()
                    : Optional.of("the remote storage holds " + segments.size() + " segments of " + topics.size()
                            + " topics, " + bytes + " bytes");
        }
    }
}
