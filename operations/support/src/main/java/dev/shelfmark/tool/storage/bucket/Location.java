package dev.shelfmark.tool.storage.bucket;

import dev.shelfmark.tool.support.failure.CommandException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The address of a bucket, a container or a directory, without a prefix and without credentials. */
sealed interface Location {

    /** Creates the storage's client, with credentials from the environment. */
    ObjectStorage open(Map<String, String> environment);

    /**
     * Validates the URL of a storage endpoint, and returns it without its query and login, which may be secret.
     *
     * @param source the name of the option or setting, for the error message
     */
    static @Nullable URI endpoint(String source, @Nullable String url) {
        if (url == null) {
            return null;
        }
        String wrong = source + " is not a URL such as https://storage.example.com or http://localhost:9000";
        try {
            URI parsed = new URI(url);
            if (parsed.getHost() == null
                    && String.valueOf(parsed.getRawAuthority()).matches(".*_[^@]*")) {
                throw CommandException.usage(
                        source + ": Java accepts no underscore in a host name, so use an alias or the IP address");
            }
            if (parsed.getHost() == null || !Set.of("http", "https").contains(String.valueOf(parsed.getScheme()))) {
                throw CommandException.usage(wrong);
            }
            return new URI(parsed.getScheme(), null, parsed.getHost(), parsed.getPort(), parsed.getPath(), null, null);
        } catch (URISyntaxException e) {
            // Leave out the cause, because it quotes the URL.
            throw CommandException.usage(wrong);
        }
    }

    /** A local or mounted directory. */
    record Directory(Path path) implements Location {
        @Override
        public ObjectStorage open(Map<String, String> environment) {
            return new DirectoryStorage(path);
        }
    }

    /** A bucket in S3 or an S3-compatible storage. */
    record S3(
            String bucket,
            @Nullable String region,
            @Nullable URI endpoint,
            S3Bucket.Addressing addressing) implements Location {
        @Override
        public ObjectStorage open(Map<String, String> environment) {
            return new S3Bucket(bucket, region, endpoint, addressing);
        }
    }

    /** A container in Azure Blob Storage. The endpoint is that of the storage account. */
    record Azure(URI endpoint, String account, String container) implements Location {

        static Azure of(String account, String container, @Nullable URI endpoint) {
            if (!account.matches("[a-z0-9]+")) {
                throw CommandException.usage("'" + account + "' is not the name of a storage account on Azure");
            }
            return new Azure(
                    endpoint != null ? endpoint : URI.create("https://" + account + ".blob.core.windows.net"),
                    account,
                    container);
        }

        @Override
        public ObjectStorage open(Map<String, String> environment) {
            return new AzureContainer(this, environment);
        }
    }

    /** A bucket in Google Cloud Storage. */
    record Google(String bucket, @Nullable URI endpoint) implements Location {
        @Override
        public ObjectStorage open(Map<String, String> environment) {
            return new GoogleBucket(bucket, endpoint);
        }
    }
}
