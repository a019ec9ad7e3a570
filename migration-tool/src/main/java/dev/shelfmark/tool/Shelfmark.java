package dev.shelfmark.tool;

import com.google.common.base.Strings;
import com.google.common.collect.Lists;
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
import dev.shelfmark.tool.migrate.setup.InitCommand;
import dev.shelfmark.tool.migrate.setup.StateCommand;
import dev.shelfmark.tool.migrate.setup.UpgradeSchemaCommand;
import dev.shelfmark.tool.repair.CleanCommand;
import dev.shelfmark.tool.repair.RepairCommand;
import dev.shelfmark.tool.restore.BackupCommand;
import dev.shelfmark.tool.restore.RestoreCommand;
import dev.shelfmark.tool.support.cli.ConfigOption;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.console.Durations;
import dev.shelfmark.tool.support.console.EscapingWriter;
import dev.shelfmark.tool.support.console.Keyboard;
import dev.shelfmark.tool.support.console.StopSignal;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.failure.Secrets;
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
import java.util.LinkedHashMap;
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
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** The entry point of the {@code shelfmark} command. Without a subcommand it prints the usage. */
@Command(
        name = "shelfmark",
        synopsisSubcommandLabel = "COMMAND",
        description = "Manages the database that records where Kafka's tiered segments are.",
        footer = {
            "",
            "Example: a new cluster on an empty database",
            "  shelfmark init --config server.properties --bootstrap-server broker:9092",
            "",
            "Run 'shelfmark COMMAND --help' for a command's options."
        },
        mixinStandardHelpOptions = true)
public final class Shelfmark implements Callable<Integer>, ToolContext.Root {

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
            CleanCommand.class,
            ReportCommand.class,
            RepairCommand.class,
            BackupCommand.class,
            RestoreCommand.class);

    private static final String OVERVIEW = """

            Set up:
              init            Prepare the store and register a new cluster.
              upgrade-schema  Bring the schema up to this version.
              state           Show clusters and brokers, or change a cluster's state.

            Migrate:
              assess          Tell what Shelfmark would do for a cluster, without a database.
              migrate         Move a cluster from Kafka's metadata topic to the catalogue.
              rollback        Move it back to Kafka's metadata topic.

            Audit:
              explain         Tell why a topic is not tiered, and what retention deletes.
              topics          List topics or partitions with their sizes and costs.
              segments        List the segments and their objects, or look up an offset.
              history         Show who changed which segment, when, and why.
              dump            Print tiered records as JSON lines, without a broker.
              report          Write one HTML page about everything.

            Repair:
              check           Find what is wrong, and name what repairs it.
              repair          Repair rows, or recover a lost catalogue from the bucket.
              clean           Delete objects that nothing needs.

            Recover a lost cluster or topic:
              backup          Save topic settings, ACLs, quotas and group offsets.
              restore         Bring a cluster or a deleted topic back from the remote storage.
            """;

    private static final String KAFKA_CACHE_LOG_LEVEL =
            "org.slf4j.simpleLogger.log.org.apache.kafka.server.log.remote.metadata.storage";
    private static final String LOG_LEVEL = "org.slf4j.simpleLogger.defaultLogLevel";

    @Option(
            names = "--debug",
            scope = ScopeType.INHERIT,
            description = "Show the stack trace of an error, and the libraries' logs.")
    boolean debug;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    private final ToolContext context;

    private Shelfmark(ToolContext context) {
        this.context = context;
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
        ToolContext context = new ToolContext(
                providers,
                connection -> new KafkaBrokers(connection, new EscapingWriter(err)::println),
                Clock.systemUTC(),
                System.getenv(),
                System.getProperty("user.name", "unknown"),
                Boolean.getBoolean("shelfmark.terminal"),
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
    private static CommandLine commandLine(ToolContext context, PrintWriter out, PrintWriter err, String wanted) {
        CommandLine root = new CommandLine(new Shelfmark(context));
        List<Class<?>> named = COMMANDS.stream()
                .filter(type -> type.getAnnotation(Command.class).name().equals(wanted))
                .toList();
        (named.isEmpty() ? COMMANDS : named).forEach(root::addSubcommand);
        completeHelp(root.getCommandSpec().version("shelfmark " + ToolContext.version()));
        root.getHelpSectionMap().remove(UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING);
        root.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, help -> OVERVIEW);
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

    /** Adds the exit codes to the help of a command and of all below it, and the option that shows it. */
    private static void completeHelp(CommandSpec command) {
        Map<String, String> codes = new LinkedHashMap<>();
        for (ExitCode exitCode : ExitCode.values()) {
            codes.put(" " + exitCode.code(), exitCode.meaning());
        }
        command.usageMessage().exitCodeListHeading("%nExit codes:%n").exitCodeList(codes);
        for (CommandLine subcommand : command.subcommands().values()) {
            OptionSpec help = OptionSpec.builder("--help")
                    .usageHelp(true)
                    .description("Explain the command and exit.")
                    .build();
            completeHelp(subcommand.getCommandSpec().addOption(help).preprocessor(Shelfmark::preprocess));
        }
    }

    /** Runs before a command's arguments are parsed. The first argument is on the top of the stack. */
    private static boolean preprocess(
            Stack<String> arguments, CommandSpec command, @Nullable ArgSpec none, Map<String, Object> info) {
        PrintWriter err = command.commandLine().getErr();
        List<String> translated = ReleasedOptions.translate(
                command.qualifiedName().substring("shelfmark ".length()),
                Lists.reverse(arguments),
                warning -> err.println("warning: " + warning));
        arguments.clear();
        arguments.addAll(Lists.reverse(translated));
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
