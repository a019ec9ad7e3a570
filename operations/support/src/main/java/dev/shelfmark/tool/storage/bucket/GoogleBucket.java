package dev.shelfmark.tool.storage.bucket;

import com.google.api.client.googleapis.json.GoogleJsonResponseException;
import com.google.api.client.http.HttpBackOffIOExceptionHandler;
import com.google.api.client.http.HttpBackOffUnsuccessfulResponseHandler;
import com.google.api.client.http.HttpRequest;
import com.google.api.client.http.HttpResponseException;
import com.google.api.client.http.HttpUnsuccessfulResponseHandler;
import com.google.api.client.http.javanet.NetHttpTransport;
import com.google.api.client.json.gson.GsonFactory;
import com.google.api.client.util.ExponentialBackOff;
import com.google.api.services.storage.Storage;
import com.google.api.services.storage.StorageScopes;
import com.google.api.services.storage.model.Objects;
import com.google.auth.http.HttpCredentialsAdapter;
import com.google.auth.oauth2.GoogleCredentials;
import dev.shelfmark.errors.Causes;
import dev.shelfmark.tool.support.failure.CommandException;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A bucket in Google Cloud Storage, accessed through the JSON API with Application Default Credentials. */
final class GoogleBucket implements ObjectStorage {

    private static final int ATTEMPT_LIMIT_MS = 20_000;
    private static final int RETRIES = 2;
    private static final int TOO_MANY_REQUESTS = 429;

    private final String bucket;
    private final Storage client;

    /**
     * Creates a client without connecting to the bucket.
     *
     * @param endpoint the address to use instead of Google's, or null. No credentials are sent to a plain HTTP
     *     endpoint, such as an emulator
     */
    GoogleBucket(String bucket, @Nullable URI endpoint) {
        this.bucket = bucket;
        HttpCredentialsAdapter login = endpoint != null && endpoint.getScheme().equals("http") ? null : defaultLogin();
        Storage.Builder builder = new Storage.Builder(
                        new NetHttpTransport(), GsonFactory.getDefaultInstance(), request -> prepare(request, login))
                .setApplicationName("shelfmark");
        if (endpoint != null) {
            builder.setRootUrl(endpoint.toString());
        }
        this.client = builder.build();
    }

    private static HttpCredentialsAdapter defaultLogin() {
        try {
            return new HttpCredentialsAdapter(
                    GoogleCredentials.getApplicationDefault().createScoped(StorageScopes.DEVSTORAGE_READ_WRITE));
        } catch (IOException e) {
            throw CommandException.storage(
                    "found no credentials for Google Cloud; set GOOGLE_APPLICATION_CREDENTIALS to a valid file, or run"
                            + " 'gcloud auth application-default login'" + StorageErrors.CREDENTIALS,
                    e);
        }
    }

    private static void prepare(HttpRequest request, @Nullable HttpCredentialsAdapter login) throws IOException {
        if (login != null) {
            login.initialize(request);
        }
        HttpUnsuccessfulResponseHandler backOff = new HttpBackOffUnsuccessfulResponseHandler(new ExponentialBackOff())
                .setBackOffRequired(answer -> answer.getStatusCode() == TOO_MANY_REQUESTS
                        || answer.getStatusCode() >= HttpURLConnection.HTTP_INTERNAL_ERROR);
        request.setConnectTimeout(ATTEMPT_LIMIT_MS)
                .setReadTimeout(ATTEMPT_LIMIT_MS)
                .setNumberOfRetries(RETRIES)
                .setIOExceptionHandler(new HttpBackOffIOExceptionHandler(new ExponentialBackOff()))
                .setUnsuccessfulResponseHandler(
                        (sent, answer, mayRetry) -> (login != null && login.handleResponse(sent, answer, mayRetry))
                                || backOff.handleResponse(sent, answer, mayRetry));
    }

    @Override
    public Stream<StoredObject> list(String prefix) {
        return Stream.iterate(page(prefix, null, null), page -> page != null, page -> pageAfter(prefix, page))
                .flatMap(page -> Stream.ofNullable(page.getItems()).flatMap(List::stream))
                .map(object -> new StoredObject(
                        object.getName(),
                        object.getSize().longValueExact(),
                        // "updated" would also change with the storage class.
                        Instant.ofEpochMilli(object.getTimeCreated().getValue())));
    }

    @Override
    public List<String> folders(String folder) {
        List<String> folders = page(folder, "/", null).getPrefixes();
        return folders == null ? List.of() : folders;
    }

    private @Nullable Objects pageAfter(String prefix, Objects page) {
        return page.getNextPageToken() == null ? null : page(prefix, null, page.getNextPageToken());
    }

    private Objects page(String prefix, @Nullable String delimiter, @Nullable String from) {
        try {
            return client.objects()
                    .list(bucket)
                    .setPrefix(prefix)
                    .setDelimiter(delimiter)
                    .setPageToken(from)
                    .setFields("nextPageToken,prefixes,items(name,size,timeCreated)")
                    .execute();
        } catch (IOException e) {
            throw failure("list", e);
        }
    }

    @Override
    public InputStream open(String key) throws NoSuchFileException {
        try {
            return client.objects().get(bucket, key).executeMediaAsInputStream();
        } catch (IOException e) {
            if (isNotFound(e)) {
                throw new NoSuchFileException(key);
            }
            throw failure("read " + key, e);
        }
    }

    @Override
    public void delete(String key) {
        try {
            client.objects().delete(bucket, key).execute();
        } catch (IOException e) {
            if (!isNotFound(e)) {
                throw failure("delete " + key, e);
            }
        }
    }

    private static boolean isNotFound(IOException e) {
        return e instanceof HttpResponseException answer && answer.getStatusCode() == HttpURLConnection.HTTP_NOT_FOUND;
    }

    private CommandException failure(String action, IOException e) {
        String why = e instanceof HttpResponseException answer ? describe(answer) : Causes.describeRoot(e);
        return StorageErrors.of(action, this + " at " + client.getRootUrl(), why, e);
    }

    /** Describes an error, including Google's own message because it names any missing permission. */
    private static String describe(HttpResponseException answer) {
        String message = answer instanceof GoogleJsonResponseException json && json.getDetails() != null
                ? json.getDetails().getMessage()
                : answer.getContent();
        return "status " + answer.getStatusCode()
                + (message == null ? "" : " (" + message + ")")
                + (answer.getStatusCode() == HttpURLConnection.HTTP_UNAUTHORIZED ? StorageErrors.CREDENTIALS : "");
    }

    @Override
    public String toString() {
        return "gs://" + bucket;
    }
}
