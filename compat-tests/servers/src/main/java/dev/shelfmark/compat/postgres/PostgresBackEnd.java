package dev.shelfmark.compat.postgres;

import dev.shelfmark.compat.harness.CorruptibleHarness;
import dev.shelfmark.compat.harness.DegradableStore;
import dev.shelfmark.compat.harness.FaultProxy;
import dev.shelfmark.compat.harness.FaultyStore;
import dev.shelfmark.compat.harness.StoreBackEnd;
import dev.shelfmark.compat.harness.StoreHarness;
import dev.shelfmark.servers.PgBouncer;
import dev.shelfmark.servers.PostgresServer;
import dev.shelfmark.servers.StoreProviders;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Runs the suite on PostgreSQL, with one server for the run and a database for each contract. With {@code
 * -Dcompat.pgbouncer=PROGRAM}, brokers and auditors connect through PgBouncer.
 */
public final class PostgresBackEnd implements StoreBackEnd {

    private static final class Server {
        /** A future, so that every test reports why the server has failed to start. */
        static final CompletableFuture<PostgresServer> SHARED =
                CompletableFuture.supplyAsync(PostgresServer::find, Runnable::run);
    }

    private static final class Pooler {
        static final PgBouncer SHARED = new PgBouncer(
                Server.SHARED.join(),
                PgBouncer.Mode.TRANSACTION,
                Map.of(
                        PostgresDatabase.BROKER,
                        PostgresDatabase.BROKER,
                        PostgresDatabase.AUDITOR,
                        PostgresDatabase.AUDITOR),
                "max_client_conn = 500",
                "query_wait_timeout = 20");
    }

    @Override
    public String name() {
        return "postgres";
    }

    @Override
    public StoreHarness start() {
        Harness harness =
                new Harness(new PostgresDatabase(Server.SHARED.join()), PgBouncer.named() ? Pooler.SHARED : null);
        try (StoreAdministration administration = harness.administration()) {
            administration.migrate();
        }
        return harness;
    }

    /**
     * One contract's database.
     *
     * @param pooler the pooler for brokers and auditors, or null to connect directly
     */
    private record Harness(
            PostgresDatabase database, @Nullable PgBouncer pooler) implements CorruptibleHarness {

        private static final StoreProvider PROVIDER = StoreProviders.named("jdbc");

        private static StoreContext context(Map<String, String> settings, Retention retention, StoreListener listener) {
            return new StoreContext(PROVIDER.configDef().parse(settings), retention, "shelfmark-compat", listener);
        }

        private Map<String, String> settings(String role) {
            Map<String, String> settings = database.settings(role);
            if (pooler != null) {
                settings.put("jdbc.url", database.url(pooler.host(), pooler.port()));
            }
            return settings;
        }

        private FaultProxy proxy() {
            return pooler == null
                    ? new FaultProxy(database.server().host(), database.server().port())
                    : new FaultProxy(pooler.host(), pooler.port());
        }

        @Override
        public CatalogueStore open(Retention retention, StoreListener listener) {
            Map<String, String> settings = settings(PostgresDatabase.BROKER);
            settings.put("jdbc.pool.max.size", "4");
            return PROVIDER.open(context(settings, retention, listener));
        }

        @Override
        public FaultyStore openFaulty(StoreListener listener) {
            return openFaultyAs(PostgresDatabase.BROKER, listener);
        }

        @Override
        public FaultyStore openFaultyAsOwner() {
            return openFaultyAs(PostgresDatabase.OWNER, StoreListener.NONE);
        }

        private FaultyStore openFaultyAs(String role, StoreListener listener) {
            FaultProxy proxy = proxy();
            Map<String, String> settings = settings(role);
            settings.put("jdbc.url", database.url(proxy.host(), proxy.port()));
            settings.put("jdbc.pool.max.size", "4");
            settings.put("jdbc.pool.wait.timeout.ms", "2000");
            settings.put("jdbc.connect.timeout.ms", "1000");
            settings.put("jdbc.login.timeout.ms", "2000");
            settings.put("jdbc.socket.timeout.ms", "2000");
            settings.put("jdbc.statement.timeout.ms", "1500");
            settings.put("jdbc.lock.timeout.ms", "1000");
            return new FaultyStore(PROVIDER.open(context(settings, A_DAY, listener)), proxy);
        }

        /** The wait for a connection plus the wait for a response. */
        @Override
        public Duration callLimit() {
            return Duration.ofSeconds(4);
        }

        @Override
        public StoreAdministration administration() {
            return PROVIDER.open(context(database.ownerSettings(), Retention.NONE, StoreListener.NONE))
                    .administration();
        }

        @Override
        public CatalogueListing listing(StoreListener listener) {
            Map<String, String> settings = settings(PostgresDatabase.AUDITOR);
            settings.put("jdbc.pool.max.size", "2");
            return PROVIDER.open(context(settings, A_DAY, listener)).listing();
        }

        @Override
        public boolean recordsExpireByThemselves() {
            return false;
        }

        @Override
        public void loseSummary(PartitionKey key) {
            String which = "cluster_id = '" + key.clusterId() + "' and topic_id = '" + key.topicId()
                    + "' and partition = " + key.partition();
            database.execute("delete from shelfmark.epoch_highest_offset where partition_id in"
                    + " (select partition_id from shelfmark.topic_partition where " + which + ")");
            database.execute("delete from shelfmark.topic_partition where " + which);
        }

        @Override
        public CatalogueStore openWithoutSchema() {
            Map<String, String> settings = settings(PostgresDatabase.BROKER);
            settings.put("jdbc.schema", "not_there");
            return PROVIDER.open(context(settings, A_DAY, StoreListener.NONE));
        }

        @Override
        public CatalogueStore openWithoutRights(String secret) {
            Map<String, String> settings = database.settings("nobody");
            settings.put("jdbc.password", secret);
            return PROVIDER.open(context(settings, A_DAY, StoreListener.NONE));
        }

        @Override
        public void corruptClusterState(String clusterId) {
            database.execute("update shelfmark.cluster set state = 'draining' where cluster_id = '" + clusterId + "'");
        }

        @Override
        public void corruptStatus(String clusterId, int brokerId) {
            changeRecord(clusterId, brokerId, "quarantine_causes = '{levitating}'");
        }

        @Override
        public void corruptRegistration(String clusterId, int brokerId) {
            changeRecord(clusterId, brokerId, "registration_state = 'levitating'");
        }

        private void changeRecord(String clusterId, int brokerId, String assignment) {
            database.execute("update shelfmark.broker_coordination set " + assignment + " where cluster_id = '"
                    + clusterId + "' and broker_id = " + brokerId);
        }

        @Override
        public void loseSegment(PartitionKey key, UUID segmentId) {
            database.execute("delete from shelfmark.segment where segment_id = '" + segmentId + "'");
        }

        @Override
        public void loseHighestOffset(PartitionKey key, int epoch) {
            database.execute("delete from shelfmark.epoch_highest_offset where leader_epoch = " + epoch
                    + " and partition_id in (select partition_id from shelfmark.topic_partition where topic_id = '"
                    + key.topicId() + "' and partition = " + key.partition() + ")");
        }

        @Override
        public DegradableStore openDegradable() {
            int poolSize = 4;
            Map<String, String> settings = database.settings(PostgresDatabase.BROKER);
            settings.put("jdbc.pool.max.size", Integer.toString(poolSize));
            settings.put("jdbc.statement.timeout.ms", "1000");
            settings.put("jdbc.lock.timeout.ms", "200");
            PostgresWriteFaults faults = database.writeFaults();
            int otherSessions = faults.brokerSessions();
            return new DegradableStore(
                    PROVIDER.open(context(settings, A_DAY, StoreListener.NONE)),
                    faults::inject,
                    faults::warnAtEachCommit,
                    () -> faults.brokerSessions() <= otherSessions + poolSize);
        }

        @Override
        public void corruptSummary(PartitionKey key) {
            database.execute(
                    "update shelfmark.topic_partition set deletion = 9, live_segments = -1, max_offset_span = -1"
                            + " where cluster_id = '" + key.clusterId() + "' and topic_id = '" + key.topicId()
                            + "' and partition = " + key.partition());
        }

        @Override
        public void corruptSegmentState(PartitionKey key, UUID segmentId) {
            database.execute("update shelfmark.segment set state = 9 where segment_id = '" + segmentId + "'");
        }

        @Override
        public void close() {
            database.close();
        }
    }
}
