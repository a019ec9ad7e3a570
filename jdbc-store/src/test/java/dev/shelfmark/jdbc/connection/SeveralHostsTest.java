package dev.shelfmark.jdbc.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.admin.StoreAdministration;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A URL whose first host is down, as after a failover. */
@Timeout(120)
@Tag("integration")
final class SeveralHostsTest {

    @Test
    void aCommandGetsPastAFirstHostThatDropsPackets() throws IOException {
        TestDatabase database = TestServer.shared().database();
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ServerSocket silent = new ServerSocket(0, 1, loopback);
                Socket first = new Socket();
                Socket second = new Socket()) {
            // With a full backlog, Linux drops further attempts to connect.
            first.connect(silent.getLocalSocketAddress());
            second.connect(silent.getLocalSocketAddress());
            String url = database.url().replace("//", "//localhost:" + silent.getLocalPort() + ",");

            // The two limits are equal, as their defaults are.
            try (StoreAdministration administration = database.administration(
                    JdbcStoreConfig.URL,
                    url,
                    JdbcStoreConfig.CONNECT_TIMEOUT,
                    "2000",
                    JdbcStoreConfig.POOL_WAIT,
                    "2000")) {
                assertThat(administration.clusters()).isEmpty();
            }
        }
    }
}
