package dev.shelfmark.compat.broker.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Scram;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Loses a test cluster's disks, and runs the commands of "The whole cluster is lost" in docs/guides/restore.md on it. */
public final class LostCluster {
    /** The backup, and then the page's commands in their order. */
    enum Step {
        BACKUP,
        SCHEMA,
        REPAIR,
        PLAN,
        WRITE,
        COPY,
        FINISH,
        SHOW_EXPIRY,
        RETENTION,
        SHOW_DELETION,
        DELETE
    }

    private static final String CUSTOM_METADATA = "REMOTE_SIZE,OBJECT_KEY";
    private static final Duration LATER = Duration.ofMinutes(10);

    private final TestCluster cluster;
    private final List<String> commands;
    private final Map<String, String> placeholders = new HashMap<>();
    private final ShelfmarkCommand packaged;
    private final Path restored;
    private boolean backedUp;

    LostCluster(TestCluster cluster, CatalogueServer catalogue) throws IOException {
        this.cluster = cluster;
        commands = new ArrayList<>(List.of("shelfmark backup-settings --file settings.json"));
        commands.addAll(commands("The whole cluster is lost"));
        assertThat(commands).hasSameSizeAs(Step.values());

        packaged = ShelfmarkCommand.in(
                cluster.directory().resolve("tool"), catalogue.ownerSettings(), cluster.bootstrapServers());
        Path work = packaged.directory();
        restored = work.resolve("restored");
        for (String file : List.of("settings.json", "restored")) {
            placeholders.put(file, work.resolve(file).toString());
        }
        placeholders.put("CLUSTER", cluster.clusterId());

        placeholders.put("s3://tiered", cluster.remoteTier().toString());
        placeholders.put("/opt/kafka", KafkaDistribution.locate().directory().toString());
    }

    /** Every command below a heading of that page, of recovery.md or of repair.md. */
    public static List<String> commands(String heading) throws IOException {
        String page = Files.readString(Checkout.root().resolve("docs/guides/recovery.md"))
                + Files.readString(Checkout.root().resolve("docs/guides/restore.md"))
                + Files.readString(Checkout.root().resolve("docs/guides/repair.md"));
        int start = page.indexOf("## " + heading);
        return Pattern.compile("(?s)```sh\n(.*?)```")
                .matcher(page.substring(start).split("\n## ", -1)[0])
                .results()
                .flatMap(block -> block.group(1).replace("\\\n", "").strip().lines())
                .map(String::strip)
                .toList();
    }

    /** Describes a cluster whose brokers stay registered on a busy machine. */
    public static TestCluster.Builder builder(CatalogueServer catalogue) {
        return TestCluster.builder()
                .catalogue(catalogue.brokerProperties())
                .brokerConfig("broker.session.timeout.ms", "60000");
    }

    private String command(Step step) {
        return commands.get(List.of(Step.values()).indexOf(step));
    }

    /** Returns the option with which a command logs in as this user, and is patient with a busy machine. */
    String loginAs(String user) {
        Map<String, String> settings = new HashMap<>(Scram.login(user));
        settings.put("request.timeout.ms", "30000");
        settings.put("default.api.timeout.ms", "120000");
        Path file = restored.resolveSibling(user + ".properties");
        FileTrees.writeProperties(file, settings);
        return "--command-config=" + file;
    }

    Path restored() {
        return restored;
    }

    void loseDisks() {
        cluster.nodes().stream().filter(Broker::alive).forEach(Broker::kill);
        cluster.nodes().forEach(node -> FileTrees.delete(node.data()));
    }

    void copyDirectories() throws IOException, InterruptedException {
        for (Broker node : cluster.nodes()) {
            String command = command(Step.COPY)
                    // The brokers of a test run as the test's own user.
                    .replace("sudo -u kafka ", "")
                    .replace("node-1", "node-" + node.id())
                    .replace("/var/lib/kafka", "'" + Files.createDirectories(node.data()) + "'");
            Process copy = new ProcessBuilder("sh", "-c", command)
                    .directory(restored.resolve("..").toFile())
                    .start();
            assertThat(copy.waitFor()).as(command).isZero();
        }
    }

    void startNodes() {
        cluster.nodes().forEach(Broker::start);
    }

    /** Does to each broker's directory what a first start that fails does. */
    void forgetLogStarts() throws IOException {
        for (Broker broker : cluster.brokers()) {
            Files.writeString(broker.data().resolve("log-start-offset-checkpoint"), "0\n0\n");
        }
    }

    /** Runs one of the page's commands in this process: a backup now, and the others ten minutes later. */
    ShelfmarkCommand.Result run(Step step, String... more) {
        backedUp |= step == Step.BACKUP;
        return runLine(step, command(step), more);
    }

    /** Runs a command that an error has advised. Only a broker's file with Aiven's settings could name the bucket. */
    ShelfmarkCommand.Result runAdvised(String command) {
        return runLine(Step.REPAIR, withBucket(command));
    }

    /** Runs a command against the new cluster, whose heartbeats would look stale to a clock that is ahead. */
    ShelfmarkCommand.Result runNow(String command) {
        return execute(Duration.ZERO, command, arguments(withBucket(command)));
    }

    private static String withBucket(String command) {
        return command.replace("BUCKET", "s3://tiered --aiven-custom-metadata " + CUSTOM_METADATA);
    }

    /** Runs a command that repeats all options of an earlier one. */
    ShelfmarkCommand.Result runPrinted(String command) {
        String line = command.substring("shelfmark ".length());
        return execute(LATER, line, List.of(line.split(" ", -1)));
    }

    private ShelfmarkCommand.Result runLine(Step step, String line, String... more) {
        String command = line.substring("shelfmark ".length());
        List<String> arguments = arguments(command);
        if (List.of(Step.BACKUP, Step.FINISH, Step.RETENTION).contains(step)) {
            arguments.add("--bootstrap-server=" + cluster.bootstrapServers());
        }
        arguments.addAll(List.of(more));
        return execute(step == Step.BACKUP ? Duration.ZERO : LATER, command, arguments);
    }

    private List<String> arguments(String command) {
        List<String> arguments = new ArrayList<>();
        for (String word : (backedUp
                        ? command
                        : command.replace("--settings-backup settings.json", "--settings-backup none"))
                .split(" +", -1)) {
            if (word.equals("nodes/*.properties")) {
                cluster.nodes().forEach(Broker::writeProperties);
                cluster.nodes()
                        .forEach(node -> arguments.add(node.propertiesFile().toString()));
            } else {
                arguments.add(placeholders.getOrDefault(word, word));
            }
        }
        // In the place of the page's one file, because tests vary the login and which brokers are asked.
        int endOfOptions = arguments.contains("--") ? arguments.indexOf("--") : arguments.size();
        arguments.add(endOfOptions, "--config=" + packaged.directory().resolve(ShelfmarkCommand.CONFIG));
        return arguments;
    }

    private static ShelfmarkCommand.Result execute(Duration clockAhead, String command, List<String> arguments) {
        Clock clock = Clock.offset(Clock.systemUTC(), clockAhead);
        ShelfmarkCommand.Result result = ShelfmarkCommand.inProcess(clock, arguments.toArray(String[]::new));
        System.out.println("$ shelfmark " + command);
        result.output().lines().limit(60).forEach(System.out::println);
        return result;
    }

    /** Runs {@code restore finish} as a process of its own, on a machine whose locale has other digits. */
    ShelfmarkCommand.Result finishInArabic(String login) {
        return packaged.withJavaOptions("-Duser.language=ar -Duser.country=EG")
                .start("restore", "finish", "--from", restored.toString(), login, "--replace-records")
                .await(Duration.ofMinutes(10));
    }

    /** Prepares a catalogue that has survived. */
    void pauseAndRepair() {
        runAdvised("shelfmark state set --yes --note restore -- CLUSTER recovering")
                .exits(0);
        repair();
    }

    /** Brings the bucket's segments into the catalogue, with the custom metadata that this storage plugin keeps. */
    void repair() {
        run(Step.REPAIR, "--aiven-custom-metadata", CUSTOM_METADATA).exits(0);
    }
}
