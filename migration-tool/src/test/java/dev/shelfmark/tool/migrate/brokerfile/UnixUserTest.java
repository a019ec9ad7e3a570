package dev.shelfmark.tool.migrate.brokerfile;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Elsewhere than on Linux, the temporary directory may itself be private to the test's user. */
@EnabledOnOs(OS.LINUX)
class UnixUserTest {

    @ParameterizedTest
    @CsvSource({
        // directory, file, Kafka's user is, the answer
        "rwxr-xr-x, rw-r--r--, other,  readable",
        "rwxr-xr-x, rw-------, other,  certainly not password",
        "rwx------, rw-r--r--, other,  certainly not secrets",
        "rwx------, rw-r-----, other,  certainly not secrets",
        "rwxr-xr-x, rw-r-----, other,  certainly not password",
        "rwxr-x---, rw-r--r--, other,  certainly not secrets",
        "rwxr-xr-x, rw-r-----, without an account, perhaps not password",
        "rwx--x---, rw-r-----, member, readable",
        "rwx------, rw-------, owner,  readable",
    })
    void thePermissionsOnTheWayDecide(String ofDirectory, String ofFile, String who, String answer, @TempDir Path top)
            throws IOException {
        Path secrets = Files.createDirectory(top.resolve("secrets"));
        Path password = Files.createFile(secrets.resolve("password"));
        Path link = Files.createSymbolicLink(top.resolve("link"), password);
        Files.setPosixFilePermissions(top, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.setPosixFilePermissions(secrets, PosixFilePermissions.fromString(ofDirectory));
        Files.setPosixFilePermissions(password, PosixFilePermissions.fromString(ofFile));
        PosixFileAttributes own = Files.readAttributes(password, PosixFileAttributes.class);
        UnixUser kafka = switch (who) {
            case "owner" -> UnixUser.of(own.owner(), own.group());
            case "member" -> new UnixUser(() -> "kafka", Set.of(own.group()), false);
            case "other" -> new UnixUser(() -> "kafka", Set.of(), false);
            default -> UnixUser.of(() -> "no-such-account", () -> "kafka");
        };

        assertThat(kafka.barrierTo(password)
                        .map(barrier -> (barrier.isCertain() ? "certainly not " : "perhaps not ")
                                + barrier.path().getFileName())
                        .orElse("readable"))
                .isEqualTo(answer);
        assertThat(kafka.barrierTo(link).isEmpty()).isEqualTo(answer.equals("readable"));
    }

    @Test
    void theGroupsOfTheAccountCountBesideThatOfTheBrokersFiles() throws IOException {
        PosixFileAttributes root = Files.readAttributes(Path.of("/"), PosixFileAttributes.class);

        UnixUser user = UnixUser.of(root.owner(), () -> "kafka");

        assertThat(user.groups()).contains(root.group());
        assertThat(user.mayHaveMoreGroups()).isFalse();
    }
}
