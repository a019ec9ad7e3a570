package dev.shelfmark.tool.support.cli;

import com.google.common.base.Throwables;
import dev.shelfmark.tool.support.console.MessageWriter;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.failure.NativeCodecs;
import dev.shelfmark.tool.support.failure.Secrets;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** Runs a parsed command line. Reports any failure as one line on the error stream, and returns its exit code. */
public final class Execution {

    public static final String OUT_OF_MEMORY =
            "the command ran out of memory. Give Java a larger heap, for example with SHELFMARK_JAVA_OPTS=-Xmx1g";

    /** What a shell reports for a process that SIGPIPE has ended. */
    private static final int BROKEN_PIPE = 141;

    private Execution() {}

    /**
     * Runs the parsed command and returns its exit code.
     *
     * @param piped whether the standard output is a pipe, whose reader may end early, as {@code head} does
     */
    public static int run(ParseResult parsed, boolean piped) {
        CommandLine root = parsed.commandSpec().commandLine();
        try {
            refuseMisplacedOptions(parsed);
            int exit = new CommandLine.RunLast().execute(parsed);
            // PrintWriter swallows write errors, such as a full disk.
            if (root.getOut().checkError()) {
                throw CommandException.outputLost();
            }
            return exit;
        } catch (OutOfMemoryError e) {
            return report(root, e, ExitCode.INTERNAL, OUT_OF_MEMORY);
        } catch (CommandLine.ExecutionException | CommandException | StackOverflowError | LinkageError e) {
            Throwable failure = reason(e);
            if (piped && failure instanceof CommandException known && known.isOutputLost()) {
                return BROKEN_PIPE;
            }
            ExitCode exit = ExitCode.of(failure);
            return exit == ExitCode.INTERNAL && !(failure instanceof CommandException)
                    ? report(root, failure, exit, "internal error: " + failure + ". Add --debug to see the stack trace")
                    : report(root, failure, exit, String.valueOf(failure.getMessage()));
        }
    }

    private static Throwable reason(Throwable thrown) {
        Throwable failure = thrown instanceof CommandLine.ExecutionException && thrown.getCause() != null
                ? thrown.getCause()
                : thrown;
        Optional<CommandException> codec = NativeCodecs.notLoaded(failure);
        return codec.isPresent() ? codec.get() : failure;
    }

    /** In {@code state --config FILE set}, the option belongs to {@code state}, and {@code set} would run without it. */
    private static void refuseMisplacedOptions(ParseResult parsed) {
        ParseResult parent = parsed.subcommand();
        if (parent == null || !parent.hasSubcommand()) {
            return;
        }
        for (OptionSpec option : parent.matchedOptions()) {
            if (!option.inherited() && !option.usageHelp()) {
                String command = parent.subcommand().commandSpec().qualifiedName();
                throw CommandException.usage(
                        "options come after the command: write '" + command + " ... " + option.longestName() + " ...'");
            }
        }
    }

    /** Reports a command line that cannot be parsed. Picocli would print the whole help. */
    static int reportUsageError(ParameterException failure) {
        CommandSpec spec = failure.getCommandLine().getCommandSpec();
        // Only the first unmatched argument is named: those after it may be its value, or a secret.
        String message = failure instanceof UnmatchedArgumentException arguments
                ? unmatched(spec, arguments.getUnmatched().get(0))
                : failure.getMessage();
        String help = " (see '" + spec.qualifiedName() + " --help')";
        return report(spec.root().commandLine(), failure, ExitCode.USAGE, message + help);
    }

    private static String unmatched(CommandSpec spec, String argument) {
        if (argument.startsWith("-")) {
            String name = argument.replaceFirst("=.*", "");
            List<String> options =
                    spec.options().stream().map(OptionSpec::longestName).toList();
            return "unknown option '" + name + "'" + CommandException.didYouMean(name, options, "");
        }
        Set<String> commands = spec.subcommands().keySet();
        return commands.isEmpty()
                ? "unexpected argument '" + argument + "': '" + spec.qualifiedName() + "' takes options only"
                : "unknown command '" + argument + "'" + CommandException.didYouMean(argument, commands, "");
    }

    private static int report(CommandLine root, Throwable failure, ExitCode exitCode, String message) {
        MessageWriter err = new MessageWriter(root.getErr());
        RootCommand command = root.getCommand();
        Secrets secrets = Secrets.inEnvironment(command.context().environment());
        err.println("shelfmark: error: " + secrets.hide(message).strip().replaceAll("\\s*\\R\\s*", " "));
        if (failure instanceof CommandException known) {
            err.steps(known.steps().stream().map(secrets::hide).toList());
        }
        if (command.debug) {
            err.print(secrets.hide(Throwables.getStackTraceAsString(failure)));
        }
        err.flush();
        return exitCode.code();
    }
}
