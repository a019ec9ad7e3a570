package dev.shelfmark.tool.migrate;

import static dev.shelfmark.tool.migrate.TrustedFilesTest.chmod;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.shared.Obstacle.Severity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Elsewhere than on Linux, the temporary directory may itself be private to the test's user. */
@EnabledOnOs(OS.LINUX)
final class FileAccessCheckTest {

    private final Path forGroup;
    private final Path forOwner;

    FileAccessCheckTest(@TempDir Path directory) throws IOException {
        chmod(directory, "755");
        forGroup = chmod(Files.createFile(directory.resolve("group")), "640");
        forOwner = chmod(Files.createFile(directory.resolve("owner")), "600");
    }

    /** The broker's user owns neither file, and may or may not be in their group. */
    private static Optional<Severity> verdict(String brokersUser, Path... files) {
        BrokerFile file = new BrokerFile(Path.of("server.properties"), Map.of(), null, null);
        UnixUser user = new UnixUser(() -> brokersUser, Set.of(), true);
        return new FileAccessCheck(file, "ada", Optional.of(user))
                .ofBroker(List.of(files))
                .map(Obstacle::severity);
    }

    @Test
    void aDoubtAboutOneFileDoesNotHideThatAnotherIsClosed() {
        assertThat(verdict("kafka", forGroup)).contains(Severity.WARNING);
        assertThat(verdict("kafka", forGroup, forOwner)).contains(Severity.ERROR);
        assertThat(verdict("kafka", forOwner, forGroup)).contains(Severity.ERROR);
    }

    @Test
    void aBrokerThatRunsAsRootCanReadEveryFile() {
        assertThat(verdict("root", forGroup, forOwner)).isEmpty();
    }
}
