package dev.shelfmark.jdbc.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.shelfmark.jdbc.JdbcStoreProvider;
import dev.shelfmark.jdbc.fixture.Fixtures;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.servers.LocalPostgres;
import dev.shelfmark.servers.PgBouncer;
import dev.shelfmark.servers.PostgresStandby;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreContext.Role;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.Safeguard;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The store behind a real PgBouncer with its default settings, with the roles of roles.sql. */
@Timeout(180)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("integration")
final class PoolerTest {

    private static final String OWNER = "shelfmark_owner";
    private static final String BROKER = "shelfmark_broker";

    private static final String SETTINGS = """
            select string_agg(name || '=' || setting, ' ' order by name) from pg_settings
            where name in ('statement_timeout', 'lock_timeout', 'idle_in_transaction_session_timeout', 'row_security',
                           'client_min_messages', 'jit', 'plan_cache_mode', 'enable_seqscan', 'search_path')""";

    private final LocalPostgres server = LocalPostgres.startTemporary();

    @BeforeAll
    void requirePgBouncer() {
        PgBouncer.abortIfMissing();
    }

    @AfterAll
    void stop() {
        server.close();
    }

    private TestDatabase install(String name) throws IOException {
        server.execute("postgres", "create database " + name);
        TestDatabase database = new TestDatabase(server, name);
        runRolesSql(database);
        database.execute("alter role %1$s password '%1$s'; alter role %2$s password '%2$s'".formatted(OWNER, BROKER));
        return database;
    }

    private static void runRolesSql(TestDatabase database) throws IOException {
        database.execute("set shelfmark.share_roles = on;"
                + Files.readString(Path.of("src/main/resources/dev/shelfmark/jdbc/schema/roles.sql"))
                        .replace("\\set ON_ERROR_STOP on", ""));
    }

    private PgBouncer pooler(PgBouncer.Mode mode, String... settings) {
        return new PgBouncer(server, mode, Map.of(OWNER, OWNER, BROKER, BROKER), settings);
    }

    private static Map<String, String> through(PgBouncer pooler, TestDatabase database, String role) {
        String url = "jdbc:postgresql://" + pooler.host() + ":" + pooler.port() + "/" + database.name();
        return database.settings(role, JdbcStoreConfig.URL, url, JdbcStoreConfig.GRANT_BROKER, BROKER);
    }

    private static CatalogueStore open(Map<String, String> settings) {
        JdbcStoreProvider provider = new JdbcStoreProvider();
        return provider.open(new StoreContext(
                provider.configDef().parse(settings),
                Retention.NONE,
                StoreContext.Role.BROKER,
                "shelfmark-broker-1",
                StoreListener.NONE));
    }

    private static void migrate(Map<String, String> settings) {
        try (StoreAdministration administration = open(settings).administration()) {
            administration.migrate();
        }
    }

    private static Connection connect(Map<String, String> settings) throws SQLException {
        JdbcStoreConfig config =
                JdbcStoreConfig.of(new JdbcStoreProvider().configDef().parse(settings));
        return new PostgresDataSource(config, Role.COMMAND, "test").getConnection();
    }

    private static String ask(Connection connection, String sql) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql);
                ResultSet row = statement.executeQuery()) {
            row.next();
            return row.getString(1);
        }
    }

    @ParameterizedTest
    @EnumSource
    void ownerAndBrokerNeedNoSettingAndGetTheLimitsOfADirectConnection(PgBouncer.Mode mode) throws Exception {
        TestDatabase database = install("in_" + mode.name().toLowerCase(Locale.ROOT));
        String plainRole = "plain_" + database.name();
        try (PgBouncer pooler = pooler(mode)) {
            migrate(through(pooler, database, OWNER));
            try (CatalogueStore store = open(through(pooler, database, BROKER))) {
                store.verify();
                // Often enough for the driver to prepare its statements.
                for (int i = 0; i < 10; i++) {
                    PartitionKey key = Fixtures.partition();
                    Fixtures.commit(store, key, 0, Fixtures.segment(0, SegmentState.COPY_SEGMENT_FINISHED, 1));
                    assertThat(Fixtures.read(store, key, new Selection.All())).hasSize(1);
                }
            }
            server.createRole(plainRole, plainRole);
            try (Connection pooled = connect(through(pooler, database, BROKER));
                    Connection direct = connect(database.settings(plainRole))) {
                assertThat(ask(pooled, SETTINGS)).isEqualTo(ask(direct, SETTINGS));
            }
        }
    }

    @Test
    void aClientThatFollowsTheHintOfTheViewsLeavesTheirGuardOnForOthers() throws Exception {
        TestDatabase database = install("outdated");
        String count = "select count(*) from shelfmark_audit.segments";
        try (PgBouncer pooler = pooler(PgBouncer.Mode.TRANSACTION, "default_pool_size = 4")) {
            Map<String, String> owner = through(pooler, database, OWNER);
            migrate(owner);
            try (CatalogueStore store = open(through(pooler, database, BROKER))) {
                Fixtures.commit(
                        store, Fixtures.partition(), 0, Fixtures.segment(0, SegmentState.COPY_SEGMENT_FINISHED, 1));
            }
        }
        try (PgBouncer pooler = pooler(PgBouncer.Mode.TRANSACTION, "default_pool_size = 1");
                Connection curious = DriverManager.getConnection(
                        through(pooler, database, OWNER).get(JdbcStoreConfig.URL), OWNER, OWNER);
                Statement statement = curious.createStatement();
                Connection other = connect(through(pooler, database, OWNER))) {
            String error = catchThrowable(() -> ask(curious, count)).getMessage();
            Matcher advised = Pattern.compile("\"([^\"]*show_outdated[^\"]*)\"").matcher(String.valueOf(error));
            assertThat(advised.find()).as(error).isTrue();

            statement.execute(advised.group(1));
            assertThat(ask(curious, count)).isEqualTo("1");
            statement.execute("commit");

            assertThatThrownBy(() -> ask(other, count)).hasMessageContaining("may be out of date");
        }
    }

    @Test
    void clientsSharingAServerConnectionGetTheirOwnResults() throws Exception {
        TestDatabase database = install("shared");
        try (PgBouncer pooler = pooler(PgBouncer.Mode.TRANSACTION, "default_pool_size = 1");
                Connection first = connect(through(pooler, database, BROKER));
                Connection second = connect(through(pooler, database, BROKER))) {
            for (int i = 0; i < 10; i++) {
                assertThat(ask(first, "select 'first'")).isEqualTo("first");
                assertThat(ask(second, "select 'second'")).isEqualTo("second");
            }
        }
    }

    @Test
    void rolesWithoutTimeoutsAreLoggedAndTheScriptAddsOnlyMissingSettings() throws Exception {
        TestDatabase database = install("earlier");
        migrate(database.settings(OWNER, JdbcStoreConfig.GRANT_BROKER, BROKER));
        database.execute("alter role %1$s reset all; alter role %1$s set lock_timeout = '3s'".formatted(BROKER));
        try (CapturedLog log = new CapturedLog()) {
            for (int start = 0; start < 2; start++) {
                try (PgBouncer pooler = pooler(PgBouncer.Mode.TRANSACTION);
                        CatalogueStore store = open(through(pooler, database, BROKER));
                        Connection connection = connect(through(pooler, database, BROKER))) {
                    store.verify();
                    assertThat(log.lines("roles.sql")).hasSize(1);
                    assertThat(store.safeguardsOff().containsKey(Safeguard.STATEMENT_TIMEOUT))
                            .isEqualTo(start == 0);
                    assertThat(ask(connection, "show lock_timeout")).isEqualTo("3s");
                }
                runRolesSql(database);
            }
        } finally {
            database.execute("alter role " + BROKER + " reset all");
        }
    }

    @Test
    @Tag("long-plugin")
    void aPromotedServerIsUsedAlthoughThePoolerHasKnownItAsAStandby() throws Exception {
        TestDatabase database = install("promoted");
        migrate(database.settings(OWNER, JdbcStoreConfig.GRANT_BROKER, BROKER));
        try (PostgresStandby standby = new PostgresStandby(server)) {
            standby.stopReplication();
            standby.replacePrimary();
            try (PgBouncer pooler = pooler(PgBouncer.Mode.TRANSACTION);
                    CatalogueStore store = open(through(pooler, database, BROKER))) {
                assertThatThrownBy(store::verify)
                        .isInstanceOf(StoreException.Unavailable.class)
                        .hasMessageContaining("must be up and be the primary");
                standby.promote();

                await().atMost(Duration.ofSeconds(30))
                        .ignoreExceptionsInstanceOf(StoreException.Unavailable.class)
                        .untilAsserted(store::verify);
                PartitionKey key = Fixtures.partition();
                assertThat(Fixtures.commit(store, key, 0, Fixtures.segment(0, SegmentState.COPY_SEGMENT_FINISHED, 1)))
                        .isEqualTo(new CommitResult.Committed());
                assertThat(Fixtures.read(store, key, new Selection.All())).hasSize(1);
            }
        }
    }
}
