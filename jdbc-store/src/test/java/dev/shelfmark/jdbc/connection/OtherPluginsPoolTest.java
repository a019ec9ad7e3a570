package dev.shelfmark.jdbc.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.jdbc.fixture.Fixtures;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.SegmentState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A broker may name a file of HikariCP's settings for another plugin. The store ignores the file. */
@Isolated("sets a system property")
@Tag("integration")
final class OtherPluginsPoolTest {

    private static final String PROPERTY = "hikaricp.configurationFile";

    private final TestDatabase database = TestServer.shared().database();

    @AfterEach
    void clearProperty() {
        System.clearProperty(PROPERTY);
    }

    /** Without autocommit, the pool would roll back commits that the store has acknowledged. */
    @ParameterizedTest
    @ValueSource(strings = {"autoCommit=false", "driverClassName=com.example.Driver"})
    void itsSettingsDoNotApply(String setting, @TempDir Path directory) throws IOException {
        assertCommitsWith(
                Files.writeString(directory.resolve("pool.properties"), setting).toString());
    }

    @Test
    void itMayBeAResourceThatOnlyTheOtherPluginSees() {
        assertCommitsWith("/com/example/pool.properties");
    }

    private void assertCommitsWith(String file) {
        System.setProperty(PROPERTY, file);

        try (CatalogueStore store = database.store()) {
            Fixtures.commit(store, Fixtures.partition(), 0, Fixtures.segment(0, SegmentState.COPY_SEGMENT_FINISHED, 1));
        }

        assertThat(database.query("select count(*) from shelfmark.segment")).containsExactly("1");
        assertThat(System.getProperty(PROPERTY)).isEqualTo(file);
    }
}
