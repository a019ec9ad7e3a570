package dev.shelfmark.tool;

import com.google.common.base.Strings;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.audit.ExplainCommand;
import dev.shelfmark.tool.audit.HistoryCommand;
import dev.shelfmark.tool.audit.SegmentsCommand;
import dev.shelfmark.tool.audit.TopicsCommand;
import dev.shelfmark.tool.audit.dump.DumpCommand;
import dev.shelfmark.tool.audit.report.ReportCommand;
import dev.shelfmark.tool.check.CheckCommand;
import dev.shelfmark.tool.migrate.MigrateCommand;
import dev.shelfmark.tool.migrate.RollbackCommand;
import dev.shelfmark.tool.migrate.assess.AssessCommand;
import dev.shelfmark.tool.migrate.assess.MetadataTopicCopy;
import dev.shelfmark.tool.migrate.setup.InitCommand;
import dev.shelfmark.tool.migrate.setup.StateCommand;
import dev.shelfmark.tool.migrate.setup.UpgradeSchemaCommand;
import dev.shelfmark.tool.monitor.MonitorCommand;
import dev.shelfmark.tool.repair.CleanCommand;
import dev.shelfmark.tool.repair.RepairCommand;
import dev.shelfmark.tool.restore.BackupCommand;
import dev.shelfmark.tool.restore.RestoreCommand;
import dev.shelfmark.tool.support.cli.ConfigOption;
import dev.shelfmark.tool.support.cli.OperatingSystemUser;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cli.TopicCopy;
import dev.shelfmark.tool.support.console.Durations;
import dev.shelfmark.tool.support.console.Keyboard;
import dev.shelfmark.tool.support.console.MessageWriter;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.console.StopSignal;
import dev.shelfmark.tool.support.console.Terminal;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.failure.Secrets;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaBrokers;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Stack;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.logging.LogManager;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** The entry point of the {@code shelfmark} command. Without a subcommand it prints the usage. */
@Command(
        name = "shelfmark",
        synopsisSubcommandLabel = "COMMAND",
        description = "Explains and checks Kafka's tiered storage, and manages the catalogue, the database in which"
                + " Shelfmark stores the metadata of tiered segments.",
        footer = {
            "",
            "Example: look at any cluster with tiered storage, without changing anything",
            "  shelfmark assess --bootstrap-server broker:9092",
            "  shelfmark explain orders --bootstrap-server broker:9092",
            "For TLS or SASL, add --command-config client.properties.",
            "",
            "Once you have a catalogue, point SHELFMARK_CONFIG at a file like this one,",
            "as the examples of the other commands assume:",
            "  store=jdbc",
            "  jdbc.url=jdbc:postgresql://db:5432/kafka",
            "  jdbc.user=shelfmark_owner",
            "  jdbc.password.file=/etc/shelfmark/owner.password",
            "  kafka.bootstrap.servers=broker:9092",
            "  bucket=s3://tiered",
            "Prefix any other Kafka client settings, such as credentials, with 'kafka.'.",
            "",
            "Run 'shelfmark COMMAND --help' for a command's options."
        },
        mixinStandardHelpOptions = true)
public final class Shelfmark implements Callable<Integer>, ToolContext.Root, TopicCopy.Opener {

    private static final List<Class<?>> COMMANDS = List.of(
            InitCommand.class,
            UpgradeSchemaCommand.class,
            AssessCommand.class,
            MigrateCommand.class,
            RollbackCommand.class,
            StateCommand.class,
            ExplainCommand.class,
            TopicsCommand.class,
            SegmentsCommand.class,
            HistoryCommand.class,
            DumpCommand.class,
            CheckCommand.class,
            MonitorCommand.class,
            CleanCommand.class,
            ReportCommand.class,
            RepairCommand.class,
            BackupCommand.class,
            RestoreCommand.class,
            CompletionCommand.class);

    private static final String KAFKA_CACHE_LOG_LEVEL =
            "org.slf4j.simpleLogger.log.org.apache.kafka.server.log.remote.metadata.storage";
    private static final String LOG_LEVEL = "org.slf4j.simpleLogger.defaultLogLevel";

    @Option(
            names = "--debug",
            scope = ScopeType.INHERIT,
            description = "Show the stack trace of an error, and the log output of libraries.")
    boolean debug;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    private final ToolContext context;

    private Shelfmark(ToolContext context) {
        this.context = context;
    }

    @Override
    public TopicCopy copyMetadataTopic(Brokers kafka, ProgressDisplay progress) {
        return MetadataTopicCopy.open(kafka, context, progress);
    }

    /** Runs one command and exits the process with its exit code. */
    public static void main(String[] args) {
        // The command reports each error once, itself. Library logs are shown only with --debug.
        if (System.getProperty(LOG_LEVEL) == null) {
            System.setProperty(LOG_LEVEL, Arrays.asList(args).contains("--debug") ? "info" : "off");
        }
        System.setErr(Secrets.inEnvironment(System.getenv()).hiding(System.err));
        // PostgreSQL's driver uses java.util.logging, which writes to the error stream by default.
        if (!Arrays.asList(args).contains("--debug")) {
            LogManager.getLogManager().reset();
        }
        // Kafka's cache logs every event that it drops. 'migrate' counts and reports these.
        System.setProperty(KAFKA_CACHE_LOG_LEVEL, "off");
        // Kafka's SCRAM client signs a number in the locale's digits, so with Arabic ones every login is refused.
        Locale.setDefault(Locale.Category.FORMAT, Locale.ROOT);
        List<StoreProvider> providers = ServiceLoader.load(StoreProvider.class).stream()
                .map(ServiceLoader.Provider::get)
                .toList();
        StopSignal stop = new StopSignal(Duration.ofSeconds(30));
        PrintWriter out = new PrintWriter(System.out, true, Charset.defaultCharset());
        PrintWriter err = new PrintWriter(System.err, true, Charset.defaultCharset());
        // The launcher knows which of the two streams are terminals.
        boolean errIsTerminal = Boolean.getBoolean("shelfmark.terminal");
        if (Boolean.getBoolean("shelfmark.terminal.output")) {
            Terminal terminal = Terminal.detect(out);
            out = terminal;
            err = errIsTerminal ? terminal.alike(err) : err;
        } else if (errIsTerminal) {
            err = Terminal.detect(err);
        }
        MessageWriter notices = new MessageWriter(err);
        ToolContext context = new ToolContext(
                providers,
                connection -> new KafkaBrokers(connection, notices),
                Clock.systemUTC(),
                System.getenv(),
                OperatingSystemUser.name(),
                errIsTerminal,
                stop,
                keyboard());
        int exit;
        try {
            exit = commandLine(context, out, err, args.length == 0 ? "" : args[0])
                    .setExecutionStrategy(parsed -> Execution.run(parsed, outputIsPipe()))
                    .execute(args);
        } catch (OutOfMemoryError e) {
            // Even reporting the failure the usual way ran out of memory. The message is a constant, so it needs no
            // allocation.
            System.err.println("shelfmark: error: " + Execution.OUT_OF_MEMORY);
            stop.markEnded();
            Runtime.getRuntime().halt(ExitCode.INTERNAL.code());
            return;
        }
        // PrintWriter flushes only in println, which CSV output does not use.
        out.flush();
        stop.markEnded();
        System.exit(exit);
    }

    /** The launcher says whether both the input and the error stream are terminals. */
    private static Optional<Keyboard> keyboard() {
        return Boolean.getBoolean("shelfmark.interactive")
                ? Optional.of(new Keyboard(new InputStreamReader(System.in, Charset.defaultCharset())))
                : Optional.empty();
    }

    private static boolean outputIsPipe() {
        try {
            int mode = (Integer) Files.getAttribute(Path.of("/dev/stdout"), "unix:mode");
            // S_ISFIFO. The message of a failed write would say it too, but in the user's language.
            return (mode & 0xF000) == 0x1000;
        } catch (IOException | UnsupportedOperationException notUnix) {
            return false;
        }
    }

    /** The command with all its subcommands, for running it in this process. */
    public static CommandLine commandLine(ToolContext context, PrintWriter out, PrintWriter err) {
        return commandLine(context, out, err, "");
    }

    /**
     * Builds the parser of the command line.
     *
     * @param wanted if it names a subcommand, the others are left out: reading all their options takes long
     */
    static CommandLine commandLine(ToolContext context, PrintWriter out, PrintWriter err, String wanted) {
        CommandLine root = new CommandLine(new Shelfmark(context));
        List<Class<?>> named = COMMANDS.stream()
                .filter(type -> type.getAnnotation(Command.class).name().equals(wanted))
                .toList();
        (named.isEmpty() ? COMMANDS : named).forEach(root::addSubcommand);
        completeSubcommands(root.getCommandSpec().version("shelfmark " + ToolContext.version()));
        HelpLayout.apply(root.getCommandSpec());
        return root.setOut(out)
                .setErr(err)
                .registerConverter(Duration.class, Durations::age)
                .registerConverter(Instant.class, text -> Durations.moment(text, context.now()))
                .registerConverter(UUID.class, Shelfmark::id)
                .setDefaultValueProvider(argument -> defaultValue(argument, context))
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
            completeSubcommands(subcommand.getCommandSpec().addOption(help).preprocessor(Shelfmark::preprocess));
        }
    }

    /** Runs before a command's arguments are parsed. The first argument is on the top of the stack. */
    private static boolean preprocess(
            Stack<String> arguments, CommandSpec command, @Nullable ArgSpec none, Map<String, Object> info) {
        HyphenatedValues.prepare(arguments, command);
        return false;
    }

    @Override
    public ToolContext context() {
        return context;
    }

    @Override
    public Integer call() {
        spec.commandLine().usage(spec.commandLine().getErr());
        return ExitCode.USAGE.code();
    }
}
