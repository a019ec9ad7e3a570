package dev.shelfmark.compat.dynamodb;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.shelfmark.compat.harness.WriteFault;
import dev.shelfmark.retry.Ticker;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Passes requests on to a DynamoDB emulator, and rejects commits with errors that only AWS itself gives. Like AWS, it
 * allows 1,000 write units a second for the items of one partition.
 */
public final class WriteLimitingProxy implements AutoCloseable {

    private static final String ACTION = "X-Amz-Target";
    private static final List<String> HEADERS = List.of(ACTION, "X-Amz-Date", "Authorization", "Content-Type");

    /** Long enough for concurrent commits to meet here, so that their connections can be counted. */
    private static final Duration REJECTION_TIME = Duration.ofMillis(50);

    private static final Pattern PARTITION = Pattern.compile("\"partition#[^\"]*\"");
    private static final Pattern UNITS = Pattern.compile("\"CapacityUnits\":\\s*(\\d+)");
    private static final long NANOS_PER_UNIT = 1_000_000;
    private static final long BURST_NANOS = 1_000_000_000;

    /** For each partition key, when its writes so far are paid for, by {@link System#nanoTime()}. */
    private final Map<String, Long> paidAt = new ConcurrentHashMap<>();

    private final URI emulator;
    private final HttpServer server;
    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Set<String> attempted = ConcurrentHashMap.newKeySet();
    private final AtomicInteger rejecting = new AtomicInteger();
    private final AtomicInteger mostRejecting = new AtomicInteger();
    private volatile @Nullable WriteFault fault;
    private volatile boolean throttlingFirstAttempts;

    /** Starts a proxy on the loopback interface. */
    public WriteLimitingProxy(URI emulator) {
        this.emulator = emulator;
        try {
            server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        server.setExecutor(threads);
        server.createContext("/", this::handle);
        server.start();
    }

    /** Returns the address for clients. */
    public URI endpoint() {
        return URI.create("http://127.0.0.1:" + server.getAddress().getPort());
    }

    /** Starts to reject every commit. */
    public WriteFault.Injection inject(WriteFault injected) {
        fault = injected;
        return () -> fault = null;
    }

    /** Starts to throttle the first attempt at each commit, and to pass on the second. */
    public WriteFault.Injection throttleFirstAttempts() {
        throttlingFirstAttempts = true;
        return () -> throttlingFirstAttempts = false;
    }

    /** Returns the largest number of commits that were being rejected at one time, each on its own connection. */
    public int mostRejectionsAtOnce() {
        return mostRejecting.get();
    }

    /** Forgets the requests that it has seen so far. */
    public void forgetRequests() {
        attempted.clear();
        mostRejecting.set(0);
    }

    private void handle(HttpExchange exchange) throws IOException {
        byte[] body = exchange.getRequestBody().readAllBytes();
        boolean commit =
                String.valueOf(exchange.getRequestHeaders().getFirst(ACTION)).endsWith(".TransactWriteItems");
        WriteFault active = fault;
        Matcher partition = PARTITION.matcher(new String(body, StandardCharsets.UTF_8));
        if (commit && active != null) {
            reject(exchange, active);
        } else if (commit && throttlingFirstAttempts && attempted.add(new String(body, StandardCharsets.UTF_8))) {
            reject(exchange, WriteFault.THROTTLED);
        } else if (!commit || !partition.find()) {
            forward(exchange, body, response -> {});
        } else if (paidAt.getOrDefault(partition.group(), System.nanoTime()) - System.nanoTime() > 0) {
            respond(exchange, 400, error(WriteFault.THROTTLED));
        } else {
            forward(exchange, body, response -> charge(partition.group(), response));
        }
    }

    /** Charges a key for the units that a response reports. An idle key saves up those of one second. */
    private void charge(String key, String response) {
        Matcher units = UNITS.matcher(response);
        if (units.find()) {
            long cost = Long.parseLong(units.group(1)) * NANOS_PER_UNIT;
            long earliest = System.nanoTime() - BURST_NANOS;
            paidAt.compute(key, (unused, paid) -> (paid == null || paid - earliest < 0 ? earliest : paid) + cost);
        }
    }

    private void reject(HttpExchange exchange, WriteFault reason) throws IOException {
        mostRejecting.accumulateAndGet(rejecting.incrementAndGet(), Math::max);
        boolean unused = Ticker.SYSTEM.sleep(REJECTION_TIME);
        rejecting.decrementAndGet();
        respond(exchange, 400, error(reason));
    }

    private static String error(WriteFault fault) {
        return switch (fault) {
            case READ_ONLY, PRIVILEGE_REVOKED -> """
                    {"__type":"com.amazon.coral.service#AccessDeniedException","Message":"not authorized"}""";
            case LOCKED -> cancellation("TransactionConflict");
            case DISK_FULL -> cancellation("ItemCollectionSizeLimitExceeded");
            case THROTTLED -> cancellation("ThrottlingError");
        };
    }

    private static String cancellation(String reason) {
        return """
                {"__type":"com.amazonaws.dynamodb.v20120810#TransactionCanceledException",
                 "Message":"Transaction cancelled","CancellationReasons":[{"Code":"%s"}]}""".formatted(reason);
    }

    private void forward(HttpExchange exchange, byte[] body, Consumer<String> observer) throws IOException {
        HttpRequest.Builder request = HttpRequest.newBuilder(emulator)
                .timeout(Duration.ofMinutes(1))
                .POST(HttpRequest.BodyPublishers.ofByteArray(body));
        HEADERS.forEach(
                name -> request.header(name, exchange.getRequestHeaders().getFirst(name)));
        try {
            HttpResponse<String> response = client.send(request.build(), HttpResponse.BodyHandlers.ofString());
            observer.accept(response.body());
            respond(exchange, response.statusCode(), response.body());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            exchange.close();
        }
    }

    private static void respond(HttpExchange exchange, int status, String json) throws IOException {
        byte[] bytes = json.getBytes(StandardCharsets.UTF_8);
        exchange.getResponseHeaders().add("Content-Type", "application/x-amz-json-1.0");
        // On a connection that stays open, this server delays each response by 40 ms (Nagle's algorithm).
        exchange.getResponseHeaders().add("Connection", "close");
        exchange.sendResponseHeaders(status, bytes.length);
        try (OutputStream body = exchange.getResponseBody()) {
            body.write(bytes);
        }
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
