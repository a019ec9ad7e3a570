package dev.shelfmark.tool.bucket;

import java.net.URI;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say where an S3 bucket is. */
public final class S3Options {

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
    private @Nullable URI endpoint;

    /**
     * Creates a client for a bucket without connecting.
     *
     * @param prefix lists only objects whose keys begin with it
     */
    public S3Bucket bucket(String name, String prefix) {
        return new S3Bucket(name, prefix, region, endpoint);
    }
}
