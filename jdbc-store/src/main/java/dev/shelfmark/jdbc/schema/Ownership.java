package dev.shelfmark.jdbc.schema;

import dev.shelfmark.jdbc.connection.JdbcStoreConfig;
import dev.shelfmark.jdbc.connection.SchemaName;
import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.store.StoreException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

/**
 * Makes sure that all objects of a catalogue belong to the owner of its schema.
 *
 * <p>In PostgreSQL, a new object belongs to the login that creates it. That login may be just a member of the owner
 * role, such as an administrator or a temporary login from Vault. The owner would then be locked out, and
 * {@code drop owned by} for that login would drop the catalogue.
 */
final class Ownership {

    private static final String NEEDS_SCHEMAS = """
            select to_regnamespace(:schemaName) is null and coalesce(pg_has_role(to_regrole(:owner), 'member'), false)""";

    private static final String BECOME_OWNER = """
            select set_config('role', pg_get_userbyid(nspowner), true)
            from pg_catalog.pg_namespace
            where nspname = ? and pg_has_role(nspowner, 'member')""";

    /**
     * Finds the objects with the wrong owner, in the order in which to transfer them: schemas first, and tables before
     * the views that read them. We skip the objects of a role that may create objects in the schema without being a
     * member of the owner role, because an administrator must have set it up that way on purpose.
     */
    private static final String STRAYS = """
            with schemas as (select * from pg_catalog.pg_namespace where nspname in (:schemaName, :auditName)),
            objects (rank, name, holder) as (
                select case relkind when 'r' then 1 else 2 end, format('table %I.%I', nspname, relname), relowner
                from pg_catalog.pg_class join schemas on schemas.oid = relnamespace
                where relkind in ('r', 'v')
                union all
                select 3, 'function ' || p.oid::regprocedure, proowner
                from pg_catalog.pg_proc p join schemas on schemas.oid = pronamespace
                union all
                select 0, format('schema %I', nspname), nspowner from schemas)
            select name, holder::regrole::text as holder, nspowner::regrole::text as owner,
                   pg_has_role(holder, 'usage') and pg_has_role(nspowner, 'member') as movable
            from objects join schemas on nspname = :schemaName
            where holder <> nspowner
              and (pg_has_role(holder, nspowner, 'member') or not has_schema_privilege(holder, schemas.oid, 'create'))
            order by rank, name""";

    private static final String LOCKED_OUT = """
            select nspowner::regrole::text as owner, quote_ident(current_user) as login
            from pg_catalog.pg_namespace
            where nspname = :schemaName and not has_schema_privilege(oid, 'usage')""";

    private static final String ADMINISTRATOR_AS_OWNER = """
            select nspowner::regrole::text
            from pg_catalog.pg_namespace
            where nspname = :schemaName
              and nspowner <> to_regrole(:owner)
              and pg_has_role(nspowner, to_regrole(:owner), 'member')""";

    private final SchemaName schema;

    Ownership(SchemaName schema) {
        this.schema = schema;
    }

    /**
     * An object that belongs to a role other than the owner. All names are quoted for SQL.
     *
     * @param movable whether this login may transfer the object to the owner
     */
    private record Stray(String name, String holder, String owner, boolean movable) {}

    /**
     * If the catalogue's schema is missing and this login is a member of the usual owner role, creates the schema
     * and the audit schema with that role as their owner. Otherwise, the migration creates any missing schema, which
     * then belongs to the login.
     */
    void createSchemas(Session session, JdbcStoreConfig config) {
        RoleNames names = RoleNames.of(session, config);
        boolean needed = session.query(NEEDS_SCHEMAS)
                .bind("schemaName", schema.name())
                .bind("owner", names.owner())
                .mapTo(Boolean.class)
                .one();
        if (needed) {
            names.requireUnshared(session, config);
            session.update("create schema if not exists " + schema.auditQuoted() + " authorization " + names.owner())
                    .execute();
            session.update("create schema <schema> authorization " + names.owner())
                    .execute();
        }
    }

    /** Throws if this login may not even use the schema. PostgreSQL's own error would not say who owns it. */
    void requireAccess(Session session) {
        session.query(LOCKED_OUT)
                .bind("schemaName", schema.name())
                .map((row, context) ->
                        "the schema " + schema.name() + " belongs to " + row.getString("owner") + ", and "
                                + row.getString("login") + " may not use it: log in as the owner (--user). "
                                + howToGiveTo(row.getString("login")))
                .findOne()
                .ifPresent(Ownership::refuse);
    }

    /**
     * Throws if the schema belongs to a member of the usual owner role instead of that role. {@link #createSchemas}
     * never leaves it so, but an administrator's {@code pg_restore --no-owner} does.
     */
    void refuseAdministratorAsOwner(Session session, RoleNames names) {
        session.query(ADMINISTRATOR_AS_OWNER)
                .bind("schemaName", schema.name())
                .bind("owner", names.owner())
                .mapTo(String.class)
                .findOne()
                .map(owner -> "the schema " + schema.name() + " belongs to " + owner + " instead of " + names.owner()
                        + ", so " + names.broker() + " gets no privileges. " + howToGiveTo(names.owner())
                        + ". If the brokers use another login, even " + owner + " itself, name it in "
                        + JdbcStoreConfig.GRANT_BROKER + " instead")
                .ifPresent(Ownership::refuse);
    }

    private String howToGiveTo(String role) {
        return "If " + role + " should own the catalogue, as after 'pg_restore --no-owner', have the administrator run"
                + " 'grant " + role + " to current_user; alter schema " + schema.quoted() + " owner to " + role
                + "', and then 'shelfmark upgrade-schema'";
    }

    private static void refuse(String message) {
        throw new StoreException.AccessDenied(message, null);
    }

    /** Switches to the owner role until the transaction ends, if this login is a member of that role. */
    void becomeOwner(Connection connection) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(BECOME_OWNER)) {
            statement.setString(1, schema.name());
            statement.execute();
        }
    }

    /** Returns a line for each role whose objects {@link #handOver} would transfer to the owner. */
    List<String> pending(Session session) {
        return strays(session).stream()
                .map(stray -> "ownership: from " + stray.holder() + " to " + stray.owner())
                .distinct()
                .toList();
    }

    /** Throws if an object has the wrong owner, and this login lacks the privileges to transfer it. */
    void requireMovable(Session session) {
        for (Stray stray : strays(session)) {
            if (!stray.movable()) {
                throw new StoreException.AccessDenied(
                        "the " + stray.name() + " belongs to " + stray.holder() + " instead of " + stray.owner()
                                + ", and would be dropped with that role. Run 'shelfmark upgrade-schema' once as "
                                + stray.holder() + " or as an administrator who is a member of both roles (grant "
                                + stray.holder() + " to current_user): it gives all objects to " + stray.owner(),
                        null);
            }
        }
    }

    /**
     * Transfers all objects to the owner. Each transfer has its own transaction, so that it cannot deadlock with a
     * broker.
     */
    void handOver(Session session) throws SQLException {
        // Bypass Jdbi, which would look for parameters in the names.
        try (Statement statement = session.handle().getConnection().createStatement()) {
            for (Stray stray : strays(session)) {
                statement.execute("alter " + stray.name() + " owner to " + stray.owner());
            }
        }
    }

    private List<Stray> strays(Session session) {
        return session.query(STRAYS)
                .bind("schemaName", schema.name())
                .bind("auditName", schema.audit())
                .map((row, context) -> new Stray(
                        row.getString("name"),
                        row.getString("holder"),
                        row.getString("owner"),
                        row.getBoolean("movable")))
                .list();
    }
}
