package dev.shelfmark.plugin.bridge;

import dev.shelfmark.catalogue.ForwardingStore;
import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.Safeguard;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import dev.shelfmark.store.memory.InMemoryCatalogueStore.Database;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.common.config.ConfigDef;

/** Databases in memory, by name, that can be switched off, and whose commits can be made to sleep. */
public final class SwitchableProvider implements StoreProvider {

    private static final Map<String, Server> SERVERS = new ConcurrentHashMap<>();

    /** For {@link java.util.ServiceLoader}. */
    public SwitchableProvider() {}

    /** The database behind a name. */
    public static final class Server {
        public final Database database = new Database(Clock.systemUTC());
        volatile boolean down;
        volatile Duration clockOffset = Duration.ZERO;
        /** Returned instead of the cluster's record, as by a database that was restored from a backup. */
        volatile Optional<ClusterRecord> restored = Optional.empty();

        volatile CountDownLatch sleep = new CountDownLatch(0);
        volatile boolean asleep;
        public volatile Runnable beforeRead = () -> {};
        volatile Runnable beforePoll = () -> {};
        volatile Runnable beforePurge = () -> {};
        volatile Map<Safeguard, String> safeguardsOff = Map.of();
        volatile Runnable beforeHeartbeat = () -> {};
        volatile Runnable beforeClose = () -> {};
    }

    /** Returns the server with this name, and creates it on first use. */
    public static Server server(String name) {
        return SERVERS.computeIfAbsent(name, unused -> new Server());
    }

    /** The plugin's settings with a server that the test does not use. */
    public static RlmmConfig config(Map<String, ?> more) {
        Map<String, Object> settings = new HashMap<>(
                Map.of("store", "switchable", "switchable.server", "unused", "cluster.id", "lkc-1", "broker.id", 1));
        settings.putAll(more);
        return new RlmmConfig(settings, SwitchableProvider.class.getClassLoader());
    }

    @Override
    public String name() {
        return "switchable";
    }

    @Override
    public ConfigDef configDef() {
        return new ConfigDef()
                .define("switchable.server", ConfigDef.Type.STRING, ConfigDef.Importance.HIGH, "its name");
    }

    @Override
    public CatalogueStore open(StoreContext context) {
        Server server = server(String.valueOf(context.config().get("switchable.server")));
        CatalogueStore store = new InMemoryCatalogueStore(server.database, context.retention(), context.listener());
        return new Store(server, store);
    }

    private static final class Store extends ForwardingStore {
        private final Server server;
        private final CatalogueStore store;

        Store(Server server, CatalogueStore store) {
            this.server = server;
            this.store = store;
        }

        @Override
        protected CatalogueStore target() {
            return store;
        }

        @Override
        protected void ensureUp() {
            if (server.down) {
                throw new StoreException.Unavailable("switched off", null);
            }
        }

        @Override
        public Map<Safeguard, String> safeguardsOff() {
            return server.safeguardsOff;
        }

        @Override
        public Optional<ClusterRecord> cluster(String clusterId) {
            server.beforePoll.run();
            ensureUp();
            return server.restored.or(() -> store.cluster(clusterId));
        }

        @Override
        public PartitionSummary read(PartitionKey key, Selection selection, Consumer<SegmentRecord> segments) {
            server.beforeRead.run();
            ensureUp();
            return store.read(key, selection, segments);
        }

        @Override
        public CommitResult commit(PartitionKey key, PartitionCommit commit) {
            ensureUp();
            server.asleep = true;
            try {
                if (!server.sleep.await(60, TimeUnit.SECONDS)) {
                    throw new StoreException.Unavailable("slept for too long", null);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            return store.commit(key, commit);
        }

        @Override
        public int purgeDeleted(String clusterId, int limit) {
            server.beforePurge.run();
            ensureUp();
            return store.purgeDeleted(clusterId, limit);
        }

        @Override
        public void heartbeat(BrokerHeartbeat beat) {
            server.beforeHeartbeat.run();
            ensureUp();
            store.heartbeat(beat);
        }

        @Override
        public Duration clockOffset() {
            return server.clockOffset;
        }

        @Override
        public void close() {
            server.beforeClose.run();
            store.close();
        }
    }
}
