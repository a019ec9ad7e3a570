package dev.shelfmark.dynamodb.connection;

import static dev.shelfmark.dynamodb.connection.DynamoDbStoreConfig.CONNECT_TIMEOUT;
import static dev.shelfmark.dynamodb.connection.DynamoDbStoreConfig.REQUEST_TIMEOUT;

import dev.shelfmark.store.LibraryCalls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.client.config.ClientOverrideConfiguration;
import software.amazon.awssdk.core.client.config.SdkAdvancedClientOption;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.retries.DefaultRetryStrategy;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.DynamoDbClientBuilder;

/**
 * Creates the SDK's client, and owns the resources that must be closed with it. The client's own retries are turned
 * off. {@link DynamoDbTable} retries instead, because it needs to know whether an earlier attempt may have been
 * applied.
 *
 * <p>We use Apache's HTTP client because it is the smallest one that can limit both the pool's size and the wait for a
 * connection. The SDK's smaller client is based on the JDK's HttpURLConnection, which keeps only five idle connections
 * per host however many threads there are, and silently retries a POST.
 */
public final class DynamoDbClients implements AutoCloseable {

    /**
     * How long an idle connection is kept. This is longer than the brokers' poll interval, but shorter than the time
     * after which DynamoDB closes the connection itself.
     */
    private static final Duration IDLE = Duration.ofSeconds(45);

    private static final int NAME_LENGTH = 50;

    private static final LibraryCalls SDK = new LibraryCalls(DynamoDbClients.class);

    private final SdkHttpClient http;
    private final DynamoDbCredentials credentials;
    private final DynamoDbClient client;
    private final CallTimers timers = new CallTimers();
    private final CalledAddress calledAddress = new CalledAddress();

    /** Creates the clients without connecting, under a context class loader that can see the SDK. */
    public static DynamoDbClients of(
            DynamoDbStoreConfig config, String applicationName, ExecutionInterceptor... interceptors) {
        return SDK.call(() -> new DynamoDbClients(config, printable(applicationName), List.of(interceptors)));
    }

    private DynamoDbClients(
            DynamoDbStoreConfig config, String applicationName, List<ExecutionInterceptor> interceptors) {
        http = Apache5HttpClient.builder()
                .maxConnections(config.maxConnections())
                .connectionAcquisitionTimeout(config.duration(REQUEST_TIMEOUT))
                .connectionTimeout(config.duration(CONNECT_TIMEOUT))
                .socketTimeout(config.duration(REQUEST_TIMEOUT))
                .connectionMaxIdleTime(IDLE)
                .tcpKeepAlive(true)
                .build();
        ClientOverrideConfiguration.Builder limits = ClientOverrideConfiguration.builder()
                .scheduledExecutorService(timers)
                .apiCallTimeout(config.duration(REQUEST_TIMEOUT))
                .retryStrategy(DefaultRetryStrategy.doNotRetry())
                .putAdvancedOption(SdkAdvancedClientOption.USER_AGENT_SUFFIX, applicationName);
        credentials = new DynamoDbCredentials(config, applicationName, http, limits.build());
        // The SDK passes a response to the interceptors in reverse order, so the check for an empty response runs last.
        List<ExecutionInterceptor> all = new ArrayList<>(List.of(new EmptyResponseInterceptor(), calledAddress));
        all.addAll(interceptors);
        DynamoDbClientBuilder builder = DynamoDbClient.builder()
                .region(Region.of(config.region()))
                .credentialsProvider(credentials)
                .httpClient(http)
                .overrideConfiguration(limits.executionInterceptors(all).build());
        config.endpoint().ifPresent(builder::endpointOverride);
        client = builder.build();
    }

    /** Returns the SDK's client, which is closed with this object. */
    public DynamoDbClient client() {
        return client;
    }

    /** Returns the address to which the last request was sent, or empty if none has been sent yet. */
    Optional<String> calledAddress() {
        return Optional.ofNullable(calledAddress.last);
    }

    /**
     * Records the address of the last request, for error messages. We cannot compute it, because the SDK derives it
     * from the region, the account of the credentials, and variables such as AWS_ENDPOINT_URL.
     */
    private static final class CalledAddress implements ExecutionInterceptor {
        private volatile @Nullable String last;

        @Override
        public void beforeTransmission(Context.BeforeTransmission context, ExecutionAttributes attributes) {
            SdkHttpRequest request = context.httpRequest();
            last = request.protocol() + "://" + request.host() + ":" + request.port();
        }
    }

    /** Makes a call under a context class loader that can see the SDK, and preserves interrupts. */
    <T> T call(Function<DynamoDbClient, T> call) {
        return timers.keepingInterrupts(() -> SDK.call(() -> call.apply(client)));
    }

    /** Converts the application's name to a form that is valid both as a role session name and in a user agent. */
    private static String printable(String applicationName) {
        String printable = applicationName.replaceAll("[^A-Za-z0-9=,.@-]", "-");
        return printable.length() < 2 ? "shelfmark" : printable.substring(0, Math.min(printable.length(), NAME_LENGTH));
    }

    @Override
    public void close() {
        client.close();
        credentials.close();
        http.close();
        // Calls in progress still need their timeouts, so shutdownNow() would be wrong here.
        timers.shutdown();
    }
}
