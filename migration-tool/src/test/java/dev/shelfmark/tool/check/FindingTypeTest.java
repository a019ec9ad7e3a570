package dev.shelfmark.tool.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** {@code docs/repair.md} has the table of kinds; {@code -Dshelfmark.docs=write} brings it up to date. */
final class FindingTypeTest {

    private static final Path PAGE = Path.of("..", "docs", "repair.md");
    private static final String BEGIN = "<!-- kinds: generated -->\n";

    @Test
    void everyKindOfLossRaisesTheAlert() throws IOException {
        String losses = Stream.of(FindingType.values())
                .filter(kind -> kind.severity() == FindingType.Severity.LOSS)
                .map(FindingType::name)
                .collect(Collectors.joining("|"));

        assertThat(Path.of("..", "observability", "prometheus-alerts.yml"))
                .content()
                .contains("{kind=~\"" + losses + "\"}");
    }

    @Test
    void thePageSaysWhatTheCommandsSay() throws IOException {
        StringBuilder table =
                new StringBuilder("| kind | severity | what it is | what repairs it |\n|---|---|---|---|\n");
        for (FindingType kind : FindingType.values()) {
            String command = kind.command().isEmpty() ? "" : "`" + kind.command() + "`. ";
            table.append("| `%s` | %s | %s | %s |\n"
                    .formatted(
                            kind,
                            kind.severity().name().toLowerCase(Locale.ROOT),
                            kind.meaning(),
                            command + kind.advice()));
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
