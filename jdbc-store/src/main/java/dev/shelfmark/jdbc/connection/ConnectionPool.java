package dev.shelfmark.jdbc.connection;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.SQLExceptionOverride;
import dev.shelfmark.errors.LogThrottle;
import dev.shelfmark.retry.Backoff;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.threads.DaemonThreads;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.postgresql.ds.PGSimpleDataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A HikariCP pool set up for use inside a broker. It connects only when a connection is needed, closes idle
 * connections, and names its threads. We suppress HikariCP's own warnings, because {@link #onConnectionLost} logs lost
 * connections, and a failure to connect is thrown to the caller.
 */
final class ConnectionPool implements AutoCloseable {

    /** A broker polls more often than this, so it always keeps at least one connection open. */
    private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(5);

    private static final Logger LOG = LoggerFactory.getLogger(ConnectionPool.class);
    private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(20), Duration.ofMillis(500));

    /** The shortest connection timeout that HikariCP accepts. */
    private static final Duration SHORTEST_ATTEMPT = Duration.ofMillis(250);

    private final PostgresDataSource source;
    private final Duration wait;

    /**
     * How long a request waits if no attempt to connect has failed in the meantime. A broker can give up on a slow
     * login, because its next request will get the new connection. A command has only one try, so it lets the login end.
     */
    private final Duration waitForLogin;

    private final JdbcStoreConfig config;
    private final LogThrottle losses = new LogThrottle(Duration.ofMinutes(10));
    private final ServerWatch servers;
    private final HikariDataSource pool;

    /** How many connections are available to requests other than polls. See {@link #takeTurn}. */
    private final int sharedConnections;

    private final Semaphore turns;
    private volatile @Nullable ConnectionFailedException lastFailure;

    ConnectionPool(PostgresDataSource source, JdbcStoreConfig config, StoreContext context) {
        this.source = source;
        wait = config.duration(JdbcStoreConfig.POOL_WAIT);
        waitForLogin = context.role() == StoreContext.Role.BROKER
                ? wait
                : wait.plus(config.duration(JdbcStoreConfig.LOGIN_TIMEOUT));
        this.config = config;
        int reserved = context.role() == StoreContext.Role.BROKER && config.poolMaxSize() > 1 ? 1 : 0;
        sharedConnections = config.poolMaxSize() - reserved;
        turns = new Semaphore(sharedConnections, true);
        servers = new ServerWatch(config.schema(), this::evictAll);
        pool = PoolWithoutDefaults.create(hikari -> configure(hikari, context.applicationName()));
    }

    private void configure(HikariConfig hikari, String name) {
        hikari.setPoolName(name);
        hikari.setDataSource(new Connections());
        hikari.setThreadFactory(new DaemonThreads("shelfmark-jdbc-pool"));
        hikari.setInitializationFailTimeout(-1);
        hikari.setMinimumIdle(0);
        hikari.setMaximumPoolSize(config.poolMaxSize());
        hikari.setConnectionTimeout(attemptTimeout(wait).toMillis());
        hikari.setValidationTimeout(Math.min(
                wait.toMillis(),
                config.duration(JdbcStoreConfig.CONNECT_TIMEOUT).plusMillis(250).toMillis()));
        hikari.setIdleTimeout(IDLE_TIMEOUT.toMillis());
        hikari.setMaxLifetime(config.duration(JdbcStoreConfig.POOL_MAX_LIFETIME).toMillis());
        // Database decides which failures make a connection unusable, and calls onConnectionLost(). If HikariCP evicted
        // the connection itself, it would also log a stack trace.
        hikari.setExceptionOverride(new KeepUntilLost());
    }

    /** Never evicts a connection. */
    private static final class KeepUntilLost implements SQLExceptionOverride {

        @java.lang.Override
        public SQLExceptionOverride.Override adjudicate(SQLException failure) {
            return SQLExceptionOverride.Override.DO_NOT_EVICT;
        }
    }

    /**
     * Opens connections for the pool. If that fails, it returns a {@linkplain QuietConnections#failed dummy connection}
     * that carries the failure to {@link #borrow}.
     */
    private final class Connections extends PGSimpleDataSource {

        @Override
        public Connection getConnection() {
            try {
                Connection made = source.getExaminedConnection(servers);
                lastFailure = null;
                return QuietConnections.watched(made, () -> onConnectionLost("the server closed it while it was idle"));
            } catch (ConnectionFailedException e) {
                lastFailure = e;
                return QuietConnections.failed(e, config.duration(JdbcStoreConfig.SOCKET_TIMEOUT));
            }
        }

        /** Returns how many seconds a closing pool waits for a connection that is being opened. */
        @Override
        public int getLoginTimeout() {
            return PostgresDataSource.seconds(config.duration(JdbcStoreConfig.LOGIN_TIMEOUT));
        }
    }

    /**
     * Borrows a connection, waiting no longer than {@link #waitForLogin}. A transient failure is retried as long as
     * there is time for another attempt, whereas a permanent failure is thrown at once.
     */
    Connection borrow() throws ConnectionFailedException {
        ensureOpen();
        Deadline afterFailure = Deadline.in(wait);
        Deadline deadline = Deadline.in(waitForLogin);
        for (int attempts = 1; ; attempts++) {
            Duration pause = BACKOFF.limit(attempts);
            ConnectionFailedException failure;
            try {
                Connection connection = pool.getConnection();
                if (!connection.isWrapperFor(ConnectionFailedException.class)) {
                    return connection;
                }
                failure = connection.unwrap(ConnectionFailedException.class);
                pool.evictConnection(connection);
                deadline = afterFailure;
            } catch (SQLTransientConnectionException e) {
                failure = Objects.requireNonNullElse(lastFailure, timedOut(waitForLogin, e));
            } catch (SQLException e) {
                throw new ConnectionFailedException(e);
            }
            boolean late = deadline.nanosLeft() - pause.toNanos()
                    < attemptTimeout(wait).toNanos();
            if (failure.isPermanent() || late || !Ticker.SYSTEM.sleep(pause)) {
                throw failure;
            }
        }
    }

    /**
     * Waits until one of the shared connections is free, for a request that is not a poll. The caller must call
     * {@link #endTurn} afterwards. Limiting these requests keeps one of a broker's connections free for its polls.
     * Otherwise, requests that wait for a locked table could occupy the whole pool, and the broker would conclude that
     * the database is unreachable.
     */
    void takeTurn() throws ConnectionFailedException {
        try {
            if (!turns.tryAcquire(wait.toNanos(), TimeUnit.NANOSECONDS)) {
                throw Objects.requireNonNullElse(lastFailure, timedOut(wait, new SQLTransientConnectionException()));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ConnectionFailedException(new SQLException("interrupted while waiting for a connection", e));
        }
    }

    void endTurn() {
        turns.release();
    }

    ServerWatch servers() {
        return servers;
    }

    void ensureOpen() {
        if (pool.isClosed()) {
            throw new StoreException.Unavailable("the store is closed", null);
        }
    }

    /**
     * Returns how long HikariCP waits in one attempt: just under half of the total wait, to leave time for a second
     * attempt, but never less than HikariCP's minimum.
     */
    private static Duration attemptTimeout(Duration wait) {
        Duration attempt = wait.multipliedBy(49).dividedBy(100);
        return attempt.compareTo(SHORTEST_ATTEMPT) < 0 ? SHORTEST_ATTEMPT : attempt;
    }

    private ConnectionFailedException timedOut(Duration limit, SQLTransientConnectionException timeout) {
        String settings =
                JdbcStoreConfig.POOL_WAIT + (limit.equals(wait) ? "" : " plus " + JdbcStoreConfig.LOGIN_TIMEOUT);
        boolean busy = pool.getHikariPoolMXBean().getActiveConnections() >= sharedConnections;
        return source.failure(
                busy
                        ? "all " + sharedConnections + " available connections were in use for " + limit.toMillis()
                                + " ms; raise " + JdbcStoreConfig.POOL_MAX_SIZE
                                + " if the server allows it, or find out which statements are slow"
                        : "no answer within " + limit.toMillis() + " ms (" + settings
                                + "); check the network and whether PostgreSQL hangs",
                timeout);
    }

    /**
     * Replaces all connections when one has broken, because the others are probably broken too. Connections in use are
     * closed when they are returned.
     */
    void onConnectionLost(String why) {
        losses.log(
                source,
                omitted -> LOG.warn(
                        "lost a connection to PostgreSQL at {}: {}. All open connections are replaced when they are next needed.{}",
                        config.url(),
                        why,
                        omitted == 0 ? "" : " " + omitted + " more were lost since the last warning."));
        evictAll();
    }

    /** Replaces all connections, because they may lead to a server that is no longer the primary. */
    void evictAll() {
        pool.getHikariPoolMXBean().softEvictConnections();
    }

    @Override
    public void close() {
        pool.close();
    }
}
