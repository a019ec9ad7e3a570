package dev.shelfmark.compat.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** docs/guides/troubleshooting.md quotes the plugin's log correctly. */
final class LoggedMessagesTest {

    private static final Pattern FIRST_CELL = Pattern.compile("(?m)^\\|[^|]*");
    private static final Pattern QUOTE = Pattern.compile("`([^`]+)`");

    @Test
    void quotesMatchThePluginsMessages() {
        String code = Pages.sources().stream()
                .filter(file -> Pages.ROOT.relativize(file).toString().matches("(api/\\w+|\\w+-store)/src/main/.*"))
                .map(file -> Pages.read(file).replaceAll("\"\\s*\\+\\s*\"", ""))
                .collect(Collectors.joining());
        String page = Pages.read(Pages.ROOT.resolve("docs/guides/troubleshooting.md"));
        List<String> quotes = FIRST_CELL
                .matcher(page.substring(0, page.indexOf("## The database")))
                .results()
                .flatMap(cell -> QUOTE.matcher(cell.group()).results())
                .map(quote -> quote.group(1))
                .toList();
        assertThat(quotes)
                .hasSizeGreaterThan(15)
                .filteredOn(quote -> !code.contains(quote))
                .isEmpty();
    }
}
