package dev.shelfmark.jdbc.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.jdbc.JdbcStoreProvider;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreListener;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker's messages about a wrong password or role. */
@Tag("integration")
final class BrokerLoginTest {

    private final TestDatabase database = TestServer.shared().database();

    private static void start(Map<String, String> settings) {
        JdbcStoreProvider provider = new JdbcStoreProvider();
        StoreContext context = new StoreContext(
                provider.configDef().parse(settings),
                Retention.NONE,
                StoreContext.Role.BROKER,
                "shelfmark-broker-1",
                StoreListener.NONE);
        try (CatalogueStore store = provider.open(context)) {
            store.verify();
        }
    }

    @Test
    void aRejectedPasswordIsExplainedByItsSource(@TempDir Path directory) throws IOException {
        Map<String, String> settings = database.settings("broker", "jdbc.password", "hunter2");
        assertThatThrownBy(() -> start(settings))
                .hasMessageContainingAll("once, at its start", "jdbc.password.file", "write \\ as \\\\");

        settings.remove("jdbc.password");
        settings.put(
                "jdbc.password.file",
                Files.writeString(directory.resolve("secret"), "password=hunter2\n")
                        .toString());
        assertThatThrownBy(() -> start(settings))
                .message()
                .contains("a line of a properties file")
                .doesNotContain("hunter2");
    }

    @Test
    void aBrokerWarnsOnceOfAServerThatIsNotVerified(@TempDir Path directory) throws IOException {
        try (CapturedLog log = new CapturedLog();
                RemoteLogMetadataManager broker = new CatalogueRemoteLogMetadataManager()) {
            broker.configure(Map.of(
                    "store",
                    "jdbc",
                    "jdbc.url",
                    "jdbc:postgresql://0.0.0.0:1/impostor?sslmode=require",
                    "cluster.id",
                    "c",
                    "broker.id",
                    1,
                    "log.dir",
                    directory.toString()));

            assertThat(log.lines("0.0.0.0:1/impostor is not verified")).hasSize(1);
        }
    }

    @Test
    void theAuditorAndOwnerRolesAreAdvisedToUseTheBrokerRole() {
        assertThatThrownBy(() -> start(database.settings("auditor")))
                .message()
                .contains("use the broker's role")
                .doesNotContain(JdbcStoreConfig.GRANT_BROKER, JdbcStoreConfig.GRANT_AUDITOR);
        try (CapturedLog log = new CapturedLog()) {
            start(database.settings("broker"));
            start(database.settings("owner"));
            assertThat(log.lines("has the owner's privileges"))
                    .singleElement()
                    .asString()
                    .contains("the role owner");
        }
    }
}
