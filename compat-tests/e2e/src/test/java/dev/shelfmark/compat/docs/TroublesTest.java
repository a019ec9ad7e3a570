package dev.shelfmark.compat.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The errors about the database are short, and contain the words by which docs/guides/troubleshooting.md explains them. */
@Tag("long-commands")
class TroublesTest {

    private static final Path PAGE = Pages.ROOT.resolve("docs/guides/troubleshooting.md");
    private static final String EMPTY = "empty";

    /** Errors must not contain internal request names, class names or stack traces. */
    private static final Pattern INTERNAL =
            Pattern.compile("(?m)^\\s+at |Exception|verify failed|claim of|cluster\\.put|StoreException|org\\.|dev\\.");

    @TempDir
    static Path directory;

    private static JdbcCatalogue catalogue;

    @BeforeAll
    static void start() {
        SkippedBackEnds.abortIfNamed("postgres");
        catalogue = JdbcCatalogue.start();
        catalogue.createDatabase(EMPTY);
    }

    @AfterAll
    static void stop() {
        if (catalogue != null) {
            catalogue.close();
        }
    }

    private static Map<String, String> with(String key, String value) {
        Map<String, String> settings = new HashMap<>(catalogue.ownerSettings());
        settings.put(key, value);
        return settings;
    }

    @Test
    void aWrongPassword() throws IOException {
        assertExplained("password authentication failed", with("jdbc.password", "guess"));
    }

    @Test
    void aMissingSchema() throws IOException {
        assertExplained(
                "found no catalogue", with("jdbc.url", catalogue.server().url(EMPTY)));
    }

    private static void assertExplained(String words, Map<String, String> settings) throws IOException {
        Path own = Files.createTempDirectory(directory, "run-");
        String printed = ShelfmarkCommand.in(own, settings, "localhost:9092")
                .ask("check")
                .exits(3)
                .output();

        assertThat(printed).contains(words).doesNotContainPattern(INTERNAL);
        assertThat(printed.lines()).hasSizeLessThanOrEqualTo(6);
        assertThat(Pages.read(PAGE)).contains("`" + words + "`");
    }
}
