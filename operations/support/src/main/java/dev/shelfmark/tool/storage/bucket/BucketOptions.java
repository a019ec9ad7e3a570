package dev.shelfmark.tool.storage.bucket;

import dev.shelfmark.tool.support.cli.CommandKeys;
import dev.shelfmark.tool.support.cli.ConfigOption;
import dev.shelfmark.tool.support.failure.CommandException;
import java.io.File;
import java.net.URI;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options that say where the segments are. */
public final class BucketOptions {

    /**
     * A name without a scheme is taken as an S3 bucket. Prefixes must not contain "?", since a query may be a secret.
     */
    private static final Pattern S3 = Pattern.compile("(?:s3://|(?=[^/]*$))(?<name>[\\w.-]+)(?:/(?<prefix>[^?]*))?");

    private static final Pattern GOOGLE = Pattern.compile("gs://(?<name>[\\w.-]+)(?:/(?<prefix>[^?]*))?");
    private static final Pattern AZURE =
            Pattern.compile("azure://(?<account>[\\w.-]+)/(?<name>[\\w$-]+)(?:/(?<prefix>[^?]*))?");

    /** A parsed {@code --bucket}: the storage's location, and the prefix that follows its name, if there is one. */
    private record Address(Location location, @Nullable String prefix) {}

    /** The bucket's settings, combined from the command line and the configuration file. */
    private record Description(
            @Nullable String bucket,
            String prefix,
            @Nullable String endpoint,
            @Nullable String region,
            @Nullable String addressing,
            String layout,
            @Nullable String customMetadata) {

        boolean hasAddressDetails() {
            return !prefix.isEmpty() || endpoint != null || addressing != null;
        }
    }

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--bucket",
            paramLabel = "BUCKET",
            description = "Where the segments are stored: s3://NAME, gs://NAME or azure://ACCOUNT/CONTAINER,"
                    + " optionally followed by /PREFIX. You can also give a directory such as ./tiered, a"
                    + " broker's server.properties with the settings of Aiven's plugin, or none. Credentials"
                    + " come from the environment.%nIn the file: bucket.")
    private @Nullable String bucket;

    @Option(
            names = "--prefix",
            paramLabel = "PREFIX",
            description =
                    "The storage plugin's key.prefix. A slash is added if there is a folder of that name.%nIn the file: bucket.prefix.")
    private @Nullable String prefix;

    @Option(
            names = "--bucket-endpoint",
            paramLabel = "URL",
            description =
                    "The storage's address, if it is not the public one of Amazon, Google or Azure.%nIn the file: bucket.endpoint.")
    private @Nullable String endpoint;

    @Option(
            names = "--s3-region",
            paramLabel = "REGION",
            description =
                    "The bucket's region; the default comes from the AWS environment.%nIn the file: bucket.s3.region.")
    private @Nullable String region;

    @Option(
            names = "--s3-addressing",
            paramLabel = "STYLE",
            description = "How requests address the bucket: path, or virtual to put it in the host name. The"
                    + " default is path if an endpoint is set, and otherwise virtual.%nIn the file:"
                    + " bucket.s3.addressing.")
    private @Nullable String addressing;

    @Option(
            names = "--layout",
            paramLabel = "NAME",
            description =
                    "How the storage plugin names its objects: aiven (the default), or a layout from a jar in lib/.%nIn the file: bucket.layout.")
    private @Nullable String layout;

    @Option(
            names = "--aiven-custom-metadata",
            paramLabel = "FIELDS",
            description =
                    "The storage plugin's custom.metadata.fields.include, such as REMOTE_SIZE,OBJECT_KEY, or none.%nIn the file: bucket.aiven.custom.metadata.")
    private @Nullable String customMetadata;

    @Option(
            names = "--inventory",
            paramLabel = "FILE",
            description = "Use this S3 inventory (.csv or .csv.gz) instead of listing a very large bucket. It must"
                    + " be one recent report of the current versions, with their size and last modified date.")
    private @Nullable Path inventory;

    @Option(
            names = "--work-directory",
            paramLabel = "DIR",
            description = "The directory for temporary files, which take about 1 KB per segment. The default is"
                    + " Java's temporary directory.")
    private Path workDirectory = SpillFile.DEFAULT_DIRECTORY;

    private boolean usesFile = true;
    private Consumer<Path> brokersFileCheck = file -> {};

    /** Lets a check refuse a broker's file that is given as the bucket, by throwing before the file is read. */
    public BucketOptions checkingBrokersFile(Consumer<Path> check) {
        brokersFileCheck = check;
        return this;
    }

    /** Ignores the configuration file's bucket, so that only a bucket on the command line counts. */
    public void ignoreFile() {
        usesFile = false;
    }

    /** Whether the bucket comes from the configuration file rather than from the command line. */
    public boolean isFromFile() {
        return bucket == null && given();
    }

    /**
     * Whether a bucket was given. Fails if options such as {@code --prefix} are given without a bucket, because the
     * operator evidently expects one to be read.
     */
    public boolean given() {
        Description described = description();
        if (described.bucket() == null && (inventory != null || described.hasAddressDetails())) {
            throw CommandException.usage("--prefix, --inventory and the endpoint options need --bucket");
        }
        return described.bucket() != null && !described.bucket().equals(CommandKeys.NONE);
    }

    /** Whether the operator has chosen {@code none} as the bucket. */
    public boolean isNone() {
        return CommandKeys.NONE.equals(description().bucket());
    }

    private Description description() {
        return new Description(
                orFile(bucket, CommandKeys.BUCKET),
                Objects.requireNonNullElse(orFile(prefix, CommandKeys.BUCKET_PREFIX), ""),
                orFile(endpoint, CommandKeys.BUCKET_ENDPOINT),
                orFile(region, CommandKeys.BUCKET_REGION),
                orFile(addressing, CommandKeys.BUCKET_ADDRESSING),
                Objects.requireNonNullElse(orFile(layout, CommandKeys.BUCKET_LAYOUT), "aiven"),
                orFile(customMetadata, CommandKeys.BUCKET_CUSTOM_METADATA));
    }

    /**
     * Returns an option's value, falling back to the configuration file. The file is ignored if {@code --bucket} was
     * given, because its settings describe a different bucket.
     */
    private @Nullable String orFile(@Nullable String option, String key) {
        return option == null && bucket == null && usesFile
                ? ConfigOption.of(spec).setting(key).orElse(null)
                : option;
    }

    /** Whether an inventory replaces the listing. */
    public boolean hasInventory() {
        return inventory != null;
    }

    /** Returns the directory for temporary files. */
    public Path workDirectory() {
        return workDirectory;
    }

    /** Opens the bucket; fails if none is named. */
    public Bucket open() {
        return open(System.getenv());
    }

    Bucket open(Map<String, String> environment) {
        Description described = description();
        SegmentLayout chosen = SegmentLayout.named(described.layout());
        Inventory listing = inventory == null ? null : new Inventory(inventory);
        String named = described.bucket();
        if (named == null || !given()) {
            throw CommandException.usage("--bucket is missing: give s3://NAME, or the path of a directory");
        }
        if (isBrokersFile(named)) {
            brokersFileCheck.accept(Path.of(named));
            AivenSettings plugin = pluginSettings(Path.of(named), described, chosen);
            String exactPrefix = plugin.prefix();
            Set<AivenCustomMetadata> fields = plugin.customMetadata();
            return new Bucket(plugin.location().open(environment), exactPrefix, chosen, fields, listing, workDirectory);
        }
        Set<AivenCustomMetadata> fields = customMetadata(described, chosen);
        Address address = parse(named, described);
        String path = Objects.requireNonNullElse(address.prefix(), "");
        if (!path.isEmpty() && !described.prefix().isEmpty()) {
            throw CommandException.usage("give the prefix either in --bucket or as --prefix");
        }
        ObjectStorage storage = address.location().open(environment);
        try {
            return new Bucket(
                    storage, exactPrefix(path + described.prefix(), storage), chosen, fields, listing, workDirectory);
        } catch (RuntimeException e) {
            storage.close();
            throw e;
        }
    }

    /**
     * Whether {@code --bucket} names a broker's configuration file. A file that does not exist is recognised by its
     * suffix, so that a mistyped path is not taken for an S3 bucket.
     */
    private static boolean isBrokersFile(String named) {
        File file = new File(named);
        return file.exists() ? !file.isDirectory() : named.endsWith(".properties") && !named.contains("://");
    }

    private static AivenSettings pluginSettings(Path file, Description described, SegmentLayout chosen) {
        if (described.hasAddressDetails()
                || described.region() != null
                || described.customMetadata() != null
                || !(chosen instanceof AivenLayout)) {
            throw CommandException.usage(
                    file + " already provides the bucket's prefix, layout, region, endpoint and custom metadata, so"
                            + " leave out the corresponding options and keys");
        }
        return new AivenSettings(file);
    }

    private static @Nullable Set<AivenCustomMetadata> customMetadata(Description described, SegmentLayout chosen) {
        if (described.customMetadata() == null) {
            return null;
        }
        if (!(chosen instanceof AivenLayout)) {
            throw CommandException.usage("--aiven-custom-metadata is for --layout aiven");
        }
        return AivenCustomMetadata.parse(described.customMetadata());
    }

    private static Address parse(String text, Description described) {
        if (text.startsWith("/") || text.startsWith(".")) {
            return new Address(new Location.Directory(Path.of(text)), null);
        }
        URI endpoint = Location.endpoint("--bucket-endpoint", described.endpoint());
        Matcher google = GOOGLE.matcher(text);
        if (google.matches()) {
            return new Address(new Location.Google(google.group("name"), endpoint), google.group("prefix"));
        }
        Matcher azure = AZURE.matcher(text);
        if (azure.matches()) {
            return new Address(
                    Location.Azure.of(azure.group("account"), azure.group("name"), endpoint), azure.group("prefix"));
        }
        Matcher s3 = S3.matcher(text);
        if (s3.matches()) {
            return new Address(
                    new Location.S3(s3.group("name"), described.region(), endpoint, addressing(described)),
                    s3.group("prefix"));
        }
        // Do not quote the value, because it may contain a login or a signature.
        throw CommandException.usage(
                "--bucket must be s3://NAME, gs://NAME, azure://ACCOUNT/CONTAINER, a file, or a path"
                        + " that begins with / or ./; credentials belong in the environment"
                        + " (docs/reference/bucket.md#credentials)");
    }

    private static S3Bucket.Addressing addressing(Description described) {
        String usual = described.endpoint() == null ? "virtual" : "path";
        return switch (Objects.requireNonNullElse(described.addressing(), usual).toLowerCase(Locale.ROOT)) {
            case "path" -> S3Bucket.Addressing.PATH;
            case "virtual" -> S3Bucket.Addressing.VIRTUAL;
            default -> throw CommandException.usage("--s3-addressing must be path or virtual");
        };
    }

    /**
     * Appends a slash if the prefix names a folder. People often leave the slash out, but we cannot always add it,
     * because a plugin's prefix does not have to end with one.
     */
    private static String exactPrefix(String given, ObjectStorage storage) {
        boolean withoutSlash = !given.isEmpty() && !given.endsWith("/");
        return withoutSlash && storage.list(given + "/").findAny().isPresent() ? given + "/" : given;
    }

    /**
     * Returns the configuration file's bucket, for commands that do not have these options, or empty if there is none.
     */
    public static Optional<BucketOptions> inFile(CommandSpec command) {
        BucketOptions ofFile = new BucketOptions();
        ofFile.spec = command;
        return Optional.of(ofFile).filter(BucketOptions::given);
    }

    /** Returns the prefix of all keys. This may send a request to find out whether the prefix is a folder. */
    public String readPrefix() {
        try (Bucket opened = open()) {
            return opened.prefix();
        }
    }
}
