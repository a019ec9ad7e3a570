package dev.shelfmark.compat.releases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The names that people have put into their settings, scripts and alerts stay. Other tests keep the pages true. */
class ReleasedNamesTest {

    @BeforeAll
    static void recordIfAsked() throws IOException {
        Optional<Path> release = Releases.toRecord();
        if (release.isPresent()) {
            Files.write(release.get().resolve("names.txt"), names(), StandardOpenOption.CREATE_NEW);
        }
    }

    @Test
    void the_latest_release_is_recorded() throws IOException {
        String latest = found(page("../CHANGELOG.md"), "(?m)^## (\\d\\S*) - ").get(0);

        assertThat(Releases.DIRECTORY.resolve(latest))
                .as("see docs/development/release.md#make-a-release")
                .isDirectory();
    }

    @ParameterizedTest
    @MethodSource("dev.shelfmark.compat.releases.Releases#all")
    void no_name_of_a_release_is_gone(Path release) throws IOException {
        Set<String> gone = new TreeSet<>(Files.readAllLines(release.resolve("names.txt")));
        gone.removeAll(names());
        // It was reported during a healing round. There are none any more, so no script misses it.
        gone.remove("kind HEALING");

        assertThat(gone).as("see docs/versions.md#what-an-upgrade-keeps").isEmpty();
    }

    private static Set<String> names() throws IOException {
        Set<String> names = new TreeSet<>();
        found(page("configuration.md"), "(?m)^\\| `([^`]+)`").forEach(key -> names.add("setting " + key));
        found(page("monitoring.md"), "`(shelfmark_\\w+)`").forEach(metric -> names.add("metric " + metric));
        found(page("repair.md"), "(?m)^\\| `([A-Z_]+)`").forEach(kind -> names.add("kind " + kind));
        for (String section : found(page("command.md"), "(?ms)^#+ `(shelfmark .*?)(?=^#+ `|\\z)")) {
            String command = section.substring(0, section.indexOf('`'));
            names.add(command);
            found(section, "`(--[\\w-]+)").forEach(option -> names.add(command + " " + option));
        }
        return names;
    }

    private static String page(String name) throws IOException {
        return Files.readString(Checkout.root().resolve("docs").resolve(name));
    }

    private static List<String> found(String text, String regex) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }
}
