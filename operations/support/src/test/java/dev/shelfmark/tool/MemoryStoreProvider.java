package dev.shelfmark.tool;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.Excerpt;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.admin.StoreAdministration.SchemaStatus;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.DatabaseServer;
import dev.shelfmark.store.memory.InMemoryAdministration;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import dev.shelfmark.store.memory.InMemoryCatalogueStore.Database;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.types.Password;
import org.jspecify.annotations.Nullable;

/** A back end with a schema version and a login, kept in memory. */
public final class MemoryStoreProvider implements StoreProvider {

    public static final int SUPPORTED = 2;

    /** How far the database's clock is ahead of this machine's. */
    public volatile Duration ahead = Duration.ZERO;

    /** Runs before the command reads what brokers have written. */
    public volatile Runnable onProgress = () -> {};

    /** Runs before the command writes a cluster's record. */
    public volatile Consumer<ClusterRecord> beforeRecord = next -> {};

    /** Runs after the command has written a cluster's record. */
    public volatile Runnable afterRecord = () -> {};

    /** Runs when the command verifies a login. */
    public volatile Runnable onVerify = () -> {};

    /** The server that answers. Another one stands for a failover. */
    public volatile DatabaseServer server = new DatabaseServer("primary");

    public final Database database = new Database(new DatabaseClock());
    public volatile int schemaVersion;

    volatile @Nullable StoreException failure;
    /** Of the question for heartbeats alone. */
    public volatile @Nullable StoreException failureOfHeartbeats;

    /** Whether a broker's progress cannot be read, until it is discarded. */
    public volatile boolean hasUnreadableCoordination;
    /** The states that clusters had whenever unreadable progress was discarded. */
    public final List<ClusterState> discardedIn = new CopyOnWriteArrayList<>();
    /** How far the store says that its clock is ahead of the command's. */
    public volatile Duration clockOffset = Duration.ZERO;
    /** The next change of a cluster's record is made, and its answer lost. */
    public volatile boolean losesNextAnswer;

    /** The login may read, but not change a cluster's record. */
    public volatile boolean readOnly;

    /** The whole database says that it accepts no changes. */
    public volatile boolean isReadOnlyServer;

    volatile @Nullable Error error;
    volatile @Nullable StoreContext opened;

    /** How many pools of connections a real store would have opened on this thread for the command's own login. */
    static final ThreadLocal<AtomicInteger> POOLS = ThreadLocal.withInitial(AtomicInteger::new);

    /** How many pages a listing gives before the database fails. */
    volatile int pages = Integer.MAX_VALUE;

    /** The names of the methods that commands have called on listings. */
    public final List<String> listingCalls = Collections.synchronizedList(new ArrayList<>());

    private final String password;

    MemoryStoreProvider(String password) {
        this.password = password;
    }

    @Override
    public String name() {
        return "memory";
    }

    @Override
    public ConfigDef configDef() {
        return new ConfigDef()
                .define("memory.url", ConfigDef.Type.STRING, Importance.HIGH, "where it is")
                .define("memory.user", ConfigDef.Type.STRING, "broker", Importance.HIGH, "who logs in")
                .define("memory.password", ConfigDef.Type.PASSWORD, "", Importance.HIGH, "the password");
    }

    @Override
    public CatalogueStore open(StoreContext context) {
        if (context.role() != StoreContext.Role.BROKER) {
            POOLS.get().incrementAndGet();
        }
        opened = context;
        CatalogueStore store = new InMemoryCatalogueStore(database, context.retention(), context.listener());
        StoreAdministration administration =
                new Administration((Password) context.config().get("memory.password"));
        CatalogueListing listing = ending(store.listing(), context.listener());
        return (CatalogueStore) Proxy.newProxyInstance(
                CatalogueStore.class.getClassLoader(),
                new Class<?>[] {CatalogueStore.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "administration" -> administration;
                    case "verify" -> {
                        onVerify.run();
                        yield invoke(store, method, arguments);
                    }
                    case "listing" -> {
                        StoreException thrown = failure;
                        if (thrown != null) {
                            throw thrown;
                        }
                        yield listing;
                    }
                    default -> invoke(store, method, arguments);
                });
    }

    private static Object invoke(Object target, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }

    /** A connection of the owner. */
    public StoreAdministration administration() {
        return new Administration(new Password(password));
    }

    private final class DatabaseClock extends Clock {

        @Override
        public ZoneId getZone() {
            return ZoneOffset.UTC;
        }

        @Override
        public Clock withZone(ZoneId zone) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Instant instant() {
            return Instant.now().plus(ahead);
        }
    }

    private CatalogueListing ending(CatalogueListing whole, StoreListener listener) {
        AtomicInteger left = new AtomicInteger(pages);
        return (CatalogueListing) Proxy.newProxyInstance(
                CatalogueListing.class.getClassLoader(),
                new Class<?>[] {CatalogueListing.class},
                (proxy, method, arguments) -> {
                    listingCalls.add(method.getName());
                    if (method.getReturnType() == CatalogueListing.Page.class && left.decrementAndGet() < 0) {
                        throw new StoreException.Unavailable("the database went away", null);
                    }
                    if (method.getName().equals("excerpts")) {
                        return List.of(excerpt((Excerpt.Request) ((List<?>) arguments[0]).get(0), listener));
                    }
                    // A default method, such as that of prefetches, must read its pages through the proxy too.
                    // The exception is one that the store overrides.
                    return method.isDefault() && !method.getName().equals("historyPosition")
                            ? InvocationHandler.invokeDefault(proxy, method, arguments)
                            : invoke(whole, method, arguments);
                });
    }

    /** The store in memory declines excerpts, but the commands must be tested with them, as real stores give them. */
    private Optional<Excerpt> excerpt(Excerpt.Request request, StoreListener listener) {
        List<SegmentRecord> all = new ArrayList<>();
        // A real store does not read what it omits, so the listener must not hear of this read.
        PartitionSummary summary = new InMemoryCatalogueStore(database, Retention.NONE, StoreListener.NONE)
                .read(request.key(), new Selection.ChangedSince(-1), all::add);
        Excerpt excerpt = Excerpts.of(request, summary, all);
        listener.requested("list.segments", excerpt.segments().size(), 0);
        return Optional.of(excerpt).filter(found -> found.segments().size() <= CatalogueListing.MAX_PAGE);
    }

    private final class Administration extends InMemoryAdministration {

        private final @Nullable Password given;

        Administration(@Nullable Password given) {
            super(database);
            this.given = given;
        }

        private void logIn() {
            Error fault = error;
            if (fault != null) {
                throw fault;
            }
            StoreException thrown = failure;
            if (thrown != null) {
                throw thrown;
            }
            if (given == null || !given.value().equals(password)) {
                throw new StoreException.AccessDenied("the password for memory is wrong; check memory.password", null);
            }
        }

        @Override
        public Optional<CoordinationState> coordination(String clusterId) {
            onProgress.run();
            if (hasUnreadableCoordination) {
                throw new StoreException.Corrupt("the row of broker 2 cannot be read", null);
            }
            return super.coordination(clusterId)
                    .map(found -> new CoordinationState(
                            found.catalogueId(), found.replaces(), found.brokers(), found.repairLock(), server));
        }

        @Override
        public void discardUnreadableCoordination(String clusterId) {
            discardedIn.add(cluster(clusterId).orElseThrow().state());
            hasUnreadableCoordination = false;
        }

        @Override
        public boolean isReadOnly() {
            return isReadOnlyServer;
        }

        @Override
        public Duration clockOffset() {
            return clockOffset;
        }

        @Override
        protected void connect() {
            logIn();
            if (schemaVersion == 0) {
                throw new StoreException.SchemaMismatch("there is no schema; run 'shelfmark upgrade-schema'", null);
            }
        }

        @Override
        public List<String> migrate() {
            List<String> done = schema().pending();
            schemaVersion = SUPPORTED;
            return done;
        }

        @Override
        public SchemaStatus schema() {
            logIn();
            return new SchemaStatus(
                    schemaVersion,
                    SUPPORTED,
                    List.of("V1 segments", "V2 audit views").subList(schemaVersion, SUPPORTED));
        }

        @Override
        public List<String> privileges() {
            return List.of("policy of a broker: may read and write");
        }

        @Override
        public boolean putCluster(ClusterRecord next) {
            beforeRecord.accept(next);
            connect();
            if (readOnly) {
                throw new StoreException.AccessDenied("this login may not change a cluster's state", null);
            }
            boolean written = super.putCluster(next);
            afterRecord.run();
            if (losesNextAnswer) {
                losesNextAnswer = false;
                throw new StoreException.OutcomeUnknown("the connection broke", null);
            }
            return written;
        }

        @Override
        public List<BrokerHeartbeat> heartbeats(String clusterId) {
            connect();
            StoreException thrown = failureOfHeartbeats;
            if (thrown != null) {
                throw thrown;
            }
            return super.heartbeats(clusterId);
        }
    }
}
