package dev.shelfmark.compat.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * docs/guides/troubleshooting.md quotes the command's output correctly. {@code -Dshelfmark.docs=write} regenerates the quotes;
 * review them before you commit.
 */
@Tag("long-commands")
class TroublesTest {

    private static final Path PAGE = Pages.ROOT.resolve("docs/guides/troubleshooting.md");
    private static final String EMPTY = "empty";
    private static final boolean WRITE =
            System.getProperty("shelfmark.docs", "").equals("write");

    /** Errors must not contain internal request names, class names or stack traces. */
    private static final Pattern INTERNAL =
            Pattern.compile("(?m)^\\s+at |Exception|verify failed|claim of|cluster\\.put|StoreException|org\\.|dev\\.");

    @TempDir
    static Path directory;

    private static JdbcCatalogue catalogue;

    private final Map<String, String> quotes = new LinkedHashMap<>();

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

    private void quote(String trouble, int exit, Map<String, String> settings, String... arguments) throws IOException {
        Path own = Files.createTempDirectory(directory, "run-");
        ShelfmarkCommand.Result result =
                ShelfmarkCommand.in(own, settings, "localhost:9092").ask(arguments);
        String printed = result.output()
                .replaceAll("(?<=127\\.0\\.0\\.1:|localhost:)\\d+", "5432")
                .replace(own.toString(), "/etc/shelfmark")
                .replace(directory.toString(), "/tmp")
                .replaceAll("(?m)\\s+$", "");
        assertThat(result.exit()).as(trouble + ": " + printed).isEqualTo(exit);
        assertThat(INTERNAL.matcher(printed).find())
                .as(trouble + ": " + printed)
                .isFalse();
        assertThat(printed.lines()).as(trouble).hasSizeLessThanOrEqualTo(6);
        quotes.put(
                trouble,
                "$ shelfmark " + String.join(" ", arguments).replace(directory.toString(), "/tmp") + "\n" + printed);
    }

    @Test
    void quotesMatchTheCommandsOutput() throws IOException {
        quote("Wrong password", 3, with("jdbc.password", "guess"), "check");
        quote("Schema missing", 3, with("jdbc.url", catalogue.server().url(EMPTY)), "check");
        hold();
    }

    private void hold() throws IOException {
        String page = Pages.read(PAGE);
        for (Map.Entry<String, String> quote : quotes.entrySet()) {
            Matcher section = Pattern.compile(
                            "(?s)(### " + Pattern.quote(quote.getKey()) + "\n.*?```text\n)(.*?)(\n```)")
                    .matcher(page);
            assertThat(section.find())
                    .as("the page has a quote below '### %s'", quote.getKey())
                    .isTrue();
            if (WRITE) {
                page = section.replaceFirst(
                        Matcher.quoteReplacement(section.group(1) + quote.getValue() + section.group(3)));
            } else {
                assertThat(section.group(2)).as(quote.getKey()).isEqualTo(quote.getValue());
            }
        }
        if (WRITE) {
            Files.writeString(PAGE, page);
        }
    }
}
