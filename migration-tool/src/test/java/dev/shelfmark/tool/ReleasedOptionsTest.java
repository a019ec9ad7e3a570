package dev.shelfmark.tool;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine.ParseResult;

/** A command line of the last release means what it meant, and the operator learns its new form. */
class ReleasedOptionsTest {

    private final StringWriter err = new StringWriter();

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            migrate --check --yes       | migrate --dry-run --yes      | --check is now --dry-run
            rollback --check            | rollback --dry-run           | --check is now --dry-run
            migrate --wait 30 --yes     | migrate --wait 30m --yes     | --wait 30 is now --wait 30m
            rollback --deadline=300     | rollback --deadline 5m       | --deadline 300 is now --deadline 300s
            check --read-data-subset 1/3 | check --read-data 1/3       | --read-data-subset is now --read-data
            check --purge-after 40d --each | check --each              | --purge-after is ignored
            state --raw --wide          | state --wide                 | --raw is ignored
            check --bucket-from=a.conf  | check --bucket a.conf        | --bucket-from is now --bucket
            clean --gcs-endpoint URL    | clean --bucket-endpoint URL  | --gcs-endpoint is now --bucket-endpoint
            topics --aiven-remote-size  | topics --stored-size metadata | --aiven-remote-size is now --stored-size=metadata
            """)
    void anOldFormMeansTheSameAsItsSuccessor(String released, String successor, String warning) {
        List<String> expected = parse(successor);
        assertThat(err.toString()).isEmpty();

        assertThat(parse(released)).isEqualTo(expected);
        assertThat(err.toString().lines()).singleElement().asString().startsWith("warning: " + warning);
    }

    @Test
    void otherCommandsAndPositionalValuesAreNotTranslated() {
        assertThat(ReleasedOptions.translate("repair", List.of("--wait", "30"), err::write))
                .containsExactly("--wait", "30");
        assertThat(ReleasedOptions.translate("migrate", List.of("--", "--check"), err::write))
                .containsExactly("--", "--check");
        assertThat(err.toString()).isEmpty();
    }

    /** Returns the options of the innermost command with their values. */
    private List<String> parse(String line) {
        ParseResult parsed =
                DocumentedCommandsTest.command().setErr(new PrintWriter(err)).parseArgs(line.split(" "));
        while (parsed.hasSubcommand()) {
            parsed = parsed.subcommand();
        }
        return parsed.matchedOptions().stream()
                .map(option -> option.longestName() + "=" + option.getValue())
                .toList();
    }
}
