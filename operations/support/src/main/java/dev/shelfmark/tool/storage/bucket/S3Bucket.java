package dev.shelfmark.tool.storage.bucket;

import dev.shelfmark.errors.Causes;
import dev.shelfmark.tool.support.aws.AwsLogin;
import dev.shelfmark.tool.support.failure.CommandException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.DeleteMarkerEntry;
import software.amazon.awssdk.services.s3.model.EncodingType;
import software.amazon.awssdk.services.s3.model.InvalidObjectStateException;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * A bucket in S3 or an S3-compatible storage. {@link AwsLogin} chooses the credentials. Each request ends
 * within a minute, including retries. Listing needs {@code s3:ListBucket}, reading {@code s3:GetObject}, and deleting
 * {@code s3:DeleteObject}.
 */
public final class S3Bucket implements ObjectStorage {

    /** Where the bucket's name appears in a request's URL. */
    public enum Addressing {
        /** In the path: {@code https://host/bucket/key}. */
        PATH,
        /** In the host name, unless the endpoint is an IP address: {@code https://bucket.host/key}. */
        VIRTUAL
    }

    private static final Duration CALL_LIMIT = Duration.ofMinutes(1);
    private static final Duration ATTEMPT_LIMIT = Duration.ofSeconds(20);
    /** The maximum number of concurrent requests. The SDK's default is lower than what an operator may ask for. */
    public static final int MOST_CONNECTIONS = 256;

    private static final AwsRegionProviderChain REGION_ELSEWHERE = new AwsRegionProviderChain(
            new SystemSettingsRegionProvider(), new AwsProfileRegionProvider(), () -> Region.US_EAST_1);

    private final S3Client client;
    private final String bucket;
    private final String addressingStyle;

    /**
     * The address of the latest request, for error messages. We record it because the SDK derives the address from the
     * region, the addressing style, and variables such as AWS_ENDPOINT_URL.
     */
    private volatile @Nullable String calledAddress;

    /**
     * Creates a client without connecting.
     *
     * @param region the bucket's region, or null to take it from the environment
     * @param endpoint the URL of a storage other than Amazon's, or null. If no region is configured anywhere, requests
     *     to this endpoint are signed for us-east-1
     */
    public S3Bucket(String bucket, @Nullable String region, @Nullable URI endpoint, Addressing addressing) {
        this.bucket = bucket;
        this.addressingStyle = endpoint == null
                ? ""
                : " (addressing style " + addressing.name().toLowerCase(Locale.ROOT) + ")";
        try {
            S3ClientBuilder builder = S3Client.builder()
                    .credentialsProvider(AwsLogin.fromEnvironment())
                    .forcePathStyle(addressing == Addressing.PATH)
                    .httpClientBuilder(Apache5HttpClient.builder().maxConnections(MOST_CONNECTIONS))
                    .overrideConfiguration(limits -> limits.apiCallTimeout(CALL_LIMIT)
                            .apiCallAttemptTimeout(ATTEMPT_LIMIT)
                            .addExecutionInterceptor(new AddressRecorder()));
            if (region != null || endpoint != null) {
                builder.region(region != null ? Region.of(region) : REGION_ELSEWHERE.getRegion());
            }
            if (endpoint != null) {
                builder.endpointOverride(endpoint);
            }
            this.client = builder.build();
        } catch (SdkException e) {
            String why = String.valueOf(e.getMessage()).startsWith("Unable to load region")
                    ? "the AWS environment names no region; give --s3-region"
                    : Causes.describeRoot(e);
            throw CommandException.usage("no client for bucket " + bucket + ": " + why, e);
        }
    }

    @Override
    public Stream<StoredObject> list(String prefix) {
        // Directory buckets only accept prefixes that end with a slash, so list the whole folder and filter.
        String below = isDirectoryBucket() ? prefix.substring(0, prefix.lastIndexOf('/') + 1) : prefix;
        return Stream.iterate(page(below, null, null), Objects::nonNull, page -> pageAfter(below, page))
                .flatMap(page -> page.contents().stream())
                .filter(object -> object.key().startsWith(prefix))
                .map(object -> new StoredObject(object.key(), object.size(), object.lastModified()));
    }

    /** Amazon reserves these suffixes for the buckets of S3 Express One Zone, and for their access points. */
    private boolean isDirectoryBucket() {
        return bucket.endsWith("--x-s3") || bucket.endsWith("--xa-s3");
    }

    @Override
    public List<String> folders(String folder) {
        return page(folder, "/", null).commonPrefixes().stream()
                .map(CommonPrefix::prefix)
                .toList();
    }

    private @Nullable ListObjectsV2Response pageAfter(String below, ListObjectsV2Response page) {
        String next = page.nextContinuationToken();
        if (next == null && Boolean.TRUE.equals(page.isTruncated())) {
            throw CommandException.storage(
                    "the listing of bucket " + bucket
                            + " is incomplete: the storage reported more objects, but did not return a continuation token",
                    new IllegalStateException("truncated, without a continuation token"));
        }
        return next == null ? null : page(below, null, next);
    }

    private ListObjectsV2Response page(String below, @Nullable String delimiter, @Nullable String from) {
        try {
            // Without the encoding, one key with a control character makes the whole page invalid XML.
            return client.listObjectsV2(request -> request.bucket(bucket)
                    .prefix(below)
                    .delimiter(delimiter)
                    .encodingType(EncodingType.URL)
                    .continuationToken(from));
        } catch (SdkException e) {
            throw failure("list", "s3:ListBucket", e);
        }
    }

    @Override
    public InputStream open(String key) throws NoSuchFileException, UnreadableSegmentException {
        try {
            return client.getObject(request -> request.bucket(bucket).key(key));
        } catch (NoSuchKeyException e) {
            throw new NoSuchFileException(key);
        } catch (InvalidObjectStateException e) {
            throw new UnreadableSegmentException(key + " is archived; restore it first", e);
        } catch (SdkException e) {
            throw failure("read " + key, "s3:GetObject", e);
        }
    }

    @Override
    public void delete(String key) {
        try {
            client.deleteObject(request -> request.bucket(bucket).key(key));
        } catch (SdkException e) {
            throw failure("delete " + key, "s3:DeleteObject", e);
        }
    }

    /**
     * Restores a deleted object in a versioned bucket by removing its delete markers. There may be several, because
     * each repeated deletion adds one. Does nothing if there are none.
     */
    public void undelete(String key) {
        try {
            List<DeleteMarkerEntry> markers =
                    client
                            .listObjectVersionsPaginator(
                                    request -> request.bucket(bucket).prefix(key))
                            .deleteMarkers()
                            .stream()
                            .filter(marker -> marker.key().equals(key))
                            .toList();
            for (DeleteMarkerEntry marker : markers) {
                client.deleteObject(request -> request.bucket(bucket).key(key).versionId(marker.versionId()));
            }
        } catch (SdkException e) {
            throw failure("undelete " + key, "s3:ListBucketVersions and s3:DeleteObjectVersion", e);
        }
    }

    private CommandException failure(String action, String permission, SdkException e) {
        String where = "bucket " + bucket + (calledAddress == null ? "" : " at " + calledAddress + addressingStyle);
        String why;
        if (e instanceof S3Exception answer) {
            why = describe(answer, isDirectoryBucket() ? "s3express:CreateSession" : permission);
        } else if (e instanceof AwsLogin.Failed) {
            why = String.valueOf(e.getMessage());
        } else if (String.valueOf(e.getMessage()).startsWith("Unable to load credentials")) {
            // Replace the SDK's message, which has a paragraph for each place that it has tried.
            why = "found no AWS credentials (--debug shows where the SDK has looked)" + StorageErrors.CREDENTIALS;
        } else {
            why = Causes.describeRoot(e);
        }
        return StorageErrors.of(action, where, why, e);
    }

    private static String describe(S3Exception answer, String permission) {
        AwsErrorDetails details = answer.awsErrorDetails();
        String status = "status " + answer.statusCode();
        if (details == null || details.errorCode() == null) {
            return status;
        }
        String advice = switch (details.errorCode()) {
            case "AccessDenied" -> "; the login needs " + permission + StorageErrors.CREDENTIALS;
            case "InvalidAccessKeyId", "ExpiredToken", "InvalidToken" -> StorageErrors.CREDENTIALS;
            case "PermanentRedirect", "AuthorizationHeaderMalformed" ->
                details.sdkHttpResponse()
                        .firstMatchingHeader("x-amz-bucket-region")
                        .map(region -> "; the bucket is in the region " + region)
                        .orElse("");
            default -> "";
        };
        String message = details.errorMessage() == null ? "" : " (" + details.errorMessage() + ")";
        return status + ", " + details.errorCode() + message + advice;
    }

    private final class AddressRecorder implements ExecutionInterceptor {
        @Override
        public void beforeTransmission(Context.BeforeTransmission context, ExecutionAttributes attributes) {
            SdkHttpRequest request = context.httpRequest();
            calledAddress = request.protocol() + "://" + request.getUri().getAuthority();
        }
    }

    @Override
    public void close() {
        client.close();
    }

    @Override
    public String toString() {
        return "s3://" + bucket;
    }
}
