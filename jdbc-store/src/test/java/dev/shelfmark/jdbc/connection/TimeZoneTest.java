package dev.shelfmark.jdbc.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.jdbc.JdbcStoreProvider;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.StoreContext.Role;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The driver sends the JVM's time zone, and a server that does not know it refuses the connection. */
@Timeout(60)
@Tag("integration")
final class TimeZoneTest {

    private final TestDatabase database = TestServer.shared().database();

    @Test
    void anUnknownTimeZoneIsRefusedWithTheJvmOption() throws IOException, InterruptedException {
        assertThat(connect("IST"))
                .contains("cannot connect to PostgreSQL at ", "\"TimeZone\": \"IST\"", "-Duser.timezone=UTC");
        assertThat(connect("UTC")).contains("connected");
    }

    private String connect(String zone) throws IOException, InterruptedException {
        Process jvm = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Duser.timezone=" + zone,
                        "-cp",
                        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                        InAnotherJvm.class.getName(),
                        database.url())
                .redirectErrorStream(true)
                .start();
        String output = new String(jvm.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(jvm.waitFor(30, TimeUnit.SECONDS)).isTrue();
        return output;
    }

    /** A broker whose JVM has another time zone. */
    static final class InAnotherJvm {

        private InAnotherJvm() {}

        public static void main(String[] args) {
            Map<String, String> settings = Map.of(
                    JdbcStoreConfig.URL, args[0], JdbcStoreConfig.USER, "broker", JdbcStoreConfig.PASSWORD, "broker");
            JdbcStoreConfig config =
                    JdbcStoreConfig.of(new JdbcStoreProvider().configDef().parse(settings));
            try {
                new PostgresDataSource(config, Role.COMMAND, "zone")
                        .getConnection()
                        .close();
                System.out.println("connected");
            } catch (SQLException e) {
                System.out.println(e.getMessage());
            }
        }
    }
}
