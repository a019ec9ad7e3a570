package dev.shelfmark.tool.storage.bucket;

import dev.shelfmark.tool.support.failure.CommandException;
import java.net.URI;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say where the segments are. */
public final class BucketOptions {

    /** A name without a scheme is that of an S3 bucket. No prefix has a query, which would be a signature. */
    private static final Pattern S3 = Pattern.compile("(?:s3://|(?=[^/]*$))(?<name>[\\w.-]+)(?:/(?<prefix>[^?]*))?");

    private static final Pattern GOOGLE = Pattern.compile("gs://(?<name>[\\w.-]+)(?:/(?<prefix>[^?]*))?");
    private static final Pattern AZURE =
            Pattern.compile("azure://(?<account>[\\w.-]+)/(?<name>[\\w$-]+)(?:/(?<prefix>[^?]*))?");

    /** A storage, and the prefix that {@code --bucket} has after its name. */
    private record Address(Location location, @Nullable String prefix) {}

    @Option(
            names = "--bucket",
            paramLabel = "BUCKET",
            description =
                    "Where the segments are: s3://NAME, gs://NAME or azure://ACCOUNT/CONTAINER, each with or without /PREFIX,"
                            + " or a directory, such as /mnt/tiered or ./tiered.")
    private @Nullable String bucket;

    @Option(
            names = "--bucket-from",
            paramLabel = "FILE",
            description = "Instead of --bucket and the options that describe it: a broker's server.properties with the"
                    + " settings of Aiven's plugin. Credentials still come from the environment.")
    private @Nullable Path brokerFile;

    @Option(
            names = "--prefix",
            paramLabel = "PREFIX",
            description = "The RemoteStorageManager's key.prefix. A slash is added if there is a folder of that name.")
    private String prefix = "";

    @Option(
            names = "--layout",
            paramLabel = "NAME",
            description =
                    "How the RemoteStorageManager names its objects: aiven (the default), or a layout from a jar in lib/.")
    private String layout = "aiven";

    @Option(
            names = "--aiven-custom-metadata",
            paramLabel = "FIELDS",
            description =
                    "The value of the plugin's custom.metadata.fields.include, such as REMOTE_SIZE,OBJECT_KEY, or none.")
    private @Nullable String customMetadata;

    @Option(
            names = "--s3-region",
            paramLabel = "REGION",
            description = "The bucket's region; the default comes from the AWS environment.")
    private @Nullable String region;

    @Option(
            names = "--s3-endpoint",
            paramLabel = "URL",
            description = "The address of a storage with S3's API that is not Amazon's. Credentials come from the "
                    + "AWS environment.")
    private @Nullable String s3Endpoint;

    @Option(
            names = "--s3-addressing",
            paramLabel = "STYLE",
            description = "Where requests name the bucket: path, or virtual for the host name. The default is path"
                    + " with --s3-endpoint, and virtual without.")
    private S3Bucket.@Nullable Addressing addressing;

    @Option(
            names = "--azure-endpoint",
            paramLabel = "URL",
            description = "The address of the storage account, if it is not https://ACCOUNT.blob.core.windows.net.")
    private @Nullable String azureEndpoint;

    @Option(
            names = "--gcs-endpoint",
            paramLabel = "URL",
            description = "The address of Google Cloud Storage, if it is not the public one.")
    private @Nullable String gcsEndpoint;

    @Option(
            names = "--inventory",
            paramLabel = "FILE",
            description =
                    "For a bucket that is too large to list: its S3 inventory as .csv or .csv.gz, with the current"
                            + " versions, their size and their last modified date.")
    private @Nullable Path inventory;

    @Option(
            names = "--work-directory",
            paramLabel = "DIR",
            description =
                    "Where temporary files go, about 1 KB for each segment; the default is Java's temporary directory.")
    private Path workDirectory = SpillFile.DEFAULT_DIRECTORY;

    /** Whether the options name a bucket. Fails if they only describe one, so that none is skipped in silence. */
    public boolean given() {
        boolean named = bucket != null || brokerFile != null;
        if (!named && (inventory != null || hasAddressDetails())) {
            throw CommandException.usage("--prefix, --inventory and the options of endpoints need --bucket");
        }
        return named;
    }

    private boolean hasAddressDetails() {
        return !prefix.isEmpty()
                || Stream.of(s3Endpoint, addressing, azureEndpoint, gcsEndpoint).anyMatch(Objects::nonNull);
    }

    /** Returns the directory for temporary files. */
    public Path workDirectory() {
        return workDirectory;
    }

    /** Opens the bucket; fails if the options name none. */
    public Bucket open() {
        return open(System.getenv());
    }

    Bucket open(Map<String, String> environment) {
        SegmentLayout chosen = SegmentLayout.named(layout);
        Inventory listing = inventory == null ? null : new Inventory(inventory);
        if (brokerFile != null) {
            AivenSettings plugin = pluginSettings(brokerFile, chosen);
            String exactPrefix = plugin.prefix();
            Set<AivenCustomMetadata> fields = plugin.customMetadata();
            return new Bucket(plugin.location().open(environment), exactPrefix, chosen, fields, listing, workDirectory);
        }
        if (bucket == null) {
            throw CommandException.usage("--bucket is missing: give s3://NAME, or the path of a directory");
        }
        if (customMetadata != null && !(chosen instanceof AivenLayout)) {
            throw CommandException.usage("--aiven-custom-metadata is for --layout aiven");
        }
        Set<AivenCustomMetadata> fields = customMetadata == null ? null : AivenCustomMetadata.parse(customMetadata);
        Address address = parse(bucket);
        String path = Objects.requireNonNullElse(address.prefix(), "");
        if (!path.isEmpty() && !prefix.isEmpty()) {
            throw CommandException.usage("give the prefix either in --bucket or as --prefix");
        }
        ObjectStorage storage = address.location().open(environment);
        try {
            return new Bucket(storage, exactPrefix(path + prefix, storage), chosen, fields, listing, workDirectory);
        } catch (RuntimeException e) {
            storage.close();
            throw e;
        }
    }

    private AivenSettings pluginSettings(Path file, SegmentLayout chosen) {
        boolean described =
                hasAddressDetails() || Stream.of(bucket, region, customMetadata).anyMatch(Objects::nonNull);
        if (described || !(chosen instanceof AivenLayout)) {
            throw CommandException.usage("--bucket-from takes bucket, prefix, layout, region, endpoint and custom"
                    + " metadata from the file; leave out their options");
        }
        return new AivenSettings(file);
    }

    private Address parse(String text) {
        if (text.startsWith("/") || text.startsWith(".")) {
            return new Address(new Location.Directory(Path.of(text)), null);
        }
        Matcher google = GOOGLE.matcher(text);
        if (google.matches()) {
            URI endpoint = Location.endpoint("--gcs-endpoint", gcsEndpoint);
            return new Address(new Location.Google(google.group("name"), endpoint), google.group("prefix"));
        }
        Matcher azure = AZURE.matcher(text);
        if (azure.matches()) {
            URI endpoint = Location.endpoint("--azure-endpoint", azureEndpoint);
            return new Address(
                    Location.Azure.of(azure.group("account"), azure.group("name"), endpoint), azure.group("prefix"));
        }
        Matcher s3 = S3.matcher(text);
        if (s3.matches()) {
            URI endpoint = Location.endpoint("--s3-endpoint", s3Endpoint);
            S3Bucket.Addressing usual = endpoint == null ? S3Bucket.Addressing.VIRTUAL : S3Bucket.Addressing.PATH;
            return new Address(
                    new Location.S3(s3.group("name"), region, endpoint, Objects.requireNonNullElse(addressing, usual)),
                    s3.group("prefix"));
        }
        // Not quoted, because it may have a login or a signature in it.
        throw CommandException.usage("--bucket is neither s3://NAME, gs://NAME, azure://ACCOUNT/CONTAINER nor a path"
                + " that begins with / or ./; credentials belong in the environment (docs/bucket.md#credentials)");
    }

    /** People leave out a folder's slash, but a plugin's prefix need not end with one. */
    private static String exactPrefix(String given, ObjectStorage storage) {
        boolean withoutSlash = !given.isEmpty() && !given.endsWith("/");
        return withoutSlash && storage.list(given + "/").findAny().isPresent() ? given + "/" : given;
    }
}
