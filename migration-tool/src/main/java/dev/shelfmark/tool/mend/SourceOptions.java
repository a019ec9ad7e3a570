package dev.shelfmark.tool.mend;

import dev.shelfmark.tool.bucket.BucketSource;
import dev.shelfmark.tool.bucket.DirectorySource;
import dev.shelfmark.tool.bucket.ListedSource;
import dev.shelfmark.tool.bucket.ObjectSource;
import dev.shelfmark.tool.bucket.ObjectStorage;
import dev.shelfmark.tool.bucket.S3Options;
import dev.shelfmark.tool.bucket.TextListing;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that say where the segments are. */
public final class SourceOptions {

    @Option(
            names = {"--bucket", "--s3-bucket"},
            paramLabel = "BUCKET",
            description = "The bucket that holds the segments, on S3 or a storage with its API.")
    private @Nullable String bucket;

    @Mixin
    private final S3Options s3Options = new S3Options();

    @Option(
            names = "--directory",
            paramLabel = "DIR",
            description = "The directory that holds the segments, such as a mounted share.")
    private @Nullable Path directory;

    @Option(
            names = "--listing",
            paramLabel = "FILE",
            description = "A listing of the objects: lines of 'aws s3 ls --recursive' (times are taken as of this "
                    + "machine's time zone), or an S3 inventory or other CSV. Needs --objects.")
    private @Nullable Path listing;

    @Option(
            names = "--objects",
            paramLabel = "DIR",
            description = "With --listing: copies of the objects that are read, each at the path that is its key.")
    private @Nullable Path objects;

    @Option(
            names = "--prefix",
            paramLabel = "PREFIX",
            defaultValue = "",
            description = "Only objects whose keys begin with PREFIX: the RemoteStorageManager's key.prefix.")
    private String prefix = "";

    /** Opens the storage that the options name, for deleting in it too. Returns null if they name none. */
    public @Nullable ObjectStorage openStorage() {
        if (listing != null || objects != null) {
            throw ToolFailure.usage("nothing can be deleted in a listing: give --bucket BUCKET or --directory DIR");
        }
        if (bucket == null && directory == null) {
            return null;
        }
        return open() instanceof ObjectStorage storage ? storage : null;
    }

    public String prefix() {
        return prefix;
    }

    /** Opens the storage or listing that the options name. */
    public ObjectSource open() {
        if (Stream.of(bucket, directory, listing).filter(Objects::nonNull).count() != 1) {
            throw ToolFailure.usage("no remote storage given: add --bucket BUCKET, --directory DIR or --listing FILE");
        }
        if ((listing == null) != (objects == null)) {
            throw ToolFailure.usage("--listing FILE and --objects DIR are given together");
        }
        if (bucket != null) {
            return new BucketSource(s3Options.bucket(bucket, prefix));
        } else if (directory != null) {
            return new DirectorySource(directory, prefix);
        }
        return new ListedSource(
                TextListing.of(Objects.requireNonNull(listing)), Objects.requireNonNull(objects), prefix);
    }
}
