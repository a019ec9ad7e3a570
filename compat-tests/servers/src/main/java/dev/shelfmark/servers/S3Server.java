package dev.shelfmark.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.gaul.s3proxy.S3ErrorCode;
import org.gaul.s3proxy.S3Proxy;
import org.gaul.s3proxy.S3ProxyException;
import org.gaul.s3proxy.blobstore.ForwardingBlobStore;
import org.gaul.s3proxy.blobstore.SdkResponses;
import org.gaul.s3proxy.nio2blob.FilesystemNio2BlobStore;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.services.s3.model.DeleteObjectRequest;
import software.amazon.awssdk.services.s3.model.DeleteObjectResponse;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.InvalidObjectStateException;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.S3Object;

/** S3Proxy with one bucket. The bucket is a directory, and its objects are the files there. */
public final class S3Server implements AutoCloseable {

    /** The maximum number of keys in a page of a listing. */
    public volatile int pageSize = 1_000;

    /** The order of the keys in a listing. Not every storage sorts them. */
    public volatile Comparator<String> keyOrder = Comparator.naturalOrder();

    /** Whether the prefix of a listing must end with a slash, as in a directory bucket of S3 Express One Zone. */
    public volatile boolean listsFoldersOnly;

    /** Whether lists are refused. */
    public volatile boolean denying;

    /** Keys of objects that can be listed, but not read. */
    public final Set<String> archived = ConcurrentHashMap.newKeySet();

    /** Keys that were read. */
    public final List<String> read = new CopyOnWriteArrayList<>();

    /** Keys that were deleted. */
    public final List<String> deleted = new CopyOnWriteArrayList<>();

    private final Path bucket;
    private final S3Proxy proxy;

    /**
     * Starts the server, and sets AWS credentials as system properties until it is closed.
     *
     * @param bucket the bucket's directory, whose name is the bucket's name
     */
    public S3Server(Path bucket) {
        System.setProperty("aws.accessKeyId", "AKIDTEST");
        System.setProperty("aws.secretAccessKey", "of-no-worth");
        this.bucket = bucket;
        try {
            Files.createDirectories(bucket);
            proxy = S3Proxy.builder()
                    .endpoint(URI.create("http://127.0.0.1:0"))
                    .blobStore(new Objects(bucket.resolveSibling("")))
                    .build();
            proxy.start();
        } catch (Exception e) {
            throw new IllegalStateException("S3Proxy does not start", e);
        }
    }

    /** Returns the address for {@code --bucket-endpoint}. */
    public URI endpoint() {
        return URI.create("http://127.0.0.1:" + proxy.getPort());
    }

    /** Writes an object. */
    public void put(String key, String content, Instant lastModified) {
        Path file = file(key);
        try {
            Files.createDirectories(file.resolveSibling(""));
            Files.writeString(file, content);
            Files.setLastModifiedTime(file, FileTime.from(lastModified));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + file, e);
        }
    }

    /** Returns the file that stores an object. */
    public Path file(String key) {
        return bucket.resolve(key);
    }

    @Override
    public void close() {
        try {
            proxy.stop();
        } catch (Exception e) {
            throw new IllegalStateException("S3Proxy does not stop", e);
        }
        System.clearProperty("aws.accessKeyId");
        System.clearProperty("aws.secretAccessKey");
    }

    /** Applies the faults and records the requests. */
    private final class Objects extends ForwardingBlobStore {

        /** Caches each listing across its pages. S3Proxy would walk the whole directory for each page. */
        private final Map<ListObjectsV2Request, List<S3Object>> listed = new ConcurrentHashMap<>();

        Objects(Path buckets) {
            super(new FilesystemNio2BlobStore(buckets.toString()));
        }

        @Override
        public ListObjectsV2Response list(ListObjectsV2Request request) {
            if (denying) {
                throw new S3ProxyException(S3ErrorCode.ACCESS_DENIED);
            }
            if (listsFoldersOnly
                    && request.prefix() != null
                    && !request.prefix().matches("(.*/)?")) {
                throw new S3ProxyException(S3ErrorCode.INVALID_REQUEST);
            }
            if (request.delimiter() != null) {
                return super.list(request);
            }
            ListObjectsV2Request whole =
                    request.toBuilder().maxKeys(null).continuationToken(null).build();
            String after = request.continuationToken();
            if (after == null) {
                listed.put(
                        whole,
                        super.list(whole).contents().stream()
                                .sorted(Comparator.comparing(S3Object::key, keyOrder))
                                .toList());
            }
            List<S3Object> rest = listed.getOrDefault(whole, List.of()).stream()
                    .filter(object -> after == null || keyOrder.compare(object.key(), after) > 0)
                    .limit(pageSize + 1L)
                    .toList();
            boolean more = rest.size() > pageSize;
            List<S3Object> page = more ? rest.subList(0, pageSize) : rest;
            return SdkResponses.objectsPage(
                    page, List.of(), more ? page.get(pageSize - 1).key() : null);
        }

        @Override
        public ResponseInputStream<GetObjectResponse> getBlob(GetObjectRequest request) {
            if (archived.contains(request.key())) {
                throw InvalidObjectStateException.builder()
                        .statusCode(403)
                        .awsErrorDetails(AwsErrorDetails.builder()
                                .errorCode("InvalidObjectState")
                                .build())
                        .build();
            }
            read.add(request.key());
            return super.getBlob(request);
        }

        @Override
        public DeleteObjectResponse removeBlob(DeleteObjectRequest request) {
            deleted.add(request.key());
            return super.removeBlob(request);
        }
    }
}
