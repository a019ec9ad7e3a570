package dev.shelfmark.tool.storage.bucket;

import com.google.common.base.Splitter;
import dev.shelfmark.tool.storage.reader.StoragePlugin;
import dev.shelfmark.tool.support.cli.ConfigFile;
import dev.shelfmark.tool.support.failure.CommandException;
import java.net.URI;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Reads from a broker's configuration file where Aiven's plugin keeps its objects. We never use the credentials in that
 * file.
 */
public final class AivenSettings {

    private final Path file;
    private final Map<String, Object> settings;

    /**
     * Reads a broker's {@code server.properties}, and resolves its placeholders.
     *
     * @throws CommandException if the file does not configure a storage plugin
     */
    public AivenSettings(Path file) {
        this.file = file;
        this.settings = StoragePlugin.settings(file.toString(), Utils.propsToStringMap(ConfigFile.properties(file)));
    }

    /** Returns the exact prefix that the plugin puts before every key. */
    public String prefix() {
        return Objects.requireNonNullElse(optional("key.prefix"), "");
    }

    Set<AivenCustomMetadata> customMetadata() {
        return AivenCustomMetadata.parse(Objects.requireNonNullElse(optional("custom.metadata.fields.include"), ""));
    }

    Location location() {
        if ("iceberg".equalsIgnoreCase(optional("segment.format"))) {
            throw CommandException.usage(file + " sets segment.format=iceberg, whose objects this command cannot list");
        }
        String backEnd = Objects.requireNonNullElse(optional("storage.backend.class"), "");
        return switch (backEnd.replace("io.aiven.kafka.tieredstorage.storage.", "")) {
            case "s3.S3Storage" -> s3();
            case "azure.AzureBlobStorage" -> azure();
            case "gcs.GcsStorage" ->
                new Location.Google(required("storage.gcs.bucket.name"), endpoint("storage.gcs.endpoint.url"));
            case "filesystem.FileSystemStorage" -> new Location.Directory(Path.of(required("storage.root")));
            default ->
                throw CommandException.usage("storage.backend.class in " + file
                        + " is not a storage backend of Aiven's plugin; give the bucket's address instead");
        };
    }

    /** Opens the plugin's bucket with credentials from the AWS environment. Returns empty if the backend is not S3. */
    public Optional<S3Bucket> openS3() {
        if (!Objects.requireNonNullElse(optional("storage.backend.class"), "").endsWith(".s3.S3Storage")) {
            return Optional.empty();
        }
        Location.S3 s3 = s3();
        return Optional.of(new S3Bucket(s3.bucket(), s3.region(), s3.endpoint(), s3.addressing()));
    }

    private Location.S3 s3() {
        boolean pathStyle = Boolean.parseBoolean(optional("storage.s3.path.style.access.enabled"));
        return new Location.S3(
                required("storage.s3.bucket.name"),
                optional("storage.s3.region"),
                endpoint("storage.s3.endpoint.url"),
                pathStyle ? S3Bucket.Addressing.PATH : S3Bucket.Addressing.VIRTUAL);
    }

    private Location azure() {
        String container = required("storage.azure.container.name");
        String connectionString = optional("storage.azure.connection.string");
        if (connectionString != null) {
            return AzureContainer.locate(connectionString, container)
                    .orElseThrow(() -> CommandException.usage(file + ": storage.azure.connection.string is malformed"));
        }
        URI endpoint = endpoint("storage.azure.endpoint.url");
        if (endpoint != null && optional("storage.azure.account.name") == null) {
            // With a shared access signature, the plugin needs no account name, so take the name from the host.
            return Location.Azure.of(
                    Splitter.on('.').splitToList(endpoint.getHost()).get(0), container, endpoint);
        }
        return Location.Azure.of(required("storage.azure.account.name"), container, endpoint);
    }

    private @Nullable URI endpoint(String key) {
        return Location.endpoint(file + ": " + key, optional(key));
    }

    private String required(String key) {
        String value = optional(key);
        if (value == null) {
            throw CommandException.usage(file + " does not set the storage plugin's " + key);
        }
        return value;
    }

    /** Returns a setting, or null if it is empty or not set. The value is trimmed, as Kafka would trim it. */
    private @Nullable String optional(String key) {
        String value = Objects.toString(settings.get(key), "").trim();
        if (value.contains("${")) {
            throw CommandException.usage(file + ": the placeholder in the storage plugin's " + key
                    + " was not resolved. Check config.providers, and run the command on a machine where the"
                    + " provider can find the value");
        }
        return value.isEmpty() ? null : value;
    }
}
