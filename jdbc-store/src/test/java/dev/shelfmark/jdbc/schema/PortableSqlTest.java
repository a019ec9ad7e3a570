package dev.shelfmark.jdbc.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The SQL uses nothing that PostgreSQL's compatible engines do not document. */
final class PortableSqlTest {

    /** In whatever case, with any space between. */
    private static final Pattern UNPORTABLE = Pattern.compile(
            String.join(
                    "|",
                    "\\bctid\\b",
                    "\\b(?:xmin|xmax|cmin|cmax|tableoid)\\b",
                    "\\bwith\\s+ties\\b",
                    "\\block\\s+table\\b",
                    "\"(?:un)?listen\\s",
                    "\\bpg_notify\\b",
                    "\\btablesample\\b",
                    "\\bmerge\\s+into\\b",
                    "\\bcreate\\s+(?:temp|temporary|unlogged)\\b",
                    "\\bwhere\\s+current\\s+of\\b",
                    "\\bcreate\\s+(?:or\\s+replace\\s+)?(?:trigger|rule)\\b"),
            Pattern.CASE_INSENSITIVE);

    private static Stream<Path> sources() {
        try (Stream<Path> files = Files.walk(Path.of("src/main"))) {
            return files
                    .filter(file ->
                            file.toString().endsWith(".java") || file.toString().endsWith(".sql"))
                    .toList()
                    .stream();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<String> unportable(Path file) {
        try {
            List<String> found = new ArrayList<>();
            Matcher matcher = UNPORTABLE.matcher(Files.readString(file));
            while (matcher.find()) {
                found.add(file + ": " + matcher.group());
            }
            return found;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void noStatementUsesUnportableSql() {
        assertThat(sources().count()).isGreaterThan(30);
        assertThat(sources().flatMap(file -> unportable(file).stream())).isEmpty();
    }
}
