package dev.shelfmark.jdbc.connection;

import dev.shelfmark.errors.Causes;
import dev.shelfmark.retry.Backoff;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Handles;
import org.jdbi.v3.core.Jdbi;
import org.jdbi.v3.core.JdbiException;
import org.jdbi.v3.core.statement.SqlStatements;
import org.jdbi.v3.core.statement.StatementExceptions;
import org.jdbi.v3.core.statement.TemplateEngine;
import org.jdbi.v3.core.statement.Update;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.QueryExecutor;

/**
 * Runs requests to PostgreSQL: gets a connection, reports metrics to the store's listener, retries where that is safe,
 * and translates failures into {@link StoreException}s.
 */
public final class Database implements AutoCloseable {

    private static final int ATTEMPTS = 5;
    private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(20), Duration.ofMillis(160));

    private final PostgresDataSource dataSource;
    private final ConnectionPool pool;
    private final JdbcStoreConfig config;
    private final StoreContext context;
    private volatile @Nullable Jdbi jdbi;
    private @Nullable Database longTimeouts;
    private volatile Supplier<Optional<Duration>> requestLimit = Optional::empty;

    /**
     * Counts the writes whose outcome is unknown. Such a write may be visible on the primary without having reached the
     * synchronous standby, in which case a failover would lose it. Later requests therefore wait for the standby before
     * they run.
     */
    private final AtomicLong uncertain = new AtomicLong();

    /** How many of the {@link #uncertain} writes are settled, because a later commit has reached the standby. */
    private final AtomicLong replicated = new AtomicLong();

    /** Lets one request at a time wait for the standby, so that a missing standby blocks only one session. */
    private final Lock standbyCheck = new ReentrantLock();

    /** Creates a connection pool. Does not connect yet. */
    public Database(JdbcStoreConfig config, StoreContext context) {
        this.dataSource = new PostgresDataSource(config, context.role(), context.applicationName());
        this.pool = new ConnectionPool(dataSource, config, context);
        this.config = config;
        this.context = context;
    }

    /**
     * Creates Jdbi on first use, because it loads hundreds of classes, and a broker opens the store on the thread that
     * starts it. If two threads race, both instances work alike.
     */
    private Jdbi jdbi() {
        Jdbi known = jdbi;
        if (known == null) {
            known = createJdbi(pool, config.schema());
            jdbi = known;
        }
        return known;
    }

    private static Jdbi createJdbi(ConnectionPool pool, SchemaName schema) {
        Jdbi jdbi = Jdbi.create(pool::borrow)
                .setTemplateEngine(TemplateEngine.NOP)
                .setSqlParser(new Placeholders(schema))
                .addCustomizer(new WarningLogger());
        // The pool rolls back an open transaction. Jdbi's check for one would fail on a broken connection.
        jdbi.getConfig(Handles.class).setForceEndTransactions(false);
        // Keep bound values out of error messages and telemetry, because custom metadata may contain encryption keys.
        jdbi.getConfig(SqlStatements.class).setIncludeBindingsInTelemetry(false);
        jdbi.getConfig(StatementExceptions.class).setMessageRendering(StatementExceptions.MessageRendering.NONE);
        return jdbi;
    }

    /**
     * Returns an instance with longer timeouts, for migrations, bulk loading and the deletion of a cluster. It has a
     * separate pool, because timeouts are set when a connection is opened. Closing this instance also closes that pool.
     */
    public synchronized Database withLongTimeouts() {
        pool.ensureOpen();
        if (longTimeouts == null) {
            longTimeouts = new Database(config.forMigrations(), context);
            longTimeouts.limitRequests(this::requestLimit);
        }
        return longTimeouts;
    }

    public void limitRequests(Supplier<Optional<Duration>> limit) {
        requestLimit = limit;
    }

    /** How long a request that begins now may take; empty if only the configured timeouts apply. */
    public Optional<Duration> requestLimit() {
        return requestLimit.get();
    }

    public JdbcStoreConfig config() {
        return config;
    }

    public ServerWatch servers() {
        return pool.servers();
    }

    /** Returns a data source that opens connections outside the pool. */
    public DataSource dataSource() {
        return dataSource;
    }

    /** Runs a request that consists of one statement, and returns the number of rows that it changed. */
    public int update(Request request, Function<Session, Update> statement) {
        return run(request, session -> {
            int changed = statement.apply(session).execute();
            session.countRows(changed);
            return changed;
        });
    }

    /** Runs a request in one transaction. */
    public <T> T transaction(Request request, Session.Work<T> work) {
        return run(request, session -> session.handle().inTransaction(handle -> work.run(session)));
    }

    /**
     * Runs a request in autocommit mode. The request fails if {@link ServerWatch} detects a failover before the request
     * has obtained a connection.
     */
    public <T> T run(Request request, Session.Work<T> work) {
        long serverChanges = servers().changes();
        for (int attempt = 1; ; attempt++) {
            try {
                if (replicated.get() < uncertain.get()) {
                    awaitStandby();
                }
                return request.isOfPoll()
                        ? attempt(request, serverChanges, work)
                        : attemptInTurn(request, serverChanges, work);
            } catch (SQLException e) {
                if (SqlErrors.READ_ONLY.equals(e.getSQLState())) {
                    // The server has been demoted. New connections will look for the current primary.
                    pool.evictAll();
                }
                if (!request.changes()
                        || !SqlErrors.isRetriable(e)
                        || attempt >= ATTEMPTS
                        || !Ticker.SYSTEM.sleep(BACKOFF.pause(attempt))) {
                    StoreException failure = translate(request, e);
                    if (failure instanceof StoreException.OutcomeUnknown) {
                        uncertain.incrementAndGet();
                    }
                    throw failure;
                }
                context.listener().retried(request.operation(), SqlErrors.state(e));
            }
        }
    }

    /** Translates a failure of work that ran through {@link #withConnection}. */
    public StoreException translate(Request request, Exception failure) {
        return SqlErrors.translate(request, failure, dataSource.toString(), config.statementTimeoutSetting());
    }

    private void awaitStandby() {
        lockStandbyCheck();
        try {
            // Read the count first, because the wait below says nothing about writes that become uncertain later.
            long before = uncertain.get();
            if (replicated.get() < before) {
                withConnection(session -> {
                    // A healthy commit waits only milliseconds for the standby, whereas a commit abandoned by its
                    // client has waited for the whole socket timeout. Half of that timeout tells the two apart.
                    Replication.requireNoStalledCommits(
                            session,
                            config.duration(JdbcStoreConfig.SOCKET_TIMEOUT).dividedBy(2));
                    Replication.await(session);
                    return replicated.accumulateAndGet(before, Math::max);
                });
            }
        } catch (SQLException e) {
            throw notReplicated(String.valueOf(e.getMessage()), e);
        } finally {
            standbyCheck.unlock();
        }
    }

    /** Whether the server refuses everybody's changes. Only a client that changes nothing gets this far then. */
    public boolean isReadOnly() {
        return run(
                Request.read("server.status", ""),
                session -> ServerStatus.of(session.handle().getConnection()).access()
                        == ServerStatus.Access.READ_ONLY_SERVER);
    }

    private void lockStandbyCheck() {
        try {
            if (!standbyCheck.tryLock(config.duration(JdbcStoreConfig.POOL_WAIT).toMillis(), TimeUnit.MILLISECONDS)) {
                throw notReplicated("another request still waits for " + dataSource, null);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw notReplicated("interrupted", e);
        }
    }

    private static StoreException notReplicated(String reason, @Nullable Exception cause) {
        return new StoreException.Unavailable(
                "an earlier change may not be on the standby yet; check synchronous_standby_names, and that the standby"
                        + " runs: " + reason,
                cause);
    }

    /**
     * Rejects the result of a read if the server has become read-only, because another server may be the primary by
     * now, and the result may be stale.
     *
     * <p>PostgreSQL 14 and newer notify the client when the server becomes read-only, so the check usually needs no
     * query. With older versions it always passes. A pooler may pass on outdated notifications, so we ask the server
     * before we reject a result.
     */
    private void requireStillPrimary(Request request, Session session) throws SQLException {
        if (request.changes()) {
            return;
        }
        PGConnection driver = session.driverConnection();
        boolean reported = "on".equals(driver.getParameterStatus("default_transaction_read_only"))
                || "on".equals(driver.getParameterStatus("in_hot_standby"));
        if (reported && !ServerStatus.of(session.handle().getConnection()).isPrimaryFor(context.role(), config.url())) {
            throw new SQLException(
                    "the server has become read-only, so its answer may be out of date", SqlErrors.READ_ONLY);
        }
    }

    private <T> T attemptInTurn(Request request, long serverChanges, Session.Work<T> work) throws SQLException {
        pool.takeTurn();
        try {
            return attempt(request, serverChanges, work);
        } finally {
            pool.endTurn();
        }
    }

    private <T> T attempt(Request request, long serverChanges, Session.Work<T> work) throws SQLException {
        long start = System.nanoTime();
        AtomicLong rows = new AtomicLong();
        try {
            return withConnection(session -> {
                servers().requireUnchanged(serverChanges);
                T result = work.run(session);
                if (request.owners()) {
                    // Wait for the standby explicitly. These changes may end with an explicit commit, whose warning is
                    // not attached to any statement, so Replication.CHECK would miss it.
                    Replication.await(session);
                }
                requireStillPrimary(request, session);
                rows.set(session.rowCount());
                return result;
            });
        } finally {
            context.listener().requested(request.operation(), rows.get(), System.nanoTime() - start);
        }
    }

    /**
     * Runs work on a connection, without retrying or translating its failure. Reports a broken connection to the pool
     * before the connection is returned to it.
     *
     * @throws SQLException the driver's own exception, even if Jdbi has wrapped it
     */
    public <T> T withConnection(Session.Work<T> work) throws SQLException {
        try (Handle handle = jdbi().open()) {
            try {
                Optional<Duration> limit = requestLimit();
                return limit.isEmpty() ? work.run(new Session(handle)) : runWithin(limit.get(), handle, work);
            } catch (SQLException | JdbiException e) {
                discardConnectionsIfBroken(e);
                throw e;
            }
        } catch (JdbiException e) {
            SQLException cause = Causes.first(e, SQLException.class);
            if (cause == null) {
                throw e;
            }
            throw cause;
        }
    }

    /** Closes the connection when the limit has passed, because a socket's timeout would not end a blocked write. */
    private static <T> T runWithin(Duration limit, Handle handle, Session.Work<T> work) throws SQLException {
        QueryExecutor driver =
                handle.getConnection().unwrap(BaseConnection.class).getQueryExecutor();
        CompletableFuture<Boolean> isLate = new CompletableFuture<>();
        var unused = isLate.completeOnTimeout(true, limit.toMillis(), TimeUnit.MILLISECONDS)
                .thenAccept(late -> {
                    if (late) {
                        driver.abort();
                    }
                });
        try {
            return work.run(new Session(handle));
        } catch (SQLException | JdbiException e) {
            if (isLate.isDone()) {
                throw new LimitReached(limit, e);
            }
            throw e;
        } finally {
            isLate.complete(false);
        }
    }

    /** We have closed the connection ourselves, so the driver's error says nothing about the database. */
    static final class LimitReached extends SQLException {
        LimitReached(Duration limit, Exception closed) {
            super("no answer within " + limit.toSeconds() + " s", "08006", closed);
        }
    }

    private void discardConnectionsIfBroken(Exception failure) {
        SQLException cause = Causes.first(failure, SQLException.class);
        if (cause != null && SqlErrors.isConnectionBroken(cause)) {
            pool.onConnectionLost(String.valueOf(cause.getMessage()).replaceAll("\\.$", ""));
        }
    }

    @Override
    public synchronized void close() {
        pool.close();
        if (longTimeouts != null) {
            longTimeouts.close();
        }
    }
}
