package dev.shelfmark.compat.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.servers.PostgresPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** By default, PostgreSQL's programs give the password to any server that asks for it. Those in the guides must not. */
final class PostgresCommandsTest {

    /** Only the tutorial's database is on the reader's own machine. */
    private static final Path TUTORIAL = Pages.ROOT.resolve("docs/guides/tutorial.md");

    private static final Pattern CODE = Pattern.compile("(?s)```sh\n(.*?)```|```.*?```|`([^`]+)`");
    private static final Pattern PROGRAM =
            Pattern.compile("(?<![\\w-])(psql|(create|drop)(db|user)|pg_(dump|dumpall|restore|basebackup)) ");

    /** Returns each call of such a program, after the variables that the same block has exported for it. */
    private static List<String> commands() {
        List<Path> pages = new ArrayList<>(Pages.files("docs/guides", ".md"));
        pages.remove(TUTORIAL);
        pages.add(Pages.ROOT.resolve("README.md"));
        List<String> commands = new ArrayList<>();
        pages.stream()
                .flatMap(page -> CODE.matcher(Pages.read(page)).results())
                .map(code -> code.group(1) != null ? code.group(1) : code.group(2))
                .filter(Objects::nonNull)
                .forEach(code -> commands.addAll(commandsIn(code)));
        return commands;
    }

    private static List<String> commandsIn(String code) {
        List<String> commands = new ArrayList<>();
        StringBuilder exports = new StringBuilder();
        for (String line : code.replace("\\\n", "").lines().map(String::strip).toList()) {
            if (line.startsWith("export PG")) {
                exports.append(line).append('\n');
            } else if (PROGRAM.matcher(line).find()) {
                commands.add(exports + line);
            }
        }
        return commands;
    }

    @Test
    void eachCommandNamesTheModeAndTheCa() {
        assertThat(commands())
                .hasSizeGreaterThan(10)
                .allSatisfy(command -> assertThat(command)
                        .containsIgnoringCase("sslmode=verify-full")
                        .containsIgnoringCase("sslrootcert="));
    }

    /** A daily job does not have the environment of the terminal in which it was written. */
    @Test
    void theDumpNeedsNoOtherLine() {
        assertThat(commands())
                .filteredOn(command -> command.contains("pg_dump "))
                .isNotEmpty()
                .allSatisfy(command -> assertThat(command).hasLineCount(1));
    }

    @Test
    @Tag("integration")
    void noCommandLogsInToAServerThatCannotProveItsName(@TempDir Path directory) throws IOException {
        try (Installation installation = new Installation(PostgresPrograms.find(), directory)) {
            installation.shell("pg_dump -d postgres -Fc -f catalogue-TIME.dump", "");

            installation.createCertificate("another.key", Installation.CA);
            assertEachCommandFails(installation, "certificate verify failed");

            installation.server().execute("postgres", "alter system set ssl = off");
            installation.server().stop();
            Files.writeString(installation.server().data().resolve("pg_hba.conf"), "host all all all password\n");
            installation.server().start();
            assertEachCommandFails(installation, "server does not support SSL");
        }
    }

    private static void assertEachCommandFails(Installation installation, String why) {
        assertThat(commands())
                .allSatisfy(command -> assertThatThrownBy(() -> installation.shell(command, Installation.PASSWORD))
                        .hasMessageContaining(why));
    }
}
