package dev.shelfmark.tool.storage.bucket;

import com.azure.core.http.jdk.httpclient.JdkHttpClientBuilder;
import com.azure.core.http.rest.PagedResponse;
import com.azure.core.util.Context;
import com.azure.identity.DefaultAzureCredentialBuilder;
import com.azure.storage.blob.BlobContainerClient;
import com.azure.storage.blob.BlobServiceClient;
import com.azure.storage.blob.BlobServiceClientBuilder;
import com.azure.storage.blob.models.BlobErrorCode;
import com.azure.storage.blob.models.BlobItem;
import com.azure.storage.blob.models.BlobStorageException;
import com.azure.storage.blob.models.ListBlobsOptions;
import com.azure.storage.common.StorageSharedKeyCredential;
import com.azure.storage.common.policy.RequestRetryOptions;
import com.azure.storage.common.policy.RetryPolicyType;
import com.google.common.base.CharMatcher;
import com.google.common.base.Strings;
import dev.shelfmark.errors.Causes;
import dev.shelfmark.tool.support.failure.CommandException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A container in Azure Blob Storage. We authenticate with the account key or shared access signature from the
 * environment variables that the Azure CLI reads, and otherwise with the SDK's default credential chain.
 */
final class AzureContainer implements ObjectStorage {

    private static final int PAGE = 1_000;
    private static final int TRIES = 3;
    private static final Duration ATTEMPT_LIMIT = Duration.ofSeconds(20);
    private static final Duration CALL_LIMIT = Duration.ofSeconds(70);

    private final Location.Azure location;
    private final BlobContainerClient client;

    /** Creates a client without connecting. */
    AzureContainer(Location.Azure location, Map<String, String> environment) {
        this.location = location;
        BlobServiceClientBuilder builder = new BlobServiceClientBuilder()
                .endpoint(location.endpoint().toString())
                .httpClient(new JdkHttpClientBuilder()
                        .connectionTimeout(ATTEMPT_LIMIT)
                        .responseTimeout(ATTEMPT_LIMIT)
                        .readTimeout(ATTEMPT_LIMIT)
                        .build())
                .retryOptions(new RequestRetryOptions(
                        RetryPolicyType.EXPONENTIAL,
                        TRIES,
                        ATTEMPT_LIMIT,
                        Duration.ofMillis(200),
                        Duration.ofSeconds(2),
                        null));
        String key = credential(environment, "AZURE_STORAGE_KEY");
        String signature = credential(environment, "AZURE_STORAGE_SAS_TOKEN");
        if (!key.isEmpty()) {
            builder.credential(new StorageSharedKeyCredential(location.account(), key));
        } else if (!signature.isEmpty()) {
            builder.sasToken(signature);
        } else if (location.endpoint().getScheme().equals("https")) {
            builder.credential(new DefaultAzureCredentialBuilder().build());
        } else {
            throw CommandException.usage("Azure's tokens need https; for " + location.endpoint()
                    + " set AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN");
        }
        this.client = builder.buildClient().getBlobContainerClient(location.container());
    }

    /**
     * Reads a credential. Quotation marks are rejected, because unlike a shell, an environment file would leave them in
     * the value.
     */
    private static String credential(Map<String, String> environment, String variable) {
        String value = environment.getOrDefault(variable, "").strip();
        if (CharMatcher.anyOf("\"'").matchesAnyOf(value)) {
            throw CommandException.usage("the value of " + variable + " contains quotation marks; remove them");
        }
        return value;
    }

    /** Extracts the account and its endpoint from a connection string. Returns empty if the string is malformed. */
    static Optional<Location> locate(String connectionString, String container) {
        try {
            BlobServiceClient account = new BlobServiceClientBuilder()
                    .connectionString(connectionString)
                    .buildClient();
            URI endpoint = Location.endpoint("the connection string's endpoint", account.getAccountUrl());
            return Optional.of(Location.Azure.of(account.getAccountName(), container, endpoint));
        } catch (RuntimeException e) {
            // Drop the exception, because it may quote the account key.
            return Optional.empty();
        }
    }

    @Override
    public Stream<StoredObject> list(String prefix) {
        return Stream.iterate(page(prefix, null), Objects::nonNull, page -> pageAfter(prefix, page))
                .flatMap(page -> page.getValue().stream())
                .map(blob -> new StoredObject(
                        blob.getName(),
                        blob.getProperties().getContentLength(),
                        blob.getProperties().getLastModified().toInstant()));
    }

    private @Nullable PagedResponse<BlobItem> pageAfter(String prefix, PagedResponse<BlobItem> page) {
        String next = page.getContinuationToken();
        return Strings.isNullOrEmpty(next) ? null : page(prefix, next);
    }

    private PagedResponse<BlobItem> page(String prefix, @Nullable String from) {
        try {
            return client.listBlobs(options(prefix), from, CALL_LIMIT)
                    .iterableByPage()
                    .iterator()
                    .next();
        } catch (RuntimeException e) {
            throw failure("list", e);
        }
    }

    @Override
    public List<String> folders(String folder) {
        try {
            return client.listBlobsByHierarchy("/", options(folder), CALL_LIMIT).stream()
                    .limit(PAGE)
                    .filter(item -> Boolean.TRUE.equals(item.isPrefix()))
                    .map(BlobItem::getName)
                    .toList();
        } catch (RuntimeException e) {
            throw failure("list", e);
        }
    }

    private static ListBlobsOptions options(String prefix) {
        return new ListBlobsOptions().setPrefix(Strings.emptyToNull(prefix)).setMaxResultsPerPage(PAGE);
    }

    @Override
    public InputStream open(String key) throws NoSuchFileException, UnreadableSegmentException {
        try {
            return client.getBlobClient(key).openInputStream();
        } catch (RuntimeException e) {
            BlobStorageException answer = Causes.first(e, BlobStorageException.class);
            BlobErrorCode code = answer == null ? null : answer.getErrorCode();
            if (BlobErrorCode.BLOB_NOT_FOUND.equals(code)) {
                throw new NoSuchFileException(key);
            }
            if (BlobErrorCode.BLOB_ARCHIVED.equals(code)) {
                throw new UnreadableSegmentException(key + " is archived; restore it first", e);
            }
            throw failure("read " + key, e);
        }
    }

    @Override
    public void delete(String key) {
        try {
            client.getBlobClient(key).deleteIfExistsWithResponse(null, null, CALL_LIMIT, Context.NONE);
        } catch (RuntimeException e) {
            throw failure("delete " + key, e);
        }
    }

    private CommandException failure(String action, RuntimeException e) {
        BlobStorageException answer = Causes.first(e, BlobStorageException.class);
        String why = answer == null ? Causes.describeRoot(e) : describe(answer);
        return StorageErrors.of(action, this + " at " + location.endpoint(), why, e);
    }

    /** Describes an error by its status and code only, because its message may quote the request's signature. */
    private static String describe(BlobStorageException answer) {
        String code = Objects.toString(answer.getErrorCode(), "without an error code");
        String advice = switch (code) {
            case "AuthorizationPermissionMismatch" ->
                "; the login needs the role Storage Blob Data Reader, or Storage Blob Data Contributor to delete objects";
            case "AuthenticationFailed", "InvalidAuthenticationInfo", "NoAuthenticationInformation" ->
                StorageErrors.CREDENTIALS;
            default -> "";
        };
        return "status " + answer.getStatusCode() + ", " + code + advice;
    }

    @Override
    public String toString() {
        return "azure://" + location.account() + "/" + location.container();
    }
}
