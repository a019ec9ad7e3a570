package dev.shelfmark.jdbc.schema;

import dev.shelfmark.jdbc.connection.Database;
import dev.shelfmark.jdbc.connection.JdbcStoreConfig;
import dev.shelfmark.jdbc.connection.Request;
import dev.shelfmark.jdbc.connection.SchemaName;
import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.jdbc.connection.SqlErrors;
import dev.shelfmark.store.StoreException;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.postgresql.util.PSQLException;
import org.postgresql.util.PasswordUtil;
import org.postgresql.util.ServerErrorMessage;

/**
 * Creates the {@linkplain RoleNames roles} for the owner, the brokers and auditors, and the
 * catalogue's schemas. It does so by running {@code roles.sql}, which administrators can also run by hand.
 */
public final class Roles {

    private static final String SETTINGS_OF_SCRIPT =
            "select set_config('shelfmark.role_prefix', :prefix, true), set_config('shelfmark.schema', :schemaName, true)";

    /** SQLSTATE of the errors that the script raises itself. */
    private static final String RAISED = "P0001";

    /**
     * Serialises concurrent runs, so that a second run does not try to create a role that the first is still creating.
     */
    private static final String LOCK = "select pg_advisory_xact_lock(hashtext('shelfmark'), hashtext('roles.sql'))";

    private static final String IS_ADMINISTRATOR = """
            select (rolsuper or rolcreaterole) and has_database_privilege(current_database(), 'create')
            from pg_catalog.pg_roles
            where rolname = current_user""";

    /**
     * Returns the reason why this login cannot create the catalogue's tables. Returns no row if it can, or if the
     * tables exist.
     */
    private static final String OWNERS_OBSTACLE = """
            select case
                when namespace.oid is null
                then format('the schema %s does not exist, and %s may not create it: roles.sql was not run in the database %s',
                            wanted.name, current_user, current_database())
                else format('the schema %s belongs to %s, and %s may not create tables in it',
                            wanted.name, nspowner::regrole, current_user)
              end
            from (values (1, :schemaName), (2, :auditName)) as wanted (rank, name)
            left join pg_catalog.pg_namespace namespace on nspname = wanted.name
            where not coalesce(has_schema_privilege(namespace.oid, 'create'), has_database_privilege(current_database(), 'create'))
              and not exists (select from pg_catalog.pg_tables where schemaname = :schemaName)
            order by rank
            limit 1""";

    private static final String ADMINISTRATOR =
            "log in as an administrator who owns the database and has CREATEROLE (--user)";

    private Roles() {}

    /**
     * Runs the script, and gives each new role its password, in one transaction. See
     * {@link dev.shelfmark.store.admin.StoreAdministration#createRoles}.
     */
    public static List<String> create(Database database, UnaryOperator<String> passwords) {
        return database.transaction(Request.ownersChange("roles", ""), session -> {
            requireAdministrator(session);
            session.update(LOCK).execute();
            RoleNames names = RoleNames.of(session, database.config());
            names.requireUnshared(session, database.config());
            session.update(SETTINGS_OF_SCRIPT)
                    .bind("prefix", names.prefix())
                    .bind("schemaName", database.config().schema().name())
                    .execute();
            List<String> done = new ArrayList<>();
            StringBuilder setPasswords = new StringBuilder();
            for (String role : names.all()) {
                if (exists(session, role)) {
                    done.add("the role " + role + " exists, and keeps its password");
                } else {
                    // The server may log the statement, so it gets the SCRAM verifier and never the password.
                    String verifier =
                            PasswordUtil.encodeScramSha256(passwords.apply(role).toCharArray());
                    setPasswords.append("alter role " + role + " password '" + verifier + "';\n");
                    done.add("created the role " + role);
                }
            }
            execute(session, script(), Roles::explainScript);
            execute(session, setPasswords.toString(), Roles::explainPassword);
            return done;
        });
    }

    /** Returns the steps that {@link #create} would take, without changing anything. */
    public static List<String> pending(Database database) {
        return database.run(Request.read("roles", ""), session -> {
            RoleNames names = RoleNames.of(session, database.config());
            return Stream.concat(
                            names.all().stream()
                                    .filter(role -> !exists(session, role))
                                    .map(role -> "create the role " + role),
                            stepsOfScript(names, database.config().schema()))
                    .toList();
        });
    }

    /** For a dry run, describes what the script and {@link Grants} do after the roles have been created. */
    private static Stream<String> stepsOfScript(RoleNames names, SchemaName schema) {
        return Stream.of(
                "let the three roles connect to this database, and set their search path and missing timeouts",
                "make this login a member of " + names.owner() + ", and create the schemas " + schema.name() + " and "
                        + schema.audit() + " for that role",
                "in a new catalogue, give " + names.broker() + " and " + names.auditor()
                        + " their privileges, unless jdbc.grant.* names other roles");
    }

    /** Throws unless this login may create roles and schemas, and the roles are not another catalogue's. */
    public static void verifyAdministrator(Database database) {
        database.run(Request.read("roles", ""), session -> {
            requireAdministrator(session);
            RoleNames.of(session, database.config()).requireUnshared(session, database.config());
            return true;
        });
    }

    private static void requireAdministrator(Session session) {
        if (!session.query(IS_ADMINISTRATOR).mapTo(Boolean.class).one()) {
            throw new StoreException.AccessDenied(
                    "this login may not create roles and schemas: " + ADMINISTRATOR, null);
        }
    }

    /**
     * Throws if the tables do not exist yet and this login may not create them, or if {@code jdbc.grant.*} names a role
     * that does not exist.
     */
    public static void verifyOwner(Database database) {
        JdbcStoreConfig config = database.config();
        Optional<String> obstacle = database.run(
                Request.read("roles", ""),
                session -> session.query(OWNERS_OBSTACLE)
                        .bind("schemaName", config.schema().name())
                        .bind("auditName", config.schema().audit())
                        .mapTo(String.class)
                        .findOne()
                        .or(() -> missingRole(session, config, JdbcStoreConfig.GRANT_BROKER))
                        .or(() -> missingRole(session, config, JdbcStoreConfig.GRANT_AUDITOR)));
        if (obstacle.isPresent()) {
            throw new StoreException.AccessDenied(obstacle.get(), null);
        }
    }

    private static Optional<String> missingRole(Session session, JdbcStoreConfig config, String setting) {
        return config.list(setting).stream()
                .filter(role -> !exists(session, role))
                .findFirst()
                .map(role -> setting + " names the role " + role
                        + ", which does not exist: correct the name, or create the role");
    }

    static boolean exists(Session session, String role) {
        return session.query("select exists (select from pg_catalog.pg_roles where rolname = :role)")
                .bind("role", role)
                .mapTo(Boolean.class)
                .one();
    }

    /** Returns the script without psql's {@code \set} command, and without its own {@code begin} and {@code commit}. */
    private static String script() {
        return AuditViews.readScript("roles.sql").replaceAll("(?m)^(\\\\set .*|begin;|commit;)$", "");
    }

    /** We bypass Jdbi, because its errors would quote the password verifiers. */
    private static void execute(Session session, String statements, Function<ServerErrorMessage, String> explain)
            throws SQLException {
        try (Statement statement = session.handle().getConnection().createStatement()) {
            statement.execute(statements);
        } catch (PSQLException e) {
            ServerErrorMessage error = e.getServerErrorMessage();
            if (error == null || SqlErrors.isTransient(e)) {
                throw e;
            }
            // The transaction will not commit, so the outcome is known, whichever SQLSTATE an extension has chosen.
            throw new StoreException.AccessDenied(explain.apply(error), e);
        }
    }

    private static String explainScript(ServerErrorMessage error) {
        if (RAISED.equals(error.getSQLState()) && error.getHint() != null) {
            return error.getMessage() + ". " + error.getHint();
        }
        return "cannot create the roles and their schemas: " + error.getMessage() + "; nothing was changed"
                + (SqlErrors.INSUFFICIENT_PRIVILEGE.equals(error.getSQLState())
                        ? ": " + ADMINISTRATOR + ", and see docs/guides/postgresql.md#without-a-superuser"
                        : "");
    }

    private static String explainPassword(ServerErrorMessage error) {
        return "the server has refused a new role's password (" + error.getMessage() + "), so no role was created."
                + " Passwords are sent as hashes, which a password policy may not accept. Run sql/roles.sql with psql, and"
                + " then \"alter role NAME password '…'\" for each role, because \\password sends a hash too. Then repeat"
                + " this command as the owner role, without --create-roles"
                + " (docs/guides/postgresql.md#create-the-roles-yourself)";
    }
}
