package dev.shelfmark.tool.cli.console;

import dev.shelfmark.kafka.NearestName;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** Reports a failure as one line on the error stream, and returns its exit code. */
public final class FailureHandler implements IParameterExceptionHandler, IExecutionExceptionHandler {

    /** What a shell reports for a process that SIGPIPE has ended. */
    private static final int BROKEN_PIPE = 141;

    private final boolean piped;

    /** @param piped whether the standard output is a pipe, whose reader may end early, as {@code head} does */
    public FailureHandler(boolean piped) {
        this.piped = piped;
    }

    @Override
    public int handleParseException(ParameterException failure, String[] args) {
        CommandLine commandLine = failure.getCommandLine();
        String message = failure instanceof UnmatchedArgumentException unmatched
                ? unmatched(commandLine, unmatched.getUnmatched())
                : failure.getMessage();
        // Picocli would print the whole help here.
        return tell(
                commandLine,
                failure,
                ExitCode.USAGE,
                message + " (see '" + commandLine.getCommandSpec().qualifiedName() + " --help')");
    }

    /** Names only the first unmatched argument: those after it may be its value, or a secret. */
    private static String unmatched(CommandLine commandLine, List<String> arguments) {
        String first = arguments.get(0);
        CommandSpec spec = commandLine.getCommandSpec();
        boolean option = first.startsWith("-");
        if (!option && spec.subcommands().isEmpty()) {
            return "unexpected argument '" + first + "': '" + spec.qualifiedName() + "' takes options only";
        }
        String name = option ? first.replaceFirst("=.*", "") : first;
        return (option ? "unknown option '" : "unknown command '") + name + "'"
                + NearestName.of(
                                name,
                                option ? optionNames(spec) : spec.subcommands().keySet())
                        .map(nearest -> "; did you mean '" + nearest + "'?")
                        .orElse("");
    }

    private static List<String> optionNames(CommandSpec spec) {
        return spec.optionsMap().keySet().stream()
                .filter(name -> name.startsWith("--"))
                .toList();
    }

    @Override
    public int handleExecutionException(Exception failure, CommandLine commandLine, ParseResult result) {
        if (piped && failure instanceof ToolFailure known && known.isOutputLost()) {
            return BROKEN_PIPE;
        }
        ExitCode exitCode = ExitCode.of(failure);
        if (exitCode == ExitCode.INTERNAL && !(failure instanceof ToolFailure)) {
            String what = "internal error: " + failure;
            return tell(commandLine, failure, exitCode, what + "; --debug shows where");
        }
        return tell(commandLine, failure, exitCode, String.valueOf(failure.getMessage()));
    }

    private static int tell(CommandLine commandLine, Exception failure, ExitCode exitCode, String message) {
        PrintWriter err = new EscapingWriter(commandLine.getErr());
        err.println("shelfmark: error: " + message.strip().replaceAll("\\s*\\R\\s*", " "));
        boolean debug = Boolean.TRUE.equals(
                commandLine.getCommandSpec().root().findOption("--debug").getValue());
        if (debug) {
            failure.printStackTrace(err);
        }
        err.flush();
        return exitCode.code();
    }
}
