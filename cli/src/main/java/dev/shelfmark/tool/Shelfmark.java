package dev.shelfmark.tool;

import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.tool.assess.AssessCommand;
import dev.shelfmark.tool.assess.MetadataTopicCopy;
import dev.shelfmark.tool.backup.BackupSettingsCommand;
import dev.shelfmark.tool.check.CheckCommand;
import dev.shelfmark.tool.checkbroker.CheckBrokerCommand;
import dev.shelfmark.tool.clean.CleanCommand;
import dev.shelfmark.tool.dump.DumpCommand;
import dev.shelfmark.tool.explain.ExplainCommand;
import dev.shelfmark.tool.inspect.HistoryCommand;
import dev.shelfmark.tool.inspect.SegmentsCommand;
import dev.shelfmark.tool.inspect.TopicsCommand;
import dev.shelfmark.tool.migrate.MigrateCommand;
import dev.shelfmark.tool.monitor.MonitorCommand;
import dev.shelfmark.tool.repair.RepairCommand;
import dev.shelfmark.tool.replicas.ReplicasCommand;
import dev.shelfmark.tool.report.ReportCommand;
import dev.shelfmark.tool.restore.RestoreCommand;
import dev.shelfmark.tool.rollback.RollbackCommand;
import dev.shelfmark.tool.setup.InitCommand;
import dev.shelfmark.tool.setup.StateCommand;
import dev.shelfmark.tool.setup.UpgradeSchemaCommand;
import dev.shelfmark.tool.support.cli.Execution;
import dev.shelfmark.tool.support.cli.OperatingSystemUser;
import dev.shelfmark.tool.support.cli.RootCommand;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cli.TopicCopy;
import dev.shelfmark.tool.support.console.Keyboard;
import dev.shelfmark.tool.support.console.MessageWriter;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.console.StopSignal;
import dev.shelfmark.tool.support.console.Terminal;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.failure.Secrets;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaBrokers;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.logging.LogManager;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The entry point of the {@code shelfmark} command. It puts the commands of all modules together. */
@Command(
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
public final class Shelfmark extends RootCommand {

    static final List<Class<?>> COMMANDS = List.of(
            InitCommand.class,
            CheckBrokerCommand.class,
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
            ReplicasCommand.class,
            BackupSettingsCommand.class,
            RestoreCommand.class,
            CompletionCommand.class);

    private static final String KAFKA_CACHE_LOG_LEVEL =
            "org.slf4j.simpleLogger.log.org.apache.kafka.server.log.remote.metadata.storage";
    private static final String LOG_LEVEL = "org.slf4j.simpleLogger.defaultLogLevel";

    private Shelfmark(ToolContext context) {
        super(context);
    }

    @Override
    public TopicCopy copyMetadataTopic(Brokers kafka, ProgressDisplay progress) {
        return MetadataTopicCopy.open(kafka, context(), progress);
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
        // System.out has so small a buffer that a long listing would spend much of its time on system calls.
        OutputStream results = new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), 1 << 18);
        // Results are for programs too, so they must not depend on the locale.
        PrintWriter out = new PrintWriter(results, true, StandardCharsets.UTF_8);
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

    static CommandLine commandLine(ToolContext context, PrintWriter out, PrintWriter err, String wanted) {
        CommandLine root = new Shelfmark(context).parser(COMMANDS, wanted, out, err);
        HelpLayout.apply(root.getCommandSpec());
        return root;
    }
}
