package dev.shelfmark.jdbc.schema;

import dev.shelfmark.jdbc.connection.Database;
import dev.shelfmark.jdbc.connection.JdbcStoreConfig;
import dev.shelfmark.jdbc.connection.Request;
import dev.shelfmark.jdbc.connection.SchemaName;
import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.jdbc.connection.SqlErrors;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.StoreAdministration.SchemaStatus;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.FlywayException;
import org.flywaydb.core.api.MigrationInfo;
import org.flywaydb.core.api.callback.BaseCallback;
import org.flywaydb.core.api.callback.Context;
import org.flywaydb.core.api.callback.Event;
import org.flywaydb.core.api.exception.FlywayValidateException;
import org.jdbi.v3.core.JdbiException;

/**
 * Migrates the schema with Flyway. We give Flyway our own migrations, history table and class loader, so that other
 * software cannot interfere. We never let Flyway repair its history or adopt existing tables, so a migration fails if
 * the history is inconsistent or the schema already holds someone else's tables.
 *
 * <p>An advisory lock on the schema's name, held by a transaction on a separate connection, keeps two migrations from
 * running at once. Flyway's own lock is not enough, because it needs the history table, which cannot exist until the
 * schema has been created.
 */
public final class SchemaMigrator {

    static final String HISTORY = "schema_history";

    /** The tables of this build's schema version. */
    static final List<String> TABLES = List.of(
            "cluster",
            "topic_partition",
            "segment",
            "epoch_highest_offset",
            "import_claim",
            "import_position",
            "import_progress",
            "broker_heartbeat",
            "state_change",
            "state_change_group",
            "catalogue_id",
            "broker_coordination");

    private static final String LOCK = """
            select set_config('lock_timeout', :timeout, true),
                   pg_advisory_xact_lock(hashtext('shelfmark'), hashtext(:schemaName))""";

    private static final String EXISTING_TABLES =
            "select tablename from pg_catalog.pg_tables where schemaname = :schemaName order by tablename";

    private final SchemaVersion version = SchemaVersion.CURRENT;
    private final Database database;
    private final SchemaName schema;
    private final Flyway flyway;
    private final AuditViews views;
    private final Ownership ownership;

    public SchemaMigrator(Database database) {
        this.database = database;
        this.schema = database.config().schema();
        this.views = new AuditViews(schema);
        this.ownership = new Ownership(schema);
        this.flyway = Flyway.configure(SchemaMigrator.class.getClassLoader())
                .dataSource(database.dataSource())
                .locations("classpath:dev/shelfmark/jdbc/schema/migration")
                .failOnMissingLocations(true)
                .validateMigrationNaming(true)
                .defaultSchema(schema.name())
                .schemas(schema.name())
                .createSchemas(true)
                .table(HISTORY)
                // One transaction, so that an interrupted installation leaves no tables without their views.
                .group(true)
                .cleanDisabled(true)
                .baselineOnMigrate(false)
                .placeholderReplacement(false)
                .connectRetries(0)
                .callbacks(new AsOwner())
                .loggers("slf4j")
                .load();
    }

    /** Returns the schema's version and the pending steps, without changing anything. */
    public SchemaStatus status() {
        return guarded(
                Request.read("schema", schema.name()),
                session -> new SchemaStatus(readVersion(session), version.supported(), pending(session)));
    }

    /** Migrates the schema, and returns a line for each step, such as a migration or a transfer of ownership. */
    public List<String> migrate() {
        Request request = Request.ownersChange("migration", schema.name());
        return guarded(request, lock -> {
            // The pool rolls this transaction back when it gets the connection back, which releases the lock.
            lock.handle().begin();
            awaitOtherMigrations(lock);
            ownership.requireAccess(lock);
            try {
                return applyPendingSteps();
            } catch (SQLException | RuntimeException e) {
                Optional<String> blockers = SqlErrors.isTimeout(e)
                        ? database.withConnection(session -> OpenTransactions.describe(session, schema))
                        : Optional.empty();
                if (blockers.isPresent()) {
                    throw new StoreException.Unavailable(
                            database.translate(request, e).getMessage() + ". " + blockers.get(), e);
                }
                throw e;
            }
        });
    }

    private List<String> applyPendingSteps() throws SQLException {
        int found = database.withConnection(this::readVersion);
        if (found > version.supported()) {
            throw version.newer(found, schema);
        }
        database.withConnection(session -> {
            ownership.requireMovable(session);
            ownership.createSchemas(session, database.config());
            return true;
        });
        List<String> pending = database.withConnection(this::pending);
        // Even if nothing is pending, this validates the history.
        flyway.migrate();
        restoreDroppedViews();
        return pending;
    }

    private void awaitOtherMigrations(Session lock) {
        String timeout =
                database.config().duration(JdbcStoreConfig.MIGRATION_TIMEOUT).toMillis() + "ms";
        try {
            lock.update(LOCK)
                    .bind("timeout", timeout)
                    .bind("schemaName", schema.name())
                    .execute();
        } catch (JdbiException e) {
            if (SqlErrors.isTimeout(e)) {
                throw new StoreException.Unavailable(
                        "another migration of the schema " + schema.name() + " ran for longer than "
                                + JdbcStoreConfig.MIGRATION_TIMEOUT
                                + "; nothing was changed: wait until it has ended, then run the command again",
                        e);
            }
            throw e;
        }
    }

    private List<String> pending(Session session) {
        Stream<String> migrations = Stream.of(flyway.info().pending()).map(SchemaMigrator::line);
        Stream<String> droppedViews = views.anyMissing(session) ? Stream.of(AuditViews.STEP) : Stream.empty();
        return Stream.of(ownership.pending(session).stream(), migrations, droppedViews)
                .flatMap(steps -> steps)
                .distinct()
                .toList();
    }

    private void restoreDroppedViews() throws SQLException {
        if (database.withConnection(views::anyMissing)) {
            database.transaction(Request.ownersChange("views", schema.name()), session -> {
                ownership.becomeOwner(session.handle().getConnection());
                views.create(session);
                return true;
            });
        }
    }

    private static String line(MigrationInfo migration) {
        // A repeatable migration, such as the views, has no version.
        return migration.getVersion() == null
                ? migration.getDescription()
                : "schema version " + migration.getVersion() + ": " + migration.getDescription();
    }

    /**
     * Returns the schema's version, or 0 if no migration has been applied. Throws if the schema is too old, has lost
     * tables, or has tables but no migration history.
     */
    private int readVersion(Session session) {
        List<String> tables = session.query(EXISTING_TABLES)
                .bind("schemaName", schema.name())
                .mapTo(String.class)
                .list();
        if (tables.contains(HISTORY)) {
            if (!mayReadHistory(session)) {
                // Check the ownership first, because PostgreSQL's own error would not explain why the owner is locked
                // out.
                ownership.requireMovable(session);
            }
            int found = StartupChecks.version(session);
            version.requireUpgradable(found, schema);
            if (found >= version.oldest() && found <= version.supported()) {
                requireAll(tables);
            }
            return found;
        }
        if (tables.isEmpty()) {
            return 0;
        }
        throw new StoreException.SchemaMismatch(
                "the schema " + schema.name() + " holds tables that are not Shelfmark's (" + String.join(", ", tables)
                        + "): choose another name with " + JdbcStoreConfig.SCHEMA,
                null);
    }

    private boolean mayReadHistory(Session session) {
        return session.query("select has_table_privilege(:table, 'select')")
                .bind("table", schema.quoted() + "." + HISTORY)
                .mapTo(Boolean.class)
                .one();
    }

    private void requireAll(List<String> tables) {
        List<String> missing =
                TABLES.stream().filter(table -> !tables.contains(table)).toList();
        if (!missing.isEmpty()) {
            throw new StoreException.SchemaMismatch(
                    "the schema " + schema.name() + " has lost the tables " + missing
                            + ", and no upgrade brings them back. Do not create them by hand: see "
                            + SqlErrors.DROPPED_TABLE,
                    null);
        }
    }

    private <T> T guarded(Request request, Session.Work<T> work) {
        try {
            return database.withConnection(work);
        } catch (FlywayValidateException e) {
            throw new StoreException.SchemaMismatch(
                    "the history of the schema " + schema.name() + " does not match this build's migrations: "
                            + e.getMessage(),
                    e);
        } catch (FlywayException | SQLException e) {
            throw database.translate(request, e);
        }
    }

    /**
     * Transfers all existing objects to the owner, including a history table that Flyway has just created, and migrates
     * as the owner.
     */
    private final class AsOwner extends BaseCallback {

        @Override
        public boolean supports(Event event, Context context) {
            return event == Event.BEFORE_MIGRATE || event == Event.BEFORE_EACH_MIGRATE;
        }

        @Override
        public void handle(Event event, Context context) {
            try {
                if (event == Event.BEFORE_EACH_MIGRATE) {
                    ownership.becomeOwner(context.getConnection());
                } else {
                    database.withConnection(session -> {
                        ownership.handOver(session);
                        return true;
                    });
                }
            } catch (SQLException e) {
                throw new FlywayException(e);
            }
        }
    }
}
