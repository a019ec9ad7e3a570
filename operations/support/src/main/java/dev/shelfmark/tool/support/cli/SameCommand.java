package dev.shelfmark.tool.support.cli;

import dev.shelfmark.tool.support.console.Shell;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.CommandSpec;

/** Repeats the running command in advice, with all of the operator's options, so that it can be pasted. */
public final class SameCommand {
    private SameCommand() {}

    /** Returns the command line with one more option. */
    public static String with(CommandSpec command, String option) {
        return command.root().commandLine().getParseResult().originalArgs().stream()
                .map(Shell::quote)
                .collect(Collectors.joining(" ", "shelfmark ", " " + option));
    }
}
