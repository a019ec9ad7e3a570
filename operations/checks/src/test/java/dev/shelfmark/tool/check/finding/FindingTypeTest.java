package dev.shelfmark.tool.check.finding;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** {@code docs/reference/findings.md} has the table of kinds; {@code -Dshelfmark.docs=write} brings it up to date. */
final class FindingTypeTest {

    private static final Path PAGE = Path.of("../..", "docs", "reference", "findings.md");
    private static final String BEGIN = "<!-- kinds: generated -->\n";

    @Test
    void documentedKindsMatchTheCode() throws IOException {
        StringBuilder table = new StringBuilder(
                "| kind | severity | what it means | what to do | command |\n|---|---|---|---|---|\n");
        for (FindingType kind : FindingType.values()) {
            String commands = kind.causes().stream()
                    .map(FindingCause::command)
                    .filter(command -> !command.isEmpty())
                    .distinct()
                    .map(command -> "`" + command + "`")
                    .collect(Collectors.joining(", "));
            String severities = kind.causes().stream()
                    .map(FindingCause::severity)
                    .distinct()
                    .sorted()
                    .map(severity -> severity.name().toLowerCase(Locale.ROOT))
                    .collect(Collectors.joining(", "));
            table.append("| `%s` | %s | %s | %s | %s |\n"
                    .formatted(kind, severities, kind.meaning(), kind.advice(), commands));
        }
        String page = Files.readString(PAGE);
        String expected = page.substring(0, page.indexOf(BEGIN))
                + BEGIN
                + table
                + page.substring(page.indexOf("<!-- end of kinds"));
        if ("write".equals(System.getProperty("shelfmark.docs"))) {
            Files.writeString(PAGE, expected);
        }
        assertThat(Files.readString(PAGE)).isEqualTo(expected);
    }
}
