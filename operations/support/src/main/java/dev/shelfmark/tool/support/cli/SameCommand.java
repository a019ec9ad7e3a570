package dev.shelfmark.tool.support.cli;

import dev.shelfmark.tool.support.console.Shell;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.CommandSpec;

/** Repeats the running command in advice, with all of the operator's options, so that it can be pasted. */
public final class SameCommand {
    private SameCommand() {}

    /** Returns the command line with one more option. */
    public static String with(CommandSpec command, String option) {
        return line(arguments(command)) + " " + option;
    }

    /** Returns the command line with another value for an option that it has. */
    public static String replacing(CommandSpec command, String option, String value) {
        List<String> arguments = new ArrayList<>(arguments(command));
        if (arguments.contains(option)) {
            arguments.set(arguments.indexOf(option) + 1, value);
        }
        arguments.replaceAll(argument -> argument.startsWith(option + "=") ? option + "=" + value : argument);
        return line(arguments);
    }

    private static List<String> arguments(CommandSpec command) {
        return command.root().commandLine().getParseResult().originalArgs();
    }

    private static String line(List<String> arguments) {
        return arguments.stream().map(Shell::quote).collect(Collectors.joining(" ", "shelfmark ", ""));
    }
}
