package dev.shelfmark.jdbc.schema;

import dev.shelfmark.jdbc.connection.Database;
import dev.shelfmark.jdbc.connection.JdbcStoreConfig;
import dev.shelfmark.jdbc.connection.Request;
import dev.shelfmark.jdbc.connection.SchemaName;
import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.store.StoreContext.Role;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.Safeguard;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks the schema, the role and the server before a store is used. */
public final class StartupChecks {

    private static final Logger LOG = LoggerFactory.getLogger(StartupChecks.class);
    private static final Request VERIFY = Request.read("verify", "").ofPoll();

    private static final String VERSION = """
            select coalesce(max(version::int), 0)
            from <schema>.schema_history
            where success and version is not null
            """;

    /** Lists the tables in which row-level security may hide rows from this role, or returns null if there are none. */
    private static final String HIDDEN = """
            select string_agg(table_name, ', ' order by table_name)
            from unnest(array['cluster', 'topic_partition', 'segment', 'epoch_highest_offset']) as needed (table_name)
            where row_security_active(cast(format('%I.%I', cast(:schemaName as text), table_name) as regclass))
            """;

    /** The columns that {@link #risks} examines. */
    private static final String RISKS = """
            current_setting('fsync')::boolean as fsync,
            current_setting('synchronous_commit') as synchronous_commit,
            current_setting('synchronous_standby_names') <> '' as has_synchronous_standby,
            (1000 * extract(epoch from current_setting('statement_timeout')::interval))::bigint as statement_timeout_ms,
            has_table_privilege(format('%I.cluster', cast(:schemaName as text)), 'update') as owner,
            (select bool_or(has_table_privilege(history, 'delete, truncate') or has_any_column_privilege(history, 'update'))
             from unnest(array['state_change', 'state_change_group']) as table_name,
                  format('%I.%I', cast(:schemaName as text), table_name) as history) as may_rewrite_history,
            current_user as role""";

    /**
     * Selects everything that {@link #requireWritable} checks. {@code auditor} is true for a role that may neither
     * insert nor update segments. {@code missing} lists the privileges that a broker needs and this role lacks, such as
     * {@code delete on segment}.
     */
    private static final String SERVER = """
            select pg_is_in_recovery() as in_recovery,
                   current_setting('transaction_read_only')::boolean as read_only,
                   not has_table_privilege(format('%I.segment', cast(:schemaName as text)), 'insert, update') as auditor,
                   (select string_agg(privilege || ' on ' || table_name, ', ' order by table_name, privilege)
                    from unnest(string_to_array(:tables, ','), string_to_array(:privileges, ',')) as needed (table_name, privilege)
                    cross join lateral format('%I.%I', cast(:schemaName as text), table_name) as qualified
                    where not case
                                when privilege like 'update (%'
                                then has_column_privilege(cast(qualified as regclass), btrim(substr(privilege, 8), '()'), 'update')
                                else has_table_privilege(cast(qualified as regclass), privilege)
                              end) as missing,
                   (""" + HIDDEN + ") as hidden, " + RISKS;

    private final Database database;
    private final SchemaName schema;

    public StartupChecks(Database database) {
        this.database = database;
        this.schema = database.config().schema();
    }

    /**
     * Returns the schema version, or 0 if no migration has been applied. The role only needs to read the history table.
     */
    public static int version(Session session) {
        return session.query(VERSION)
                .map(session.counting(row -> row.getInt(1)))
                .one();
    }

    /** Throws unless this build can work with the schema's version. */
    public void requireVersion() {
        SchemaVersion.CURRENT.require(database.run(VERIFY, StartupChecks::version), schema);
    }

    /** Returns the pending migrations without starting Flyway. The role only needs to read the history table. */
    public List<String> pendingUpgrade() {
        return database.run(VERIFY, session -> {
            List<String> pending = new ArrayList<>();
            if (version(session) < SchemaVersion.CURRENT.supported()) {
                pending.add("schema version " + SchemaVersion.CURRENT.supported());
            }
            AuditViews views = new AuditViews(schema);
            if (views.isFromAnotherScript(session) || views.anyMissing(session)) {
                pending.add(AuditViews.STEP);
            }
            return pending;
        });
    }

    /** Throws if the schema is too old to be upgraded. */
    public void requireUpgradable() {
        SchemaVersion.CURRENT.requireUpgradable(database.run(VERIFY, StartupChecks::version), schema);
    }

    /** Throws unless this build supports the schema's version, and this role can see every row. */
    public void requireReadable() {
        requireVersion();
        Optional<String> hidden = database.run(
                VERIFY,
                session -> session.query(HIDDEN)
                        .bind("schemaName", schema.name())
                        .map(session.counting(row -> Optional.ofNullable(row.getString(1))))
                        .one());
        hidden.ifPresent(this::requireNoHiddenRows);
    }

    /**
     * Throws unless this build supports the schema's version, the server is a primary, and this role has a broker's
     * privileges and can see every row. Also logs a warning for each risky setting.
     */
    public void requireWritable(Role client) {
        requireVersion();
        database.run(
                VERIFY,
                session -> session.query(SERVER)
                        .bind("schemaName", schema.name())
                        .bind("tables", join(Grants.Grant::table))
                        .bind("privileges", join(Grants.Grant::privilege))
                        .map(session.counting(server -> {
                            requirePrimary(server);
                            requirePrivileges(server, client);
                            requireNoHiddenRows(server.getString("hidden"));
                            risks(server, client).values().forEach(risk -> LOG.warn("A safeguard is off: {}", risk));
                            return true;
                        }))
                        .one());
    }

    /**
     * Joins one field of each broker grant into a comma-separated string. Binding an array would make the driver load
     * twenty more classes, which delays the broker's start.
     */
    private static String join(Function<Grants.Grant, String> part) {
        return String.join(",", Grants.OF_BROKERS.stream().map(part).toList());
    }

    private static void requirePrimary(ResultSet server) throws SQLException {
        boolean standby = server.getBoolean("in_recovery");
        if (standby || server.getBoolean("read_only")) {
            throw new StoreException.Unavailable(
                    "the server is " + (standby ? "a standby" : "read-only") + ": " + JdbcStoreConfig.URL
                            + " must lead to the primary",
                    null);
        }
    }

    private void requirePrivileges(ResultSet server, Role client) throws SQLException {
        String role = server.getString("role");
        if (server.getBoolean("auditor")) {
            throw new StoreException.AccessDenied(
                    "the role " + role + " may only read the catalogue, like an auditor: " + adviceOnLogin(client),
                    null);
        }
        String missing = server.getString("missing");
        if (missing != null) {
            throw new StoreException.AccessDenied(
                    "the role " + role + " lacks " + missing + " in the schema " + schema.name()
                            + ": run 'shelfmark upgrade-schema' as the owner, with that role named in "
                            + JdbcStoreConfig.GRANT_BROKER,
                    null);
        }
    }

    private static String adviceOnLogin(Role client) {
        return client == Role.BROKER
                ? "use the broker's role in " + JdbcStoreConfig.USER
                : "log in as the owner (--user)";
    }

    /**
     * Returns the safeguards that are off because of how the server or this role is configured, each with an
     * explanation.
     */
    public Map<Safeguard, String> safeguardsOff(Role client) {
        return database.run(
                VERIFY,
                session -> session.query("select " + RISKS)
                        .bind("schemaName", schema.name())
                        .map(session.counting(server -> risks(server, client)))
                        .one());
    }

    private Map<Safeguard, String> risks(ResultSet server, Role client) throws SQLException {
        Map<Safeguard, String> risks = new EnumMap<>(Safeguard.class);
        String role = server.getString("role");
        if (client == Role.BROKER && server.getBoolean("owner")) {
            risks.put(
                    Safeguard.LEAST_PRIVILEGE,
                    "the role " + role
                            + " has the owner's privileges, so anyone who reads a broker's settings can change"
                            + " the cluster's state or drop the catalogue. If the database can have a separate role for brokers, name"
                            + " that role in " + JdbcStoreConfig.USER);
        } else if (client == Role.BROKER && server.getBoolean("may_rewrite_history")) {
            risks.put(
                    Safeguard.LEAST_PRIVILEGE,
                    "the role " + role + " may change or delete entries of the history, which brokers do not need."
                            + " Revoke UPDATE, DELETE and TRUNCATE on state_change and state_change_group from that role");
        }
        List<String> durability = durabilityRisks(server, role);
        if (!durability.isEmpty()) {
            risks.put(Safeguard.DURABLE_COMMITS, String.join(". Also, ", durability));
        }
        long statementTimeoutMillis =
                database.config().duration(JdbcStoreConfig.STATEMENT_TIMEOUT).toMillis();
        long actualMillis = server.getLong("statement_timeout_ms");
        // The command's role deliberately has a longer timeout.
        boolean fits = actualMillis == statementTimeoutMillis || (client != Role.BROKER && actualMillis > 0);
        if (statementTimeoutMillis > 0 && !fits) {
            risks.put(
                    Safeguard.STATEMENT_TIMEOUT,
                    JdbcStoreConfig.STATEMENT_TIMEOUT + " is " + statementTimeoutMillis
                            + ", but behind a pooler the role's limits apply, and the statement_timeout of " + role
                            + " is "
                            + actualMillis + " ms. Run this release's roles.sql, or set the limits on the role: see"
                            + " docs/guides/postgresql.md#pgbouncer");
        }
        return risks;
    }

    private static List<String> durabilityRisks(ResultSet server, String role) throws SQLException {
        List<String> risks = new ArrayList<>();
        if (!server.getBoolean("fsync")) {
            risks.add(
                    "fsync is off, so a power failure of the database's machine can corrupt the catalogue. Set it to on");
        }
        String synchronousCommit = server.getString("synchronous_commit");
        if (synchronousCommit.equals("local") && server.getBoolean("has_synchronous_standby")) {
            risks.add("synchronous_commit is local for the role " + role
                    + ", so its commits do not wait for the synchronous standby, and a failover can lose them."
                    + " Set it to on");
        } else if (synchronousCommit.equals("off")) {
            risks.add("synchronous_commit is off for the role " + role
                    + ", so a crash of PostgreSQL can lose changes of the"
                    + " catalogue whose segments were already uploaded or deleted. Set it to on");
        }
        return risks;
    }

    private void requireNoHiddenRows(@Nullable String tables) {
        if (tables != null) {
            throw new StoreException.AccessDenied(
                    "row-level security may hide rows of " + tables + " in the schema " + schema.name()
                            + ", which would then seem to be missing: switch it off"
                            + " (alter table … disable row level security)",
                    null);
        }
    }
}
