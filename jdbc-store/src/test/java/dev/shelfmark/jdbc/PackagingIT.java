package dev.shelfmark.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.plugin.PackagingContract;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;

@Tag("integration")
final class PackagingIT extends PackagingContract {

    @Override
    protected List<String> expectedJars() {
        return List.of(
                "HikariCP",
                "caffeine",
                "commons-io",
                "geantyref",
                "jdbi3-core",
                "postgresql",
                "shelfmark-catalogue",
                "shelfmark-plugin",
                "shelfmark-spi",
                "shelfmark-jdbc-store");
    }

    /** Users name the driver's classes in the URL. */
    @Override
    protected boolean keepsItsName(String entry) {
        return entry.startsWith("org/postgresql/") || entry.startsWith("META-INF/versions/11/org/postgresql/");
    }

    @Override
    protected void assertWorks(RemoteLogMetadataManager manager) throws Exception {
        TestDatabase database = TestServer.shared().database();
        String cluster = Uuid.randomUuid().toString();
        database.execute(
                "insert into shelfmark.cluster (cluster_id, state, revision, changed_at, changed_by, note, condition)"
                        + " values ('" + cluster + "', 'ready', 1, now(), 'test', 'new', 'registered_as_new')");
        Map<String, Object> settings = new HashMap<>(database.settings("broker"));
        settings.putAll(
                Map.of("store", "jdbc", "cluster.id", cluster, "broker.id", "1", "cluster.state.poll.ms", "200"));
        TopicIdPartition partition = new TopicIdPartition(Uuid.randomUuid(), new TopicPartition("orders", 0));
        manager.configure(settings);
        Awaitility.await("the plugin to be ready")
                .atMost(Duration.ofSeconds(60))
                .until(() -> manager.isReady(partition));
        assertThat(manager.listRemoteLogSegments(partition).hasNext()).isFalse();
        Awaitility.await("a heartbeat that names the version")
                .atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> assertThat(database.query(
                                "select plugin_version from shelfmark.broker_heartbeat where cluster_id = '" + cluster
                                        + "'"))
                        .isEqualTo(List.of(VERSION)));
    }
}
