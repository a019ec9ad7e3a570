package dev.shelfmark.jdbc.schema;

import dev.shelfmark.jdbc.connection.Database;
import dev.shelfmark.jdbc.connection.JdbcStoreConfig;
import dev.shelfmark.jdbc.connection.Request;
import dev.shelfmark.jdbc.connection.SchemaName;
import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.jdbc.connection.SqlErrors;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jdbi.v3.core.statement.StatementContext;
import org.jdbi.v3.core.statement.StatementCustomizer;

/**
 * Grants the privileges that brokers and auditors need, and no more. Brokers get no DDL, DELETE only for purges, and cannot
 * change a cluster's state.
 */
public final class Grants {

    /** A privilege on a table. */
    record Grant(String privilege, String table) {}

    /** What a broker needs. It is granted here, and {@link StartupChecks} names what is missing. */
    static final List<Grant> OF_BROKERS = Stream.of(
                    privileges("select", SchemaMigrator.HISTORY, "cluster"),
                    privileges("select, insert", "catalogue_id"),
                    privileges("select, insert, update", "topic_partition", "epoch_highest_offset"),
                    privileges("select, insert, update", "broker_heartbeat", "broker_progress"),
                    privileges("select, insert, update, delete", "segment"),
                    // The purge locks rows, which requires the UPDATE privilege on some column.
                    privileges("select, insert, delete, update (expires_at)", "state_change", "state_change_group"))
            .flatMap(privileges -> privileges)
            .toList();

    private static final List<String> AUDITOR = List.of(
            "grant usage on schema <schema>, <audit> to <role>",
            "grant select on all tables in schema <schema>, <audit> to <role>");

    /** SQLSTATE of a mere warning: the grantor has the privilege, but may not grant it. */
    private static final String NOT_GRANTED = "01007";

    /** The privileges of all roles on both schemas and the relations in them. */
    private static final String PRIVILEGES = """
            select oid || ' ' || nspacl::text from pg_catalog.pg_namespace
            where nspname in (:schemaName, :auditName) and nspacl is not null
            union all
            select c.oid || ' ' || c.relacl::text
            from pg_catalog.pg_class c
            join pg_catalog.pg_namespace n on n.oid = c.relnamespace
            where n.nspname in (:schemaName, :auditName) and c.relacl is not null
            order by 1
            """;

    private static final String ACTS_AS_USUAL_OWNER = """
            select exists (
              select from pg_catalog.pg_namespace
              where nspname = :schemaName and nspowner = to_regrole(:owner) and pg_has_role(nspowner, 'usage'))""";

    private Grants() {}

    private static Stream<Grant> privileges(String privileges, String... tables) {
        return Stream.of(privileges.split(", "))
                .flatMap(privilege -> Stream.of(tables).map(table -> new Grant(privilege, table)));
    }

    /** Grants the privileges of brokers and auditors, and revokes none. Returns a line for each role whose privileges have changed. */
    public static List<String> apply(Database database) {
        SchemaName schema = database.config().schema();
        List<String> broker = new ArrayList<>(List.of("grant usage on schema <schema> to <role>"));
        OF_BROKERS.forEach(on -> broker.add("grant " + on.privilege() + " on <schema>." + on.table() + " to <role>"));
        return database.transaction(Request.ownersChange("grant", schema.name()), session -> {
            List<String> done = new ArrayList<>();
            for (String role : grantees(session, database.config(), JdbcStoreConfig.GRANT_BROKER, Roles.BROKER)) {
                if (grant(session, schema, broker, role)) {
                    done.add("privileges of a broker: " + role);
                }
            }
            for (String role : grantees(session, database.config(), JdbcStoreConfig.GRANT_AUDITOR, Roles.AUDITOR)) {
                if (grant(session, schema, AUDITOR, role)) {
                    done.add("privileges of an auditor: " + role);
                }
            }
            return done;
        });
    }

    /**
     * Returns the roles that a setting names, or the usual role if neither setting names any. A schema of another owner
     * is kept apart on purpose, so the usual roles get nothing there.
     */
    private static List<String> grantees(Session session, JdbcStoreConfig config, String setting, String usualRole) {
        if (!config.list(JdbcStoreConfig.GRANT_BROKER).isEmpty()
                || !config.list(JdbcStoreConfig.GRANT_AUDITOR).isEmpty()) {
            return config.list(setting);
        }
        boolean actsAsUsualOwner = session.query(ACTS_AS_USUAL_OWNER)
                .bind("schemaName", config.schema().name())
                .bind("owner", Roles.OWNER)
                .mapTo(Boolean.class)
                .one();
        return actsAsUsualOwner && Roles.exists(session, usualRole) ? List.of(usualRole) : List.of();
    }

    private static boolean grant(Session session, SchemaName schema, List<String> grants, String role) {
        List<String> before = accessControlLists(session, schema);
        String quoted = session.query("select quote_ident(:role)")
                .bind("role", role)
                .mapTo(String.class)
                .one();
        for (String grant : grants) {
            session.update(grant.replace("<audit>", schema.auditQuoted()).replace("<role>", quoted))
                    .addCustomizer(new RequireGranted())
                    .execute();
        }
        return !accessControlLists(session, schema).equals(before);
    }

    private static List<String> accessControlLists(Session session, SchemaName schema) {
        return session.query(PRIVILEGES)
                .bind("schemaName", schema.name())
                .bind("auditName", schema.audit())
                .mapTo(String.class)
                .list();
    }

    /** Fails a grant that had no effect, of which PostgreSQL only warns. */
    private static final class RequireGranted implements StatementCustomizer {
        @Override
        public void afterExecution(PreparedStatement grant, StatementContext context) throws SQLException {
            for (SQLWarning warning = grant.getWarnings(); warning != null; warning = warning.getNextWarning()) {
                if (NOT_GRANTED.equals(warning.getSQLState())) {
                    throw new SQLException(warning.getMessage(), SqlErrors.INSUFFICIENT_PRIVILEGE);
                }
            }
        }
    }
}
