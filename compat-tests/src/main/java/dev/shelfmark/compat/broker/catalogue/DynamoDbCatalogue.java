package dev.shelfmark.compat.broker.catalogue;

import dev.shelfmark.compat.dynamodb.DynamoDbServer;
import dev.shelfmark.compat.dynamodb.WriteLimitingProxy;
import dev.shelfmark.compat.harness.FaultProxy;
import dev.shelfmark.compat.harness.WriteFault;
import dev.shelfmark.dynamodb.DynamoDbStoreProvider;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreProvider;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A catalogue in its own table on a DynamoDB test server. */
public final class DynamoDbCatalogue implements CatalogueServer {

    private final DynamoDbServer server;
    private final String table;
    /** Simulates outages. Null if clients connect directly. */
    private final @Nullable FaultProxy proxy;

    /** Rejects writes on demand. Null unless started with write faults. */
    private final @Nullable WriteLimitingProxy limiting;

    private DynamoDbCatalogue(
            DynamoDbServer server, String table, @Nullable FaultProxy proxy, @Nullable WriteLimitingProxy limiting) {
        this.limiting = limiting;
        this.server = server;
        this.table = table;
        this.proxy = proxy;
    }

    /** Starts a server and creates the table, without clusters. The server stops when this JVM exits. */
    public static DynamoDbCatalogue start() {
        return createTable(DynamoDbServer.start(), null);
    }

    /** Like {@link #start()}, with one more proxy for {@link #inject}, which slows every request down. */
    public static DynamoDbCatalogue startWithWriteFaults() {
        DynamoDbServer server = DynamoDbServer.start();
        return createTable(server, new WriteLimitingProxy(server.endpoint()));
    }

    private static DynamoDbCatalogue createTable(DynamoDbServer server, @Nullable WriteLimitingProxy limiting) {
        URI endpoint = limiting == null ? server.endpoint() : limiting.endpoint();
        FaultProxy proxy = new FaultProxy(endpoint.getHost(), endpoint.getPort());
        DynamoDbCatalogue catalogue =
                new DynamoDbCatalogue(server, "shelfmark-compat-" + UUID.randomUUID(), proxy, limiting);
        catalogue.migrate(catalogue.ownerSettings());
        return catalogue;
    }

    /**
     * Starts a server without creating the table. It does not support {@link #stop}.
     *
     * @param directory holds the data of a local emulator
     * @param lasting whether the server must outlive this JVM
     */
    public static DynamoDbCatalogue startEmpty(Path directory, String table, boolean lasting) throws IOException {
        Files.createDirectories(directory);
        return new DynamoDbCatalogue(DynamoDbServer.startIn(directory, lasting), table, null, null);
    }

    @Override
    public StoreProvider provider() {
        return new DynamoDbStoreProvider();
    }

    @Override
    public String address() {
        return server.endpoint() + ", table " + table + " (" + server.description() + ")";
    }

    @Override
    public Map<String, String> addEmpty(String name) {
        Map<String, String> settings = brokerSettings();
        settings.put("dynamodb.table", table + "-" + name);
        migrate(settings);
        return settings;
    }

    @Override
    public Map<String, String> brokerSettings() {
        Map<String, String> settings = settings();
        settings.put("cluster.state.poll.ms", "500");
        return settings;
    }

    /** Has long timeouts, for a busy machine. */
    @Override
    public Map<String, String> ownerSettings() {
        Map<String, String> settings = settings();
        settings.put("dynamodb.request.timeout.ms", "20000");
        settings.put("dynamodb.call.timeout.ms", "60000");
        return settings;
    }

    private Map<String, String> settings() {
        Map<String, String> settings = server.settings(table);
        settings.put("store", "dynamodb");
        if (proxy != null) {
            settings.put("dynamodb.endpoint", "http://" + proxy.host() + ":" + proxy.port());
        }
        return settings;
    }

    @Override
    public Map<String, String> auditorSettings() {
        return ownerSettings();
    }

    @Override
    public void loseHead(PartitionKey key) {
        server.deleteItem(table, "partition#" + key, "HEAD");
    }

    @Override
    public void loseHighestOffset(PartitionKey key, int epoch) {
        server.deleteItem(table, "partition#" + key, "HIGHEST#" + epoch);
    }

    @Override
    public WriteFault.Injection inject(WriteFault fault) {
        return Objects.requireNonNull(limiting, "this catalogue was not started with write faults")
                .inject(fault);
    }

    @Override
    public void stop() {
        proxy().refuse();
    }

    @Override
    public void resume() {
        proxy().heal();
    }

    private FaultProxy proxy() {
        return Objects.requireNonNull(proxy, "this server is reached directly and cannot be stopped");
    }

    @Override
    public void close() {
        if (proxy != null) {
            proxy.close();
        }
        if (limiting != null) {
            limiting.close();
        }
        server.close();
    }
}
