package dev.shelfmark.jdbc.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.shelfmark.jdbc.JdbcStoreProvider;
import dev.shelfmark.jdbc.fixture.Fixtures;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreContext.Role;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.StoreAdministration;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Opening and closing connections, and the errors when connecting fails. */
@Timeout(180)
@Tag("integration")
final class ConnectingTest {

    /** The lowest code with which a client asks for encryption instead of a session. */
    private static final int ENCRYPTION_REQUESTS = 80877103;

    private static final String SECRET = "hunter2-secret";

    private final TestDatabase database = TestServer.shared().database();

    private static String allMessages(Throwable failure) {
        StringWriter text = new StringWriter();
        failure.printStackTrace(new PrintWriter(text));
        return text.toString();
    }

    /** Why a store cannot connect. On a busy machine the first calls may end before the server's answer has come. */
    private static Throwable refusal(CatalogueStore store) {
        return await().atMost(Duration.ofSeconds(60))
                .until(
                        () -> catchThrowable(store::verify),
                        failure -> !String.valueOf(failure).contains("no answer within"));
    }

    private long connections() {
        return Long.parseLong(database.query("select count(*) from pg_stat_activity"
                        + " where datname = current_database() and application_name = 'shelfmark-test'")
                .get(0));
    }

    private static Set<Thread> poolThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith("shelfmark-jdbc-pool"))
                .collect(Collectors.toSet());
    }

    @Test
    void openingTheStoreMakesNoConnection() {
        try (CatalogueStore store = database.store()) {
            assertThat(connections()).isZero();
            store.verify();
            assertThat(connections()).isEqualTo(1);
        }
        await().until(() -> connections() == 0);
    }

    @Test
    void listingAndAdministrationUseTheStoresConnections() {
        try (CatalogueStore store = database.store(JdbcStoreConfig.POOL_MAX_SIZE, "1")) {
            store.verify();
            store.listing().clusters();
            store.administration().clusters();
            assertThat(connections()).isEqualTo(1);
        }
    }

    @Test
    void aMigrationWithTheSmallestPoolReleasesItsLockAndItsConnections() {
        try (StoreAdministration administration = database.administration(JdbcStoreConfig.POOL_MAX_SIZE, "1")) {
            administration.migrate();
            assertThat(database.query("select pid from pg_locks join pg_database d on d.oid = database"
                            + " where locktype = 'advisory' and datname = current_database()"))
                    .isEmpty();
        }
        await().until(() -> connections() == 0);
    }

    @Test
    void closeReleasesConnectionsAndThreads() {
        Set<Thread> ofOtherTests = poolThreads();
        CatalogueStore store = database.store();
        store.verify();
        Set<Thread> own = poolThreads();
        own.removeAll(ofOtherTests);
        assertThat(own).isNotEmpty();
        store.close();
        store.close();
        await().until(() -> own.stream().noneMatch(Thread::isAlive));
        assertThatThrownBy(store::verify)
                .isInstanceOf(StoreException.Unavailable.class)
                .hasMessageContaining("closed");
        assertThatThrownBy(() -> Fixtures.commit(store, Fixtures.partition(), 0))
                .isInstanceOf(StoreException.Unavailable.class);
    }

    @Test
    void sessionsHaveTheApplicationNameAndTimeouts() {
        try (CatalogueStore store =
                database.store(JdbcStoreConfig.STATEMENT_TIMEOUT, "1234", JdbcStoreConfig.LOCK_TIMEOUT, "567")) {
            Fixtures.commit(store, Fixtures.partition(), 0, Fixtures.segment(0, SegmentState.COPY_SEGMENT_STARTED, 1));
            assertThat(connections()).isEqualTo(1);
        }
        assertThat(serverSettings(JdbcStoreConfig.STATEMENT_TIMEOUT, "1234", JdbcStoreConfig.LOCK_TIMEOUT, "567"))
                .isEqualTo("named 1234ms 567ms 1min force_generic_plan off off");
    }

    @Test
    void zeroTimeoutsKeepTheServersDefaults() {
        assertThat(serverSettings(
                        JdbcStoreConfig.STATEMENT_TIMEOUT,
                        "0",
                        JdbcStoreConfig.LOCK_TIMEOUT,
                        "0",
                        JdbcStoreConfig.IDLE_IN_TRANSACTION_TIMEOUT,
                        "0"))
                .isEqualTo("named 0 0 0 force_generic_plan off off");
    }

    private String serverSettings(String... settings) {
        PostgresDataSource dataSource = new PostgresDataSource(
                JdbcStoreConfig.of(new JdbcStoreProvider().configDef().parse(database.settings("broker", settings))),
                Role.COMMAND,
                "named");
        try (var connection = dataSource.getConnection();
                var statement = connection.createStatement();
                var row = statement.executeQuery("""
                        select concat_ws(' ', current_setting('application_name'), current_setting('statement_timeout'),
                          current_setting('lock_timeout'), current_setting('idle_in_transaction_session_timeout'),
                          current_setting('plan_cache_mode'), current_setting('enable_seqscan'), current_setting('jit'))
                        """)) {
            row.next();
            return row.getString(1);
        } catch (java.sql.SQLException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void aMissingPasswordNamesItsSettings() {
        Map<String, String> settings = database.settings("broker");
        settings.remove(JdbcStoreConfig.PASSWORD);
        try (CatalogueStore store =
                new JdbcStoreProvider().open(TestDatabase.context(settings, Duration.ofDays(7), StoreListener.NONE))) {
            assertThatThrownBy(store::verify)
                    .isInstanceOf(StoreException.class)
                    .hasMessage("cannot connect to PostgreSQL at localhost:"
                            + database.server().port() + "/" + database.name() + " as broker: "
                            + "no password was given: set jdbc.password or jdbc.password.file; for the shelfmark"
                            + " command, SHELFMARK_PASSWORD or --password-file");
        }
    }

    @Test
    void aServerWithoutTlsNamesSslmode() {
        Map<String, String> settings = database.settings("broker");
        settings.merge(JdbcStoreConfig.URL, "?sslmode=require", String::concat);
        try (CatalogueStore store =
                new JdbcStoreProvider().open(TestDatabase.context(settings, Duration.ofDays(7), StoreListener.NONE))) {
            assertThatThrownBy(store::verify)
                    .isInstanceOf(StoreException.class)
                    .hasMessageContaining("sslmode=disable in jdbc.url")
                    .message()
                    .doesNotContain(JdbcStoreConfig.POOL_MAX_SIZE);
        }
    }

    @Test
    void aWrongPasswordIsRefusedAndNeverPrinted() {
        try (CatalogueStore store =
                database.store(JdbcStoreConfig.PASSWORD, SECRET, JdbcStoreConfig.POOL_WAIT, "1000")) {
            Throwable failure = refusal(store);
            assertThat(failure)
                    .isInstanceOf(StoreException.AccessDenied.class)
                    .hasMessageContaining("password authentication failed")
                    .hasMessageContaining("28P01")
                    .hasMessageContaining("correct jdbc.user or its password");
            assertThat(allMessages(failure)).doesNotContain(SECRET);
        }
    }

    @Test
    void aMissingDatabaseIsRefused() {
        try (CatalogueStore store =
                database.store(JdbcStoreConfig.URL, database.url() + "_not", JdbcStoreConfig.POOL_WAIT, "1000")) {
            assertThat(refusal(store))
                    .isInstanceOf(StoreException.AccessDenied.class)
                    .hasMessageContaining("3D000");
        }
    }

    private static String unreachableUrl() throws IOException {
        try (ServerSocket socket = new ServerSocket(0)) {
            return "jdbc:postgresql://localhost:" + socket.getLocalPort() + "/none";
        }
    }

    @Test
    void anUnreachableServerIsUnavailableForAdministration() throws IOException {
        try (StoreAdministration administration = database.administration(JdbcStoreConfig.URL, unreachableUrl())) {
            assertThatThrownBy(administration::migrate)
                    .isInstanceOf(StoreException.Unavailable.class)
                    .hasMessageStartingWith("cannot connect to PostgreSQL at localhost:")
                    .hasMessageContaining("/none as owner: connection refused")
                    .hasMessageContaining("jdbc.url");
            assertThatThrownBy(administration::schema)
                    .isInstanceOf(StoreException.Unavailable.class)
                    .hasMessageStartingWith("cannot connect to PostgreSQL at localhost:");
            assertThatThrownBy(administration::clusters).isInstanceOf(StoreException.Unavailable.class);
        }
    }

    @Test
    void anUnknownHostIsNamed() {
        try (StoreAdministration administration =
                database.administration(JdbcStoreConfig.URL, "jdbc:postgresql://nowhere.invalid/none")) {
            assertThatThrownBy(administration::clusters)
                    .isInstanceOf(StoreException.Unavailable.class)
                    .hasMessageContaining("the host nowhere.invalid");
        }
    }

    @Test
    void anUnreachableServerIsUnavailableForReadsAndCommits() throws IOException {
        try (CatalogueStore store =
                database.store(JdbcStoreConfig.URL, unreachableUrl(), JdbcStoreConfig.POOL_WAIT, "500")) {
            assertThat(refusal(store))
                    .isInstanceOf(StoreException.Unavailable.class)
                    .hasMessageContaining("refused")
                    .hasMessageContaining("jdbc.url");
            assertThatThrownBy(() -> Fixtures.commit(store, Fixtures.partition(), 0))
                    .isInstanceOf(StoreException.Unavailable.class)
                    .hasMessageContaining("cannot connect");
        }
    }

    @Test
    void aServerThatNeverAnswersIsUnavailable() throws IOException {
        try (ServerSocket mute = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                CatalogueStore store = database.store(
                        JdbcStoreConfig.URL,
                        "jdbc:postgresql://localhost:" + mute.getLocalPort() + "/none",
                        JdbcStoreConfig.POOL_WAIT,
                        "500",
                        JdbcStoreConfig.LOGIN_TIMEOUT,
                        "1000")) {
            assertThatThrownBy(store::verify).isInstanceOf(StoreException.Unavailable.class);
        }
    }

    @Test
    void aHangingServerIsNotMistakenForAStandby() throws IOException {
        try (ServerSocket mute = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                StoreAdministration administration = database.administration(
                        JdbcStoreConfig.URL,
                        "jdbc:postgresql://localhost:" + mute.getLocalPort() + "/none",
                        JdbcStoreConfig.LOGIN_TIMEOUT,
                        "1000")) {
            assertThatThrownBy(administration::clusters)
                    .isInstanceOf(StoreException.Unavailable.class)
                    .hasMessageMatching(
                            "cannot connect to PostgreSQL at \\S+ as \\w+: Connection attempt timed out \\(SQLSTATE 08001\\)");
        }
    }

    /** Without a verified certificate, the server may be an impostor. */
    @Test
    void anUnverifiedServerGetsNoClearTextPassword() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            CompletableFuture<Integer> answered = CompletableFuture.supplyAsync(
                    () -> {
                        try (Socket client = server.accept()) {
                            DataInputStream in = new DataInputStream(client.getInputStream());
                            DataOutputStream out = new DataOutputStream(client.getOutputStream());
                            int length = in.readInt();
                            while (in.readInt() >= ENCRYPTION_REQUESTS) {
                                out.writeByte('N');
                                length = in.readInt();
                            }
                            in.readNBytes(length - 2 * Integer.BYTES);
                            out.writeByte('R');
                            out.writeInt(2 * Integer.BYTES);
                            out.writeInt(3);
                            return in.read();
                        } catch (IOException e) {
                            return -1;
                        }
                    },
                    task -> new Thread(task).start());
            String url = "jdbc:postgresql://localhost:" + server.getLocalPort() + "/none";
            try (CatalogueStore store = database.store(
                    JdbcStoreConfig.URL, url, JdbcStoreConfig.PASSWORD, "secret", JdbcStoreConfig.POOL_WAIT, "1000")) {
                assertThat(refusal(store))
                        .isInstanceOf(StoreException.Unavailable.class)
                        .hasMessageContaining("sslmode");
            }
            assertThat(answered.get(30, TimeUnit.SECONDS)).isNotEqualTo('p');
        }
    }

    @Test
    void aReadOnlyDatabaseIsNotMistakenForAPrimary() {
        database.execute("alter database " + database.name() + " set default_transaction_read_only = on");
        try (CatalogueStore store = database.store(JdbcStoreConfig.POOL_WAIT, "1000")) {
            assertThat(refusal(store)).isInstanceOf(StoreException.Unavailable.class);
            assertThatThrownBy(() -> store.read(Fixtures.partition(), new Selection.SummaryOnly(), unused -> {}))
                    .isInstanceOf(StoreException.Unavailable.class);
        }
    }

    @Test
    void toStringShowsNoSecret() {
        StoreContext context = TestDatabase.context(
                database.settings("broker", JdbcStoreConfig.PASSWORD, SECRET, JdbcStoreConfig.SSL_PASSWORD, SECRET),
                Duration.ZERO,
                StoreListener.NONE);
        assertThat(context.toString()).doesNotContain(SECRET);
        assertThat(context.config().toString()).doesNotContain(SECRET);
        assertThat(JdbcStoreConfig.of(context.config()).toString()).doesNotContain(SECRET);
    }
}
