package dev.shelfmark.tool.support.cli;

import com.google.common.base.Strings;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.support.console.Durations;
import dev.shelfmark.tool.support.failure.ExitCode;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Stack;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** The top-level command, which parses the command line and gives each subcommand its context. Alone, it prints the usage. */
@Command(name = "shelfmark")
public abstract class RootCommand implements Callable<Integer>, TopicCopy.Opener {

    @Option(
            names = "--debug",
            scope = ScopeType.INHERIT,
            description = "Show the stack trace of an error, and the log output of libraries.")
    boolean debug;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    private final ToolContext context;

    protected RootCommand(ToolContext context) {
        this.context = context;
    }

    /**
     * Builds the parser of the command line.
     *
     * @param wanted if it names a subcommand, the others are left out: reading all their options takes long
     */
    public CommandLine parser(List<Class<?>> commands, String wanted, PrintWriter out, PrintWriter err) {
        CommandLine root = new CommandLine(this);
        List<Class<?>> named = commands.stream()
                .filter(type -> type.getAnnotation(Command.class).name().equals(wanted))
                .toList();
        (named.isEmpty() ? commands : named).forEach(root::addSubcommand);
        completeSubcommands(root.getCommandSpec().version("shelfmark " + ToolContext.version()));
        return root.setOut(out)
                .setErr(err)
                .registerConverter(Duration.class, Durations::age)
                .registerConverter(Instant.class, text -> Durations.moment(text, context.now()))
                .registerConverter(UUID.class, RootCommand::id)
                .setDefaultValueProvider(argument -> defaultValue(argument, context))
                // Otherwise, "--note @one" would store the contents of the file "one".
                .setExpandAtFiles(false)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setUsageHelpAutoWidth(true)
                .setExecutionStrategy(parsed -> Execution.run(parsed, false))
                .setParameterExceptionHandler((failure, args) -> Execution.reportUsageError(failure));
    }

    /** Shells often pass an unset variable as an empty one. */
    private static @Nullable String defaultValue(ArgSpec argument, ToolContext context) {
        return argument instanceof OptionSpec option && option.longestName().equals(ConfigOption.NAME)
                ? Strings.emptyToNull(context.environment().get(ConfigOption.VARIABLE))
                : null;
    }

    private static UUID id(String text) {
        try {
            return TextualId.parse(text);
        } catch (IllegalArgumentException e) {
            throw new CommandLine.TypeConversionException(e.getMessage());
        }
    }

    /** Gives every command below this one the option for its help, and the preprocessor. */
    private static void completeSubcommands(CommandSpec command) {
        for (CommandLine subcommand : command.subcommands().values()) {
            OptionSpec help = OptionSpec.builder("--help")
                    .usageHelp(true)
                    .description("Show this help and exit.")
                    .build();
            completeSubcommands(subcommand.getCommandSpec().addOption(help).preprocessor(RootCommand::preprocess));
        }
    }

    /** Runs before a command's arguments are parsed. The first argument is on the top of the stack. */
    private static boolean preprocess(
            Stack<String> arguments, CommandSpec command, @Nullable ArgSpec none, Map<String, Object> info) {
        if (arguments.stream().anyMatch(argument -> argument.indexOf(StoreOptions.UNDECODABLE) >= 0)) {
            throw new CommandLine.ParameterException(
                    command.commandLine(),
                    "an argument has bytes that are not text in this locale; set LC_ALL to the locale in which you typed it");
        }
        HyphenatedValues.prepare(arguments, command);
        return false;
    }

    public ToolContext context() {
        return context;
    }

    @Override
    public Integer call() {
        spec.commandLine().usage(spec.commandLine().getErr());
        return ExitCode.USAGE.code();
    }
}
