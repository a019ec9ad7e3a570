package dev.shelfmark.jdbc.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.jdbc.fixture.TestServer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** A run for one version of PostgreSQL has that version; {@code bin/postgres-matrix} names it. */
final class ServerVersionTest {

    private static final String EXPECTED = "compat.postgres.version";

    @Test
    @EnabledIfSystemProperty(named = EXPECTED, matches = ".+")
    void theServerHasTheExpectedVersion() {
        assertThat(TestServer.shared().database().query("show server_version"))
                .singleElement()
                .asString()
                .startsWith(System.getProperty(EXPECTED));
    }
}
