package dev.shelfmark.tool.setup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.jdbc.JdbcStoreProvider;
import dev.shelfmark.tool.Shell;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UpgradeSchemaCommandTest {

    private final Shell shell;

    UpgradeSchemaCommandTest(@TempDir Path directory) throws IOException {
        shell = new Shell(directory);
    }

    @Test
    void dryRunShowsWhatIsPendingAndChangesNothing() {
        assertThat(shell.runConfigured("upgrade-schema", "--dry-run").exits(0).out())
                .contains("pending: V1 segments", "pending: V2 audit views", "nothing was changed");
        assertThat(shell.provider.schemaVersion).isZero();
    }

    @Test
    void aServerThatIsNotVerifiedGetsOneWarning() throws IOException {
        shell.providers.add(new JdbcStoreProvider());
        shell.configure(
                "rlmm.config.store=jdbc",
                "rlmm.config.jdbc.url=jdbc:postgresql://0.0.0.0:1/kafka?sslmode=require",
                "rlmm.config.jdbc.pool.wait.timeout.ms=250");

        assertThat(shell.runConfigured("upgrade-schema").warnings())
                .singleElement()
                .asString()
                .contains("is not verified");
    }

    @Test
    void upgradesTheSchemaAndRegistersNoCluster() {
        assertThat(shell.runConfigured("upgrade-schema").exits(0).out())
                .startsWith("done: ")
                .endsWith("the schema is at version 2\n");
        assertThat(shell.provider.schemaVersion).isEqualTo(2);
        assertThat(shell.provider.database.clusters()).isEmpty();
        assertThat(shell.runConfigured("upgrade-schema", "--dry-run").out()).contains("nothing is pending");
    }
}
