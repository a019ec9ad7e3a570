package dev.shelfmark.quickstart;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TierOffsets;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.DynamoDbCatalogue;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.servers.MissingPrerequisite;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bin/quickstart}. Exit codes: 0 if every record was read back, 1 on a failure, 2 if it could not start. */
@Command(
        name = "bin/quickstart",
        mixinStandardHelpOptions = true,
        usageHelpWidth = 120,
        description = {
            "Starts a database and a Kafka broker whose tiered-storage catalogue is in it, writes records, waits until they are"
                    + " in the remote tier only, kills the broker, starts it again, and reads every record back."
        },
        footer = {"", "Stops and removes everything at the end, unless you pass --keep."})
public final class Quickstart implements Callable<Integer> {

    static final int FAILED = 1;
    static final int CANNOT_BEGIN = 2;
    static final int INTERRUPTED = 130;
    private static final long NEEDED_MIB = 600;
    private static final String TOPIC = "quickstart";
    private static final String ROW = "    %-22s  %13s  %-21s  %6s  %s";
    private static final int ROWS_SHOWN = 5;

    /** The values of {@code --store}. */
    enum Store {
        jdbc,
        dynamodb;

        String product() {
            return this == jdbc ? "PostgreSQL" : "DynamoDB";
        }
    }

    @Option(names = "--keep", description = "Leave everything running, and print how to reach it.")
    private boolean keep;

    @Option(names = "--stop", description = "Only stop and remove what an earlier run with --keep left.")
    private boolean stop;

    @Option(
            names = "--store",
            defaultValue = "jdbc",
            description = "Where the catalogue is kept: jdbc (PostgreSQL) or dynamodb (an emulator: the one whose"
                    + " endpoint COMPAT_DYNAMODB_ENDPOINT names, else one from npm). Default: ${DEFAULT-VALUE}.")
    private Store store = Store.jdbc;

    @Option(
            names = "--port",
            defaultValue = "0",
            description = "The broker's port on the loopback interface. Default: any free one.")
    private int port;

    @Option(names = "--records", defaultValue = "5000", description = "How many records. Default: ${DEFAULT-VALUE}.")
    private int records;

    private final Narrator narrator = new Narrator();
    private final String clusterId = Uuid.randomUuid().toString();

    private @Nullable CatalogueServer catalogue;
    private @Nullable TestCluster cluster;

    private Quickstart() {}

    /** Runs the command and ends the JVM with its exit code. */
    public static void main(String[] args) {
        CommandLine line = new CommandLine(new Quickstart());
        line.setExecutionExceptionHandler((failure, command, parsed) -> {
            command.getErr().println();
            command.getErr().println("quickstart: error: " + failure.getMessage());
            if (failure instanceof MissingPrerequisite) {
                return CANNOT_BEGIN;
            }
            if (!(failure instanceof IllegalStateException)) {
                failure.printStackTrace(command.getErr());
            }
            return FAILED;
        });
        System.exit(line.execute(args));
    }

    @Override
    public Integer call() throws IOException {
        try (Workspace workspace = Workspace.claim()) {
            if (stop) {
                narrator.say(workspace.removeKept() ? "Stopped and removed." : "Nothing was left running.");
                return 0;
            }
            checkMachine(workspace.directory());
            workspace.begin();
            Closeable servers = () -> stopServers(workspace);
            try (servers) {
                demonstrate(workspace);
            } catch (RuntimeException | AssertionError e) {
                if (workspace.exiting()) {
                    return INTERRUPTED;
                }
                throw e;
            }
            return 0;
        }
    }

    private void checkMachine(Path directory) throws IOException {
        long free = Files.getFileStore(directory.getParent()).getUsableSpace() / (1024 * 1024);
        if (free < NEEDED_MIB) {
            throw new MissingPrerequisite("only " + free + " MiB are free for " + directory + ", but " + NEEDED_MIB
                    + " MiB are needed; free some space, or set TMPDIR to a directory on another disk");
        }
        try {
            new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
        } catch (IOException | IllegalArgumentException e) {
            throw new MissingPrerequisite("cannot use port " + port + " (" + e.getMessage()
                    + "); choose another, or omit --port to use a free one");
        }
    }

    /** Starts a database and a broker, tiers records, kills the broker, and reads them back. */
    private void demonstrate(Workspace workspace) throws IOException {
        long begun = System.nanoTime();
        narrator.say("A Kafka broker with tiered storage whose catalogue of remote segments is kept in "
                + store.product() + ".");
        narrator.say("");
        CatalogueServer database = startDatabase(workspace);
        register(workspace, database);
        TestCluster kafka = startBroker(workspace, database);
        try {
            writeMarker(workspace, database, kafka);
            narrator.step("Create a tiered topic that keeps only its active segment locally");
            TieredTopic topic = kafka.create(TopicSpec.named(TOPIC, 1));
            narrator.done("topic '" + TOPIC + "', id " + topic.id());
            try (Ledger ledger = new Ledger(topic, 0)) {
                writeAndTier(topic, ledger);
                Duration untilFirst = restartAndRead(topic, ledger);
                showCatalogue(database, topic);
                verdict(ledger.size(), untilFirst, begun);
            }
        } catch (RuntimeException | AssertionError e) {
            if (!workspace.exiting()) {
                kafka.printLogs(System.err);
            }
            throw e;
        }
        if (keep) {
            leaveUp(workspace, database, kafka);
        }
    }

    private CatalogueServer startDatabase(Workspace workspace) throws IOException {
        narrator.step("Start " + store.product());
        CatalogueServer database = switch (store) {
            case jdbc -> JdbcCatalogue.startEmpty(workspace.directory().resolve("postgres"));
            case dynamodb -> DynamoDbCatalogue.startEmpty(workspace.directory().resolve("dynamodb"), "shelfmark", keep);
        };
        catalogue = database;
        narrator.done(database.address());
        return database;
    }

    private void register(Workspace workspace, CatalogueServer database) {
        ShelfmarkCommand command = ShelfmarkCommand.in(workspace.directory(), database.ownerSettings(), "");
        narrator.step("Prepare the database and register the new cluster: bin/shelfmark init");
        ShelfmarkCommand.Result init = command.ask("init", "--cluster", clusterId, "--no-broker-check");
        narrator.done(shortened(init.exits(0).output()));
    }

    private void writeMarker(Workspace workspace, CatalogueServer database, TestCluster kafka) {
        narrator.step("Protect tiered data from a broker that starts without the plugin: bin/shelfmark init");
        ShelfmarkCommand.in(workspace.directory(), database.ownerSettings(), kafka.bootstrapServers())
                .run("init")
                .exits(0);
        narrator.done("wrote the cutover marker");
    }

    /** Leaves out the brokers' block, whose paths are not those used here, and the text of IAM policies. */
    private static String shortened(String said) {
        return said.lines()
                .filter(line -> !line.isEmpty() && Character.isLetter(line.charAt(0)))
                .filter(line -> !line.startsWith("remote.log.") && !line.startsWith("rlmm.config."))
                .map(line -> line.startsWith("IAM policy") ? line + " (left out here)" : line)
                .collect(Collectors.joining("\n"));
    }

    private TestCluster startBroker(Workspace workspace, CatalogueServer database) {
        narrator.step("Start a Kafka " + KafkaDistribution.locate().version() + " broker with the plugin");
        TestCluster.Builder builder = TestCluster.builder()
                .directory(workspace.directory().resolve("kafka"))
                .clusterId(clusterId)
                .port(port)
                // After the kill, the broker has to wait until its old session has ended.
                .nodeConfig("broker.session.timeout.ms", "4000")
                .catalogue(database.brokerProperties());
        TestCluster kafka = (keep ? builder.outlivingParent() : builder).start();
        cluster = kafka;
        narrator.done(kafka.bootstrapServers() + ", cluster " + clusterId + "\n"
                + "remote.log.metadata.manager.class.path=" + database.pluginDirectory() + "/*");
        return kafka;
    }

    private void writeAndTier(TieredTopic topic, Ledger ledger) {
        narrator.step("Write " + records + " records");
        ledger.write(records);
        narrator.done("offsets 0 to " + (records - 1) + ", all acknowledged");

        narrator.step("Wait until they are in the remote tier and gone from the broker's disk");
        TierOffsets tiered = topic.awaitTiered(0);
        narrator.done(topic.remoteSegments(0).size() + " segments are in the remote tier: offsets " + tiered.start()
                + " to " + tiered.latestTiered() + "\nthe local log starts at offset " + tiered.localStart());
    }

    /** Returns the time from the restart to the first record. */
    private Duration restartAndRead(TieredTopic topic, Ledger ledger) {
        narrator.step("Kill the broker (SIGKILL) and start it again");
        Broker broker = topic.cluster().broker(1);
        long pid = broker.pid();
        broker.kill();
        long restarted = System.nanoTime();
        broker.start();
        topic.cluster().awaitUp(broker);
        narrator.done("process " + pid + " is gone, process " + broker.pid() + " is serving");

        narrator.step("Read everything from offset 0 and compare each record");
        Duration started = Duration.ofNanos(System.nanoTime() - restarted);
        Ledger.Reading reading = ledger.verify();
        narrator.done(reading.records() + " of " + ledger.size()
                + " records came back, each with its key, value and offset\nlog start offset "
                + topic.offsets(0).start() + ", as before");
        return started.plus(reading.untilFirst());
    }

    private void showCatalogue(CatalogueServer database, TieredTopic topic) {
        List<SegmentRecord> rows = new ArrayList<>(database.records(clusterId, topic.id(), 0));
        rows.sort(Comparator.comparingLong(SegmentRecord::startOffset));
        narrator.say("");
        narrator.say("The first of the " + rows.size() + " segments of " + TOPIC + "-0 in the catalogue:");
        narrator.say(ROW.formatted("segment", "offsets", "state", "bytes", "epochs"));
        for (SegmentRecord record : rows.subList(0, Math.min(ROWS_SHOWN, rows.size()))) {
            narrator.say(ROW.formatted(
                    TextualId.of(record.segmentId()),
                    record.startOffset() + "-" + record.endOffset(),
                    record.state(),
                    record.sizeInBytes(),
                    record.leaderEpochs()));
        }
    }

    private void verdict(int written, Duration untilFirst, long begun) {
        narrator.say("");
        narrator.say("Time from the restart to the first remote record: " + Narrator.seconds(untilFirst));
        narrator.say("PASSED: all " + written
                + " records came back from the remote tier and the local log; " + store.product()
                + " knew where they were. ("
                + Narrator.seconds(Duration.ofNanos(System.nanoTime() - begun)) + ")");
    }

    private void leaveUp(Workspace workspace, CatalogueServer database, TestCluster kafka) throws IOException {
        workspace.keep();
        kafka.abandon();
        cluster = null;
        catalogue = null;
        narrator.say("");
        narrator.say("Left running (--keep):");
        narrator.say("    Kafka        " + kafka.bootstrapServers() + "  (log: "
                + kafka.broker(1).log() + ")");
        narrator.say("    read it      java -cp '" + KafkaDistribution.locate().directory() + "/libs/*' \\");
        narrator.say("                   org.apache.kafka.tools.consumer.ConsoleConsumer --bootstrap-server "
                + kafka.bootstrapServers() + " --topic " + TOPIC + " --from-beginning");
        String login = store == Store.jdbc
                ? "users owner, broker and auditor; password in " + workspace.directory() + "/postgres/password"
                : "region eu-central-1, any credentials";
        narrator.say(String.format("    %-12s %s  (%s)", store.product(), database.address(), login));
        Path config = workspace.directory().resolve(ShelfmarkCommand.CONFIG);
        Files.write(
                config,
                List.of(
                        "kafka.bootstrap.servers=" + kafka.bootstrapServers(),
                        "bucket=" + kafka.remoteTier(),
                        "bucket.aiven.custom.metadata=REMOTE_SIZE,OBJECT_KEY"),
                StandardOpenOption.APPEND);
        narrator.say("    inspect it   export SHELFMARK_CONFIG=" + config);
        narrator.say("                 bin/shelfmark explain " + TOPIC);
        narrator.say("                 docs/guides/tutorial.md goes on from here");
        narrator.say("    stop it      bin/quickstart --stop");
    }

    private void stopServers(Workspace workspace) {
        if (workspace.exiting()) {
            return;
        }
        if (cluster != null) {
            cluster.close();
        }
        if (catalogue != null) {
            catalogue.close();
        }
    }
}
