package dev.shelfmark.tool.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** {@code docs/reference/findings.md} has the table of kinds; {@code -Dshelfmark.docs=write} brings it up to date. */
final class FindingTypeTest {

    private static final Path PAGE = Path.of("..", "docs", "reference", "findings.md");
    private static final String CAUSES = """

            ## Causes
            The field `cause` says what exactly was found, and decides the severity. A *loss* means that records cannot be read.
            An *error* means that brokers do not work as they should. A *warning* can wait.

            | kind | cause | severity | what was found |
            |---|---|---|---|
            """;
    private static final String BEGIN = "<!-- kinds: generated -->\n";

    @Test
    void aCauseHasAMeaningOfItsOwnUnlessItIsTheOnlyOneOfItsKind() {
        for (FindingType kind : FindingType.values()) {
            assertThat(kind.causes())
                    .as("%s", kind)
                    .isNotEmpty()
                    .allMatch(
                            cause -> cause.meaning().isEmpty() == (kind.causes().size() == 1));
        }
    }

    @Test
    void documentedKindsMatchTheCode() throws IOException {
        StringBuilder table = new StringBuilder("| kind | what it is | what to do | command |\n|---|---|---|---|\n");
        for (FindingType kind : FindingType.values()) {
            String commands = kind.causes().stream()
                    .map(FindingCause::command)
                    .filter(command -> !command.isEmpty())
                    .distinct()
                    .map(command -> "`" + command + "`")
                    .collect(Collectors.joining(", "));
            table.append("| `%s` | %s | %s | %s |\n".formatted(kind, kind.meaning(), kind.advice(), commands));
        }
        table.append(CAUSES);
        for (FindingType kind : FindingType.values()) {
            for (FindingCause cause : kind.causes()) {
                String severity = cause.severity().name().toLowerCase(Locale.ROOT);
                table.append("| `%s` | `%s` | %s | %s |\n".formatted(kind, cause, severity, cause.meaning()));
            }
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
