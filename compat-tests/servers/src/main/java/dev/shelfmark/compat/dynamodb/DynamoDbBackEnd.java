package dev.shelfmark.compat.dynamodb;

import dev.shelfmark.compat.harness.CorruptibleHarness;
import dev.shelfmark.compat.harness.DegradableStore;
import dev.shelfmark.compat.harness.FaultProxy;
import dev.shelfmark.compat.harness.FaultyStore;
import dev.shelfmark.compat.harness.StoreBackEnd;
import dev.shelfmark.compat.harness.StoreHarness;
import dev.shelfmark.servers.Machine;
import dev.shelfmark.servers.StoreProviders;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.ZeroPadded;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assumptions;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.DynamoDbException;
import software.amazon.awssdk.services.dynamodb.model.ResourceNotFoundException;
import software.amazon.awssdk.services.dynamodb.model.TableDescription;

/**
 * Runs the suite on a DynamoDB test server, or on AWS if {@code COMPAT_DYNAMODB_AWS_REGION} is set. Each contract gets a
 * table with a random name, which is deleted afterwards.
 */
public final class DynamoDbBackEnd implements StoreBackEnd {

    @Override
    public String name() {
        return "dynamodb";
    }

    @Override
    public StoreHarness start() {
        Harness harness =
                new Harness(Machine.awsRegion().map(DynamoDbServer::onAws).orElseGet(DynamoDbServer::start));
        try (StoreAdministration administration = harness.administration()) {
            administration.migrate();
        } catch (RuntimeException e) {
            try (harness) {
                throw e;
            }
        }
        return harness;
    }

    /** Returns the items that a harness of this back end has of a cluster now. */
    public static TableItems items(StoreHarness harness, String clusterId) {
        Harness own = (Harness) harness;
        return new TableItems(own.client, own.table, clusterId);
    }

    /** One table on a DynamoDB test server. */
    private static final class Harness implements CorruptibleHarness {

        /** An emulator on a busy machine is slower than DynamoDB. */
        private static final Map<String, String> PATIENT =
                Map.of("dynamodb.request.timeout.ms", "15000", "dynamodb.call.timeout.ms", "45000");

        private static final Duration CALL_LIMIT = Duration.ofSeconds(4);

        private final StoreProvider provider = StoreProviders.named("dynamodb");
        private final DynamoDbServer server;
        private final WriteLimitingProxy limiting;
        private final DenyingEndpoint denying = new DenyingEndpoint();
        private final String table = "shelfmark-compat-" + UUID.randomUUID();
        private final DynamoDbClient client;
        private final Thread cleanUp = new Thread(this::deleteTable);

        Harness(DynamoDbServer server) {
            this.server = server;
            this.limiting = new WriteLimitingProxy(server.endpoint());
            this.client = server.client();
            // A table on AWS must not outlive a run that is interrupted.
            Runtime.getRuntime().addShutdownHook(cleanUp);
        }

        /** Our proxies speak plain HTTP, so they would expose the user's session token. */
        private void requireProxy() {
            Assumptions.assumeFalse(server.isOnAws(), "faults are injected only on an emulator");
        }

        @Override
        public CatalogueStore open(Retention retention, StoreListener listener) {
            return provider.open(context(PATIENT, retention, listener));
        }

        @Override
        public FaultyStore openFaulty(StoreListener listener) {
            requireProxy();
            URI endpoint = server.endpoint();
            FaultProxy proxy = new FaultProxy(endpoint.getHost(), endpoint.getPort());
            Map<String, String> more = new HashMap<>();
            more.put("dynamodb.endpoint", "http://" + proxy.host() + ":" + proxy.port());
            more.put("dynamodb.connect.timeout.ms", "300");
            more.put("dynamodb.request.timeout.ms", "500");
            more.put("dynamodb.call.timeout.ms", Long.toString(CALL_LIMIT.toMillis()));
            more.put("dynamodb.load.timeout.ms", Long.toString(CALL_LIMIT.toMillis()));
            return new FaultyStore(provider.open(context(more, A_DAY, listener)), proxy);
        }

        @Override
        public Duration callLimit() {
            return CALL_LIMIT;
        }

        @Override
        public StoreAdministration administration() {
            return provider.open(context(PATIENT, A_DAY, StoreListener.NONE)).administration();
        }

        @Override
        public CatalogueListing listing(StoreListener listener) {
            return provider.open(context(PATIENT, A_DAY, listener)).listing();
        }

        @Override
        public boolean recordsExpireByThemselves() {
            return true;
        }

        @Override
        public void loseSummary(PartitionKey key) {
            server.deleteItem(table, "partition#" + key, "#SUMMARY");
        }

        @Override
        public CatalogueStore openWithoutSchema() {
            return open(Map.of("dynamodb.table", table + "-not-there"));
        }

        @Override
        public CatalogueStore openWithoutRights(String secret) {
            return open(Map.of(
                    "dynamodb.endpoint",
                    denying.endpoint().toString(),
                    "dynamodb.credentials.access.key.id",
                    "AKIDTEST",
                    "dynamodb.credentials.secret.access.key",
                    secret));
        }

        private CatalogueStore open(Map<String, String> more) {
            return provider.open(context(more, A_DAY, StoreListener.NONE));
        }

        @Override
        public void corruptClusterState(String clusterId) {
            server.corruptState(table, "clusters", clusterId, "state");
        }

        @Override
        public void corruptStatus(String clusterId, int brokerId) {
            server.corruptState(table, "coordination#" + clusterId, ZeroPadded.of(brokerId, 10), "quarantine");
        }

        @Override
        public void corruptRegistration(String clusterId, int brokerId) {
            server.corruptState(
                    table, "coordination#" + clusterId, "REGISTRATION#" + ZeroPadded.of(brokerId, 10), "state");
        }

        @Override
        public void loseSegment(PartitionKey key, UUID segmentId) {
            server.deleteItem(table, "partition#" + key, "SEGMENT#" + TextualId.of(segmentId));
        }

        @Override
        public void loseHighestOffset(PartitionKey key, int epoch) {
            server.deleteItem(table, "partition#" + key, "HIGHEST#" + epoch);
        }

        /** DynamoDB has no sessions. */
        @Override
        public DegradableStore openDegradable() {
            requireProxy();
            int poolSize = 4;
            limiting.forgetRequests();
            return new DegradableStore(
                    open(Map.of(
                            "dynamodb.endpoint", limiting.endpoint().toString(),
                            "dynamodb.max.connections", Integer.toString(poolSize))),
                    limiting::inject,
                    limiting::throttleFirstAttempts,
                    () -> limiting.mostRejectionsAtOnce() <= poolSize);
        }

        @Override
        public void corruptSummary(PartitionKey key) {
            server.corruptState(table, "partition#" + key, "#SUMMARY", "deletion");
        }

        @Override
        public void corruptSegmentState(PartitionKey key, UUID segmentId) {
            server.corruptState(table, "partition#" + key, "SEGMENT#" + TextualId.of(segmentId), "state");
        }

        private StoreContext context(Map<String, String> more, Retention retention, StoreListener listener) {
            Map<String, String> all = server.settings(table);
            all.putAll(more);
            return new StoreContext(provider.configDef().parse(all), retention, "shelfmark-compat", listener);
        }

        /** Keeps trying, because DynamoDB refuses while the table is being created, or was changed a moment ago. */
        private void deleteTable() {
            Awaitility.await("the deletion of the table " + table)
                    .atMost(Duration.ofMinutes(2))
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofSeconds(1))
                    .pollInSameThread()
                    .ignoreExceptionsInstanceOf(DynamoDbException.class)
                    .untilAsserted(this::tryToDeleteTable);
        }

        private void tryToDeleteTable() {
            try {
                TableDescription found = client.describeTable(request -> request.tableName(table))
                        .table();
                if (Boolean.TRUE.equals(found.deletionProtectionEnabled())) {
                    client.updateTable(request -> request.tableName(table).deletionProtectionEnabled(false));
                }
                client.deleteTable(request -> request.tableName(table));
            } catch (ResourceNotFoundException neverCreated) {
                // There is nothing to delete.
            }
        }

        @Override
        public void close() {
            Runtime.getRuntime().removeShutdownHook(cleanUp);
            try (server;
                    limiting;
                    denying;
                    client) {
                deleteTable();
            }
        }
    }
}
