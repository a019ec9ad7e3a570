package dev.shelfmark.jdbc.connection;

import dev.shelfmark.errors.Causes;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import java.sql.SQLException;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.PSQLException;

/**
 * Translates database failures into {@link StoreException}s, by SQLSTATE and never by a message's text.
 *
 * <p>When a write fails, the caller needs to know whether it may have been applied. It was certainly not applied if
 *
 * <ul>
 *   <li>there was no connection, because nothing was sent, or
 *   <li>the server rejected the statement, because the server has then rolled the statement back.
 * </ul>
 *
 * <p>The write may have been applied if the connection broke, or if the server reported that the session or the server
 * itself is shutting down, because that can happen between a commit and its acknowledgement. This covers the SQLSTATEs
 * 57P0x, and also internal, I/O and disk-full errors, which stop the server if they occur while it writes the WAL. Any
 * SQLSTATE that this class does not know also counts as an unknown outcome, so the catalogue reads the partition to
 * find out. That only costs a read, whereas wrongly reporting "not applied" would hide a committed change from the
 * caller.
 */
public final class SqlErrors {

    /** SQLSTATE: the role lacks a privilege. */
    public static final String INSUFFICIENT_PRIVILEGE = "42501";

    /** The page that explains what to do if a table has been dropped. */
    public static final String DROPPED_TABLE = "docs/guides/troubleshooting.md#a-table-was-dropped";

    /** SQLSTATE: the server accepts no changes. */
    static final String READ_ONLY = "25006";

    private static final String STATEMENT_TIMED_OUT = "57014";

    private static final String LOCK_TIMED_OUT = "55P03";

    private static final String NO_SUCH_OBJECT = "42704";

    private static final Set<String> SESSION_ENDED = Set.of("25P03", "25P04");

    private static final Set<String> CONFLICTS = Set.of("40001", "40P01");

    private SqlErrors() {}

    /** Returns the SQLSTATE, or an empty string if there is none. */
    static String state(SQLException failure) {
        return failure.getSQLState() == null ? "" : failure.getSQLState();
    }

    /** Whether the failure is a serialization failure or a deadlock, after which the request can safely be repeated. */
    static boolean isRetriable(SQLException failure) {
        return CONFLICTS.contains(state(failure)) && !(failure instanceof ConnectionFailedException);
    }

    /** Whether the server cancelled the statement because of the statement timeout or the lock timeout. */
    public static boolean isTimeout(Exception failure) {
        SQLException cause = Causes.first(failure, SQLException.class);
        return cause != null && Set.of(STATEMENT_TIMED_OUT, LOCK_TIMED_OUT).contains(state(cause));
    }

    /** Whether the failure comes from the state of the server or the connection, rather than from the statement. */
    public static boolean isTransient(SQLException failure) {
        return isConnectionBroken(failure) || rollbackCause(state(failure), "") != null;
    }

    /**
     * Returns the store's exception for a failed request.
     *
     * @param database the server, the database and the role, for messages
     * @param limit the setting that limits how long a statement may run, for messages
     */
    static StoreException translate(Request request, Throwable failure, String database, String limit) {
        ConnectionFailedException unconnected = Causes.first(failure, ConnectionFailedException.class);
        if (unconnected != null) {
            return unconnected.translate();
        }
        SQLException sql = Causes.first(failure, SQLException.class);
        String state = sql == null ? "" : state(sql);
        Throwable cause = sql == null ? failure : sql;
        // Name the partition, but leave out the request's internal name, which means nothing to users.
        String about = request.subject() instanceof PartitionKey partition ? partition + ": " : "";
        String what = about + cause.getMessage() + (state.isEmpty() ? "" : " (SQLSTATE " + state + ")");
        StoreException permanent = translatePermanent(request, state, what, database, cause);
        if (permanent != null) {
            return permanent;
        }
        String rolledBack = rollbackCause(state, limit);
        if (rolledBack != null && (!request.changes() || isReportedByServer(cause))) {
            return new StoreException.Unavailable(what + "; nothing was changed: " + rolledBack, cause);
        }
        String unexplained = cause instanceof Database.LimitReached
                ? about + cause.getMessage() + " from " + database + ". The command's deadline left no more time for"
                        + " this request, so give a longer --deadline if the database is merely slow"
                : what + " from " + database + (cause.getCause() == null ? "" : ": " + Causes.describeRoot(cause));
        if (request.changes()) {
            return new StoreException.OutcomeUnknown(unexplained + "; the outcome is unknown", cause);
        }
        return new StoreException.Unavailable(unexplained, cause);
    }

    /** Whether the connection cannot be used any more. */
    static boolean isConnectionBroken(SQLException failure) {
        String state = state(failure);
        return state.startsWith("08") || state.startsWith("57P") || SESSION_ENDED.contains(state);
    }

    /**
     * Whether the failure came from the server rather than the driver. The SQLSTATE alone does not tell us, because the
     * driver uses some of the same codes, for example when it runs out of memory after sending a write.
     */
    private static boolean isReportedByServer(Throwable cause) {
        return cause instanceof PSQLException said && said.getServerErrorMessage() != null;
    }

    /**
     * Translates a failure that lasts until someone fixes it, or returns null for any other failure. A request that
     * fails in this way has changed nothing.
     */
    private static @Nullable StoreException translatePermanent(
            Request request, String state, String what, String database, Throwable cause) {
        return switch (state) {
            case INSUFFICIENT_PRIVILEGE ->
                new StoreException.AccessDenied(
                        what
                                + (request.owners()
                                        ? "; only the owner of the schema may do this: log in as the owner (--user). If the "
                                                + "schema is missing, an administrator creates it with roles.sql"
                                                + " (docs/guides/postgresql.md#create-the-roles-yourself); 'init' and 'migrate' can also do so with --create-roles"
                                        : "; the owner grants what is missing with 'shelfmark upgrade-schema', if the role is named in "
                                                + JdbcStoreConfig.GRANT_BROKER + " or, for read-only access, in "
                                                + JdbcStoreConfig.GRANT_AUDITOR),
                        cause);
            case NO_SUCH_OBJECT ->
                request.owners()
                        ? new StoreException.AccessDenied(
                                what + "; nothing was changed. If a role is missing: the roles that "
                                        + JdbcStoreConfig.GRANT_BROKER + " and " + JdbcStoreConfig.GRANT_AUDITOR
                                        + " name must exist; an administrator creates them with roles.sql",
                                cause)
                        : null;
            case "3F000", "42P01" ->
                new StoreException.SchemaMismatch(
                        "found no catalogue, or one with an old schema, in " + database + ": " + what
                                + "; run 'shelfmark upgrade-schema', or correct " + JdbcStoreConfig.URL + " or "
                                + JdbcStoreConfig.SCHEMA + "; if it worked before, see " + DROPPED_TABLE,
                        cause);
            case "42703", "42883", "42804", "42P10" ->
                new StoreException.SchemaMismatch(
                        what + "; the schema does not match this build: run 'shelfmark upgrade-schema'", cause);
            default ->
                switch (state.length() == 5 ? state.substring(0, 2) : "") {
                    case "22", "23", "54" ->
                        new StoreException.Unsupported(
                                what + "; PostgreSQL cannot store this record; nothing was changed", cause);
                    default -> null;
                };
        };
    }

    /** Describes the cause of a transient error that makes the server roll back. Returns null for other errors. */
    private static @Nullable String rollbackCause(String state, String limit) {
        return switch (state) {
            case STATEMENT_TIMED_OUT -> "it ran longer than " + limit + ", or was cancelled";
            case LOCK_TIMED_OUT -> "it waited longer than " + JdbcStoreConfig.LOCK_TIMEOUT + " for a lock";
            case READ_ONLY ->
                "the server is read-only, perhaps because it is a standby: " + JdbcStoreConfig.URL
                        + " must lead to the primary";
            case "40001", "40P01" -> "it conflicted with other transactions several times";
            case "53000", "53200", "53300", "53400" -> "the server is short of resources";
            case "26000", "42P05" ->
                "prepared statements do not survive this transaction pooler: add prepareThreshold=0 to "
                        + JdbcStoreConfig.URL;
            default -> null;
        };
    }
}
