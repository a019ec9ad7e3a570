package dev.shelfmark.tool.support.cli;

import java.util.Stack;
import java.util.regex.Pattern;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Keeps the parser from taking a value for an option. A topic's name may begin with a hyphen, and so do one in 64 of the
 * ids that older versions of Kafka have made.
 */
final class HyphenatedValues {

    /** Sixteen bytes in base64 leave only these four letters for the last place. */
    private static final Pattern HYPHENATED_ID = Pattern.compile("-[A-Za-z0-9_-]{20}[AQgw]");

    private HyphenatedValues() {}

    static void prepare(Stack<String> arguments, CommandSpec command) {
        spellOutHelp(arguments);
        // Only if there is such an id, because it makes the error about a misspelt option less clear.
        boolean hasHyphenatedId = arguments.stream().anyMatch(HYPHENATED_ID.asMatchPredicate());
        command.parser().unmatchedOptionsArePositionalParams(hasHyphenatedId);
    }

    /** The commands do not declare {@code -h}: the parser would take every value that begins like this for it. */
    private static void spellOutHelp(Stack<String> arguments) {
        // The first argument is on the top. What follows "--" is never an option.
        for (int i = arguments.size() - 1; i >= 0 && !arguments.get(i).equals("--"); i--) {
            if (arguments.get(i).equals("-h")) {
                arguments.set(i, "--help");
            }
        }
    }
}
