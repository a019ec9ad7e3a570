package dev.shelfmark.tool;

import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.tool.cli.ToolCommand;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.console.Durations;
import dev.shelfmark.tool.cli.console.EscapingWriter;
import dev.shelfmark.tool.cli.console.FailureHandler;
import dev.shelfmark.tool.cli.console.StopSignal;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.inspect.ExplainCommand;
import dev.shelfmark.tool.inspect.HistoryCommand;
import dev.shelfmark.tool.inspect.SegmentsCommand;
import dev.shelfmark.tool.inspect.TopicsCommand;
import dev.shelfmark.tool.kafka.KafkaBrokers;
import dev.shelfmark.tool.migrate.MigrateCommand;
import dev.shelfmark.tool.migrate.RollbackCommand;
import dev.shelfmark.tool.repair.CheckCommand;
import dev.shelfmark.tool.repair.CleanCommand;
import dev.shelfmark.tool.repair.RepairCommand;
import dev.shelfmark.tool.report.ReportCommand;
import dev.shelfmark.tool.restore.BackupCommand;
import dev.shelfmark.tool.restore.RestoreClusterCommand;
import dev.shelfmark.tool.restore.RestoreCommand;
import dev.shelfmark.tool.restore.RestoreFinishCommand;
import dev.shelfmark.tool.setup.DeleteClusterCommand;
import dev.shelfmark.tool.setup.ForgetBrokerCommand;
import dev.shelfmark.tool.setup.InitCommand;
import dev.shelfmark.tool.setup.StateCommand;
import dev.shelfmark.tool.setup.StateSetCommand;
import dev.shelfmark.tool.setup.UpgradeSchemaCommand;
import java.io.IOException;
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
import java.util.Map;
import java.util.ServiceLoader;
import java.util.function.Supplier;
import java.util.logging.LogManager;
import picocli.CommandLine;
import picocli.CommandLine.ExecutionException;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.RunLast;

/** The entry point of the {@code shelfmark} command. */
public final class Shelfmark {

    private static final String KAFKA_CACHE_LOG_LEVEL =
            "org.slf4j.simpleLogger.log.org.apache.kafka.server.log.remote.metadata.storage";
    private static final String OUT_OF_MEMORY =
            "the command ran out of memory: give Java more, for example with SHELFMARK_JAVA_OPTS=-Xmx1g";
    private static final String LOG_LEVEL = "org.slf4j.simpleLogger.defaultLogLevel";

    private Shelfmark() {}

    /** Runs one command and exits the process with its exit code. */
    public static void main(String[] args) {
        // The command reports each error once, itself. Library logs are shown only with --debug.
        if (System.getProperty(LOG_LEVEL) == null) {
            System.setProperty(LOG_LEVEL, Arrays.asList(args).contains("--debug") ? "info" : "off");
        }
        // PostgreSQL's driver uses java.util.logging, which writes to the error stream by default.
        if (!Arrays.asList(args).contains("--debug")) {
            LogManager.getLogManager().reset();
        }
        // Kafka's cache logs every event that it drops. 'migrate' counts and reports these.
        System.setProperty(KAFKA_CACHE_LOG_LEVEL, "off");
        List<StoreProvider> providers = ServiceLoader.load(StoreProvider.class).stream()
                .map(ServiceLoader.Provider::get)
                .toList();
        StopSignal stop = new StopSignal();
        PrintWriter out = new PrintWriter(System.out, true, Charset.defaultCharset());
        PrintWriter err = new PrintWriter(System.err, true, Charset.defaultCharset());
        ToolContext context = new ToolContext(
                providers,
                connection -> new KafkaBrokers(connection, new EscapingWriter(err)::println),
                Clock.systemUTC(),
                System.getenv(),
                System.getProperty("user.name", "unknown"),
                Boolean.getBoolean("shelfmark.terminal"),
                stop);
        int exit;
        try {
            exit = commandLine(context, out, err, args.length == 0 ? "" : args[0])
                    .setExecutionExceptionHandler(new FailureHandler(outputIsPipe()))
                    .execute(args);
        } catch (OutOfMemoryError e) {
            // Even reporting the failure the usual way ran out of memory. The message is a constant, so it needs no
            // allocation.
            System.err.println("shelfmark: error: " + OUT_OF_MEMORY);
            stop.ended();
            Runtime.getRuntime().halt(ExitCode.INTERNAL.code());
            return;
        }
        // PrintWriter flushes only in println, which CSV output does not use.
        out.flush();
        stop.ended();
        System.exit(exit);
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

    /** @param wanted if it names a subcommand, the others are left out: reading all their options takes long */
    private static CommandLine commandLine(ToolContext context, PrintWriter out, PrintWriter err, String wanted) {
        CommandLine root = withExitCodes(new CommandLine(new RootCommand()));
        Map<String, Supplier<CommandLine>> subcommands = subcommands(context);
        if (subcommands.containsKey(wanted)) {
            subcommands.keySet().retainAll(List.of(wanted));
        }
        subcommands.values().forEach(subcommand -> root.addSubcommand(subcommand.get()));
        root.registerConverter(Duration.class, new Durations.AgeConverter())
                .registerConverter(Instant.class, new Durations.MomentConverter(context.clock()));
        RootCommand.groupCommands(root);
        return root.setOut(out)
                .setErr(err)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setUsageHelpAutoWidth(true)
                .setExecutionStrategy(parsed -> execute(parsed, out))
                .setParameterExceptionHandler(new FailureHandler(false))
                .setExecutionExceptionHandler(new FailureHandler(false));
    }

    private static Map<String, Supplier<CommandLine>> subcommands(ToolContext context) {
        Map<String, Supplier<CommandLine>> all = new LinkedHashMap<>();
        all.put("init", () -> command(new InitCommand(context)));
        all.put("upgrade-schema", () -> command(new UpgradeSchemaCommand(context)));
        all.put("migrate", () -> command(new MigrateCommand(context)));
        all.put("rollback", () -> command(new RollbackCommand(context)));
        all.put(
                "state",
                () -> command(new StateCommand(context))
                        .addSubcommand(command(new StateSetCommand(context)))
                        .addSubcommand(command(new ForgetBrokerCommand(context)))
                        .addSubcommand(command(new DeleteClusterCommand(context))));
        all.put("explain", () -> command(new ExplainCommand(context)));
        all.put("topics", () -> command(new TopicsCommand(context)));
        all.put("segments", () -> command(new SegmentsCommand(context)));
        all.put("history", () -> command(new HistoryCommand(context)));
        all.put("check", () -> command(new CheckCommand(context)));
        all.put("clean", () -> command(new CleanCommand(context)));
        all.put("report", () -> command(new ReportCommand(context)));
        all.put("repair", () -> command(new RepairCommand(context)));
        all.put("backup", () -> command(new BackupCommand(context)));
        all.put(
                "restore",
                () -> command(new RestoreCommand())
                        .addSubcommand(command(new RestoreClusterCommand(context)))
                        .addSubcommand(command(new RestoreFinishCommand(context))));
        return all;
    }

    private static int execute(ParseResult parsed, PrintWriter out) {
        refuseMisplacedOptions(parsed);
        int exit;
        try {
            exit = new RunLast().execute(parsed);
        } catch (OutOfMemoryError e) {
            throw failed(parsed, ToolFailure.internal(OUT_OF_MEMORY, e));
        } catch (StackOverflowError | LinkageError e) {
            String message = "internal error: " + e + "; --debug shows where";
            throw failed(parsed, ToolFailure.internal(message, e));
        } finally {
            for (CommandLine each : parsed.asCommandLineList()) {
                if (each.getCommandSpec().userObject() instanceof ToolCommand command) {
                    command.closeTarget();
                }
            }
        }
        // PrintWriter swallows write errors, such as a full disk.
        if (out.checkError()) {
            throw failed(parsed, ToolFailure.outputLost());
        }
        return exit;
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
                throw failed(
                        parsed,
                        ToolFailure.usage("options come after the command: write '" + command + " ... "
                                + option.longestName() + " ...'"));
            }
        }
    }

    /** Wraps a failure so that picocli passes it to {@link FailureHandler}. */
    private static ExecutionException failed(ParseResult parsed, ToolFailure failure) {
        return new ExecutionException(
                parsed.commandSpec().commandLine(), String.valueOf(failure.getMessage()), failure);
    }

    private static CommandLine command(Object command) {
        CommandLine commandLine = withExitCodes(new CommandLine(command));
        commandLine
                .getCommandSpec()
                .addOption(OptionSpec.builder("-h", "--help")
                        .usageHelp(true)
                        .description("Explain the command and exit.")
                        .build());
        return commandLine;
    }

    private static CommandLine withExitCodes(CommandLine commandLine) {
        commandLine
                .getCommandSpec()
                .usageMessage()
                .exitCodeListHeading("%nExit codes:%n")
                .exitCodeList(RootCommand.exitCodes());
        return commandLine;
    }
}
