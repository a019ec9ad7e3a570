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
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jdbi.v3.core.statement.StatementContext;
import org.jdbi.v3.core.statement.StatementCustomizer;

/**
 * Grants the privileges that brokers and auditors need, and no more. Brokers cannot run DDL or change a cluster's
 * state, and can only add to the history and purge what has expired.
 *
 * <p>A role that is listed in {@code jdbc.grant.broker} or {@code jdbc.grant.auditor} gets every privilege that it
 * lacks. If both settings are empty, the {@linkplain RoleNames usual roles}
 * get their privileges when the catalogue is created. Later runs must not undo an administrator's decisions, so they
 * grant a usual role access only to objects whose privileges have never been changed, such as a recreated view, and
 * only if {@link #isMeantFor} finds that the role is meant to use this catalogue.
 */
public final class Grants {

    /** A privilege on a table. */
    record Grant(String privilege, String table) {}

    /** The privileges that a broker needs. {@link StartupChecks} uses the same list to report missing ones. */
    static final List<Grant> OF_BROKERS = Stream.of(
                    privileges("select", SchemaMigrator.HISTORY, "cluster"),
                    privileges("select, insert", "catalogue_id", "topic_partition"),
                    privileges("select, insert", "state_change", "state_change_group"),
                    privileges(
                            "select, insert, update",
                            "epoch_highest_offset",
                            "broker_heartbeat",
                            "broker_coordination"),
                    privileges("select, insert, update, delete", "segment"),
                    // Not the partition's key, by which its history is found.
                    Stream.of("version", "stamp", "topic_name", "live_segments", "max_offset_span", "deletion")
                            .map(column -> new Grant("update (" + column + ")", "topic_partition")),
                    // The purge locks rows, which requires the UPDATE privilege on some column.
                    privileges(
                            "select, delete, update (lockable)", "expired_state_change", "expired_state_change_group"))
            .flatMap(privileges -> privileges)
            .toList();

    /** The SQLSTATE of the warning that the grantor has the privilege, but may not pass it on. */
    private static final String NOT_GRANTED = "01007";

    /**
     * Lists the privileges on both schemas and their contents. An object on which nothing was granted or revoked has no
     * row. On functions, we leave out what the owner and everybody else get by default.
     */
    private static final String GRANTED = """
            with schemas as (select * from pg_catalog.pg_namespace where nspname in (:schemaName, :auditName)),
            tables as (select c.oid, nspname, relname, relacl from pg_catalog.pg_class c join schemas on schemas.oid = relnamespace),
            lists (kind, schema_name, name, column_list, acl) as (
                select 'SCHEMA', nspname, '', '', nspacl from schemas
                union all
                select 'TABLE', nspname, relname::text, '', relacl from tables
                union all
                select 'TABLE', nspname, relname::text, format(' (%s)', attname), attacl
                from pg_catalog.pg_attribute join tables on tables.oid = attrelid
                union all
                select 'FUNCTION', nspname, proname::text, '', proacl
                from pg_catalog.pg_proc join schemas on schemas.oid = pronamespace)
            select kind, schema_name, name, lower(privilege_type) || column_list as privilege, pg_get_userbyid(grantee) as role
            from lists, aclexplode(acl)
            where kind != 'FUNCTION' or grantee not in (0, grantor)""";

    private static final String HAS_NO_TABLES =
            "select not exists (select from pg_catalog.pg_tables where schemaname = :schemaName and tablename = 'segment')";

    /** Whether the schema belongs to the usual owner, or will once {@link Ownership#createSchemas} has run. */
    private static final String HAS_USUAL_OWNER = """
            select coalesce((select nspowner = to_regrole(:owner) from pg_catalog.pg_namespace where nspname = :schemaName),
                            pg_has_role(to_regrole(:owner), 'member'),
                            false)""";

    private enum Kind {
        SCHEMA,
        TABLE,
        FUNCTION
    }

    /** A table, a view or a function, or the schema itself, in which case the object's name is empty. */
    private record Target(Kind kind, String schema, String object) {

        /** Returns the target in the syntax of {@code GRANT}. */
        String name(UnaryOperator<String> quote) {
            return switch (kind) {
                case SCHEMA -> "schema " + quote.apply(schema);
                case TABLE -> quote.apply(schema) + "." + quote.apply(object);
                case FUNCTION -> "function " + quote.apply(schema) + "." + quote.apply(object);
            };
        }
    }

    private record Privilege(String name, Target target) {

        String text(UnaryOperator<String> quote) {
            return name + " on " + target.name(quote);
        }
    }

    private record Held(String role, Privilege privilege) {}

    /** A kind of user (broker or auditor), with the setting that lists its roles and the privileges that it needs. */
    private record Job(String title, String setting, String usualRole, List<Privilege> needs) {}

    /** The privileges that one role is about to get. */
    private record Step(Job job, String role, List<Privilege> privileges) {

        String line() {
            String which = privileges.stream()
                    .map(privilege -> privilege.text(UnaryOperator.identity()))
                    .collect(Collectors.joining(", ", " (", ")"));
            return "privileges of " + job.title() + ": " + role + (privileges.equals(job.needs()) ? "" : which);
        }
    }

    private final Database database;
    private final JdbcStoreConfig config;
    private final SchemaName schema;
    private final boolean isNewCatalogue;

    /** Records whether the catalogue is new, so this object must be created before the schema is migrated. */
    public Grants(Database database) {
        this.database = database;
        this.config = database.config();
        this.schema = config.schema();
        this.isNewCatalogue = database.run(
                Request.read("schema", schema.name()),
                session -> session.query(HAS_NO_TABLES)
                        .bind("schemaName", schema.name())
                        .mapTo(Boolean.class)
                        .one());
    }

    private static Stream<Grant> privileges(String privileges, String... tables) {
        return Stream.of(privileges.split(", "))
                .flatMap(privilege -> Stream.of(tables).map(table -> new Grant(privilege, table)));
    }

    /** Before a catalogue is created, says if the role that was named for its brokers also reaches something else. */
    public Optional<String> sharedLogin() {
        return database.run(
                        Request.read("roles", ""),
                        session -> RoleNames.useElsewhere(config.list(JdbcStoreConfig.GRANT_BROKER), session, config))
                .map(
                        use -> use
                                + ", so the same password reaches both. Unless this catalogue replaces that one, give"
                                + " its brokers a role of their own (docs/guides/postgresql.md#several-catalogues-on-one-server)");
    }

    /** Returns the lines that {@link #apply} would return after a migration, without changing anything. */
    public List<String> pending() {
        return database.run(
                Request.read("schema", schema.name()),
                session -> plan(session).stream().map(Step::line).toList());
    }

    /** Grants privileges on the migrated schema, and revokes none. Returns a line for each role that has gained some. */
    public List<String> apply() {
        return database.transaction(Request.ownersChange("grant", schema.name()), session -> {
            List<Step> steps = plan(session);
            steps.forEach(step -> grant(session, step));
            return steps.stream().map(Step::line).toList();
        });
    }

    private List<Step> plan(Session session) {
        Set<Held> held = readHeld(session);
        RoleNames names = RoleNames.of(session, config);
        List<Job> jobs = List.of(ofBrokers(names), ofAuditors(names));
        boolean namesRoles =
                jobs.stream().anyMatch(job -> !config.list(job.setting()).isEmpty());
        if (!namesRoles && !isNewCatalogue && rolesWithAccess(held).isEmpty()) {
            new Ownership(schema).refuseAdministratorAsOwner(session, names);
        }
        List<Step> steps = new ArrayList<>();
        for (Job job : jobs) {
            for (String role : config.list(job.setting())) {
                steps.add(step(job, role, privilege -> !holds(role, privilege, held)));
            }
            if (!namesRoles && isMeantFor(job.usualRole(), names.owner(), session, held)) {
                steps.add(step(
                        job, job.usualRole(), privilege -> isNewCatalogue || isUndecided(privilege.target(), held)));
            }
        }
        steps.removeIf(step -> step.privileges().isEmpty());
        return steps;
    }

    private static Step step(Job job, String role, Predicate<Privilege> wanted) {
        return new Step(job, role, job.needs().stream().filter(wanted).toList());
    }

    /** A privilege on a table includes the same privilege on each column. */
    private static boolean holds(String role, Privilege privilege, Set<Held> held) {
        Privilege onTable = new Privilege(privilege.name().replaceFirst(" [(].*", ""), privilege.target());
        return held.contains(new Held(role, privilege)) || held.contains(new Held(role, onTable));
    }

    private static boolean isUndecided(Target target, Set<Held> held) {
        return held.stream().noneMatch(each -> each.privilege().target().equals(target));
    }

    /**
     * Whether a usual role is meant to use this catalogue. The schema must belong to the usual owner, and in an
     * existing catalogue the role must already have access. We make an exception if no role has access at all, because
     * the run that created the catalogue was then probably killed before it could grant anything.
     */
    private boolean isMeantFor(String usualRole, String usualOwner, Session session, Set<Held> held) {
        List<String> rolesWithAccess = rolesWithAccess(held);
        return (isNewCatalogue || rolesWithAccess.isEmpty() || rolesWithAccess.contains(usualRole))
                && Roles.exists(session, usualRole)
                && session.query(HAS_USUAL_OWNER)
                        .bind("schemaName", schema.name())
                        .bind("owner", usualOwner)
                        .mapTo(Boolean.class)
                        .one();
    }

    private static List<String> rolesWithAccess(Set<Held> held) {
        return held.stream()
                .filter(each -> each.privilege().target().kind() == Kind.TABLE)
                .map(Held::role)
                .toList();
    }

    private Job ofBrokers(RoleNames names) {
        List<Privilege> needs = new ArrayList<>(List.of(usage(schema.name())));
        OF_BROKERS.forEach(
                on -> needs.add(new Privilege(on.privilege(), new Target(Kind.TABLE, schema.name(), on.table()))));
        return new Job("a broker", JdbcStoreConfig.GRANT_BROKER, names.broker(), needs);
    }

    private Job ofAuditors(RoleNames names) {
        List<Privilege> needs = new ArrayList<>(List.of(usage(schema.name()), usage(schema.audit())));
        needs.add(select(schema.name(), SchemaMigrator.HISTORY));
        SchemaMigrator.TABLES.forEach(table -> needs.add(select(schema.name(), table)));
        AuditViews views = new AuditViews(schema);
        views.names().forEach(view -> needs.add(select(schema.audit(), view)));
        views.functions()
                .forEach(function ->
                        needs.add(new Privilege("execute", new Target(Kind.FUNCTION, schema.name(), function))));
        return new Job("an auditor", JdbcStoreConfig.GRANT_AUDITOR, names.auditor(), needs);
    }

    private static Privilege usage(String schemaName) {
        return new Privilege("usage", new Target(Kind.SCHEMA, schemaName, ""));
    }

    private static Privilege select(String schemaName, String table) {
        return new Privilege("select", new Target(Kind.TABLE, schemaName, table));
    }

    private Set<Held> readHeld(Session session) {
        return session.query(GRANTED)
                .bind("schemaName", schema.name())
                .bind("auditName", schema.audit())
                .map((row, context) -> {
                    Target target = new Target(
                            Kind.valueOf(row.getString("kind")), row.getString("schema_name"), row.getString("name"));
                    return new Held(row.getString("role"), new Privilege(row.getString("privilege"), target));
                })
                .set();
    }

    private static void grant(Session session, Step step) {
        for (Privilege privilege : step.privileges()) {
            session.update("grant " + privilege.text(Grants::quote) + " to " + quote(step.role()))
                    .addCustomizer(new RequireGranted())
                    .execute();
        }
    }

    private static String quote(String identifier) {
        return '"' + identifier.replace("\"", "\"\"") + '"';
    }

    /** Turns an ineffective grant into an error, because PostgreSQL only issues a warning. */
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
