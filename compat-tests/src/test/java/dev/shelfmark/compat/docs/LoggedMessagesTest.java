package dev.shelfmark.compat.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** docs/troubleshooting.md quotes the plugin's log correctly, and the recovery steps are on one page. */
final class LoggedMessagesTest {

    private static final Pattern FIRST_CELL = Pattern.compile("(?m)^\\|[^|]*");
    private static final Pattern QUOTE = Pattern.compile("`([^`]+)`");

    @Test
    void quotesMatchThePluginsMessages() {
        String code = Pages.sources().stream()
                .filter(file -> Pages.ROOT.relativize(file).toString().matches("(api|\\w+-store)/src/main/.*"))
                .map(file -> Pages.read(file).replaceAll("\"\\s*\\+\\s*\"", ""))
                .collect(Collectors.joining());
        String page = Pages.read(Pages.ROOT.resolve("docs/troubleshooting.md"));
        List<String> quotes = FIRST_CELL
                .matcher(page.substring(0, page.indexOf("## The database")))
                .results()
                .flatMap(cell -> QUOTE.matcher(cell.group()).results())
                .map(quote -> quote.group(1))
                .toList();
        assertThat(quotes)
                .hasSizeGreaterThan(20)
                .filteredOn(quote -> !code.contains(quote))
                .isEmpty();
    }

    /** Copies of the steps get out of date, and zsh does not split a variable into words. */
    @Test
    void theStepsOfARecoveryAreOnOnePageAndWorkInAnyShell() {
        Pattern steps = Pattern.compile("(?s)state set \\S+ restoring.{0,500}shelfmark repair");
        Stream<Path> code =
                Pages.sources().stream().filter(file -> file.toString().contains("/src/main/"));
        assertThat(Stream.concat(Pages.all().stream(), code)
                        .filter(file -> !file.endsWith("command.md")
                                && steps.matcher(Pages.read(file)).find()))
                .containsExactly(Pages.ROOT.resolve("docs/restore.md"));
        assertThat(Pages.read(Pages.ROOT.resolve("docs/restore.md"))).doesNotContainPattern("\\$[A-Z]");
    }
}
