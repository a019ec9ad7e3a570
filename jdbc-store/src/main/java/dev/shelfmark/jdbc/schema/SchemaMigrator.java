package dev.shelfmark.jdbc.schema;

import dev.shelfmark.jdbc.connection.Database;
import dev.shelfmark.jdbc.connection.JdbcStoreConfig;
import dev.shelfmark.jdbc.connection.Request;
import dev.shelfmark.jdbc.connection.SchemaName;
import dev.shelfmark.jdbc.connection.SqlErrors;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.StoreAdministration.SchemaStatus;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.FlywayException;
import org.flywaydb.core.api.MigrationInfo;
import org.flywaydb.core.api.exception.FlywayValidateException;
import org.jdbi.v3.core.ConnectionException;

/**
 * Migrates the schema with Flyway, which uses its own migrations, history table and class loader here. It never repairs
 * a history, and never adopts a schema that it did not create.
 *
 * <p>An advisory lock on the schema's name, held by a transaction on a separate connection, keeps two migrations from
 * running at once. Flyway's own lock is not enough: it needs the history table, which does not exist before the schema
 * does.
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
            "import_checkpoint",
            "import_progress",
            "broker_heartbeat",
            "state_change",
            "state_change_group",
            "catalogue_id",
            "broker_progress");

    private final DataSource dataSource;
    private final SchemaName schema;
    private final SchemaVersion version;
    private final Duration timeout;
    private final Flyway flyway;

    public SchemaMigrator(DataSource dataSource, SchemaName schema, SchemaVersion version, Duration timeout) {
        this.dataSource = dataSource;
        this.schema = schema;
        this.version = version;
        this.timeout = timeout;
        this.flyway = Flyway.configure(SchemaMigrator.class.getClassLoader())
                .dataSource(dataSource)
                .locations("classpath:dev/shelfmark/jdbc/schema/migration")
                .failOnMissingLocations(true)
                .validateMigrationNaming(true)
                .defaultSchema(schema.name())
                .schemas(schema.name())
                .createSchemas(true)
                .table(HISTORY)
                .cleanDisabled(true)
                .baselineOnMigrate(false)
                .placeholderReplacement(false)
                .connectRetries(0)
                .loggers("slf4j")
                .load();
    }

    public SchemaStatus status() {
        return guarded(Request.read("schema", schema.name()), () -> {
            int found = found();
            List<String> pending = new ArrayList<>();
            for (MigrationInfo migration : flyway.info().pending()) {
                pending.add(line(migration));
            }
            return new SchemaStatus(found, version.supported(), pending);
        });
    }

    /** Migrates the schema. Returns a line for each migration that was applied. */
    public List<String> migrate() {
        return guarded(Request.ownersChange("migration", schema.name()), () -> {
            try (Connection lock = Database.connect(dataSource)) {
                lock.setAutoCommit(false);
                awaitOthers(lock);
                return migrateAlone();
            }
        });
    }

    private void awaitOthers(Connection lock) throws SQLException {
        try (PreparedStatement statement = lock.prepareStatement(
                "select set_config('lock_timeout', ?, true), pg_advisory_xact_lock(hashtext('shelfmark'), hashtext(?))")) {
            statement.setString(1, timeout.toMillis() + "ms");
            statement.setString(2, schema.name());
            statement.execute();
        } catch (SQLException e) {
            if (SqlErrors.timedOut(e)) {
                throw new StoreException.Unavailable(
                        "another migration of the schema " + schema.name() + " ran for longer than "
                                + JdbcStoreConfig.MIGRATION_TIMEOUT
                                + "; nothing was changed: wait until it has ended, then run the command again",
                        e);
            }
            throw e;
        }
    }

    private List<String> migrateAlone() throws SQLException {
        int found = found();
        if (found > version.supported()) {
            throw version.newer(found, schema);
        }
        List<MigrationInfo> pending = Arrays.asList(flyway.info().pending());
        // Also called if nothing is pending: it then still validates the history.
        flyway.migrate();
        return pending.stream().map(SchemaMigrator::line).toList();
    }

    private static String line(MigrationInfo migration) {
        // A repeatable migration, such as the views, has no version.
        return migration.getVersion() == null
                ? migration.getDescription()
                : "schema version " + migration.getVersion() + ": " + migration.getDescription();
    }

    /** Returns the current version, or 0 if there are no tables. Refuses a schema that contains other tables. */
    private int found() throws SQLException {
        try (Connection connection = Database.connect(dataSource)) {
            List<String> tables = new ArrayList<>();
            try (PreparedStatement statement = connection.prepareStatement(
                    "select tablename from pg_catalog.pg_tables where schemaname = ? order by tablename")) {
                statement.setString(1, schema.name());
                try (ResultSet rows = statement.executeQuery()) {
                    while (rows.next()) {
                        tables.add(rows.getString(1));
                    }
                }
            }
            if (tables.contains(HISTORY)) {
                int found = history(connection);
                if (found == version.supported()) {
                    requireAll(tables);
                }
                return found;
            }
            if (tables.isEmpty()) {
                return 0;
            }
            throw new StoreException.SchemaMismatch(
                    "the schema " + schema.name() + " holds tables that are not Shelfmark's ("
                            + String.join(", ", tables) + "): choose another name with " + JdbcStoreConfig.SCHEMA,
                    null);
        }
    }

    private void requireAll(List<String> tables) {
        List<String> missing =
                TABLES.stream().filter(table -> !tables.contains(table)).toList();
        if (!missing.isEmpty()) {
            throw new StoreException.SchemaMismatch(
                    "the schema " + schema.name() + " has lost the tables " + missing
                            + ", and no upgrade brings them back." + " Do not create them by hand: see "
                            + SqlErrors.DROPPED_TABLE,
                    null);
        }
    }

    private int history(Connection connection) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement("select coalesce(max(version::int), 0) from "
                        + schema.quoted() + '.' + HISTORY + " where success and version is not null");
                ResultSet rows = statement.executeQuery()) {
            rows.next();
            return rows.getInt(1);
        }
    }

    private interface Step<T> {
        T run() throws SQLException;
    }

    private <T> T guarded(Request request, Step<T> step) {
        try {
            return step.run();
        } catch (FlywayValidateException e) {
            throw new StoreException.SchemaMismatch(
                    "the history of the schema " + schema.name() + " is not that of this build's migrations: "
                            + e.getMessage(),
                    e);
        } catch (FlywayException | ConnectionException | SQLException e) {
            throw SqlErrors.translate(request, e, dataSource.toString(), JdbcStoreConfig.MIGRATION_TIMEOUT);
        }
    }
}
