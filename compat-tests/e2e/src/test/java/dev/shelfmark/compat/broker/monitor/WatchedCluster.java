package dev.shelfmark.compat.broker.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.ChangedKafka;
import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.PatientConsumer;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.ShelfmarkCommand.Result;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.servers.LocalPostgres;
import dev.shelfmark.servers.PgBouncer;
import dev.shelfmark.servers.Ports;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A cluster that is monitored as docs/guides/monitoring.md says, with much shorter times. */
public final class WatchedCluster implements AutoCloseable {

    /** The metadata manager of the broker. */
    public enum Manager {
        SHELFMARK,
        KAFKA
    }

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Path OBSERVABILITY = Checkout.root().resolve("distribution/observability");
    private static final Path EXPORTER =
            Path.of("target/observability/jmx_prometheus_javaagent.jar").toAbsolutePath();
    private static final String PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required ";
    private static final String STALLED_AFTER = RunningMonitor.STALLED_AFTER;

    private final Path directory;
    private final Deque<Runnable> closeActions = new ArrayDeque<>();
    private final Map<TieredTopic, PatientConsumer> consumers = new HashMap<>();
    private final @Nullable JdbcCatalogue catalogue;
    private final ChangedKafka kafka;
    private final TestCluster cluster;
    private final Prometheus prometheus;

    private final RunningMonitor monitor;

    WatchedCluster(Manager manager, Path directory) throws IOException {
        this(manager, 1, directory);
    }

    /** Several brokers run without the JMX exporter, because they would all get the same port for it. */
    WatchedCluster(Manager manager, int brokers, Path directory) throws IOException {
        this.directory = Files.createDirectories(directory);
        this.kafka = new ChangedKafka(directory);
        try {
            List<Integer> targets = new ArrayList<>(List.of(Ports.free()));
            String rules = Files.readString(OBSERVABILITY.resolve("prometheus-alerts.yml"))
                    // A busy broker can have a write in progress at five scrapes in a row.
                    .replace("waiting_writes[5m]", "waiting_writes[30m]")
                    // Its window will be 30 s, and a single failed call must still leave it before the alert fires.
                    .replaceAll("(?s)(alert: ShelfmarkCallsFail.*?for:) 5m", "$1 50m")
                    // Once shortened, these rules would fire before the first scrape of a busy machine.
                    .replaceAll("(expr: absent.*\\n +for:) \\w+", "$1 60m");
            TestCluster.Builder builder = TestCluster.builder().brokers(brokers);
            if (brokers == 1) {
                targets.add(Ports.free());
                builder.jvmOption("-javaagent:" + EXPORTER + "=127.0.0.1:" + targets.get(1) + ":"
                        + OBSERVABILITY.resolve("jmx-exporter.yml"));
            } else {
                rules = rules.replaceAll("expr: absent\\(kafka_.*", "expr: absent(up)");
            }
            if (manager == Manager.KAFKA || brokers > 1) {
                // The guide tells such clusters to remove this group.
                rules = rules.substring(0, rules.indexOf("  - name: shelfmark\n"));
            }
            if (manager == Manager.SHELFMARK) {
                catalogue = JdbcCatalogue.start();
                closeActions.push(catalogue::close);
                cluster = startWithPlugin(builder, catalogue);
            } else {
                catalogue = null;
                cluster = builder.users(Map.of("monitor", "first")).start();
            }
            closeActions.push(cluster::close);
            TieredTopic untouched = cluster.create(TopicSpec.named("untouched", 1));
            Accidents.write(untouched);
            untouched.awaitTiered(0);
            String access = hasCatalogue()
                    ? config() + brokers()
                    : " --bootstrap-server " + cluster.securedBootstrapServers() + " --command-config "
                            + writeLogin("first");
            monitor = new RunningMonitor(targets.get(0), access + bucket());
            closeActions.push(monitor::close);
            prometheus =
                    Prometheus.start(directory, Files.writeString(directory.resolve("shipped.yml"), rules), targets);
            closeActions.push(prometheus::close);
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    private TestCluster startWithPlugin(TestCluster.Builder builder, JdbcCatalogue store) {
        FileTrees.writeProperties(directory.resolve("auditor.properties"), store.auditorSettings());
        FileTrees.writeProperties(directory.resolve("owner.properties"), store.ownerSettings());
        return builder.kafka(kafka.distribution())
                .catalogue(store.brokerProperties())
                .brokerConfig("rlmm.config.cache.outage.max.staleness.ms", "20000")
                .brokerConfig("rlmm.config.write.timeout.ms", "15000")
                .startAsNew(store);
    }

    private Path writeLogin(String password) {
        Path file = directory.resolve("login.properties");
        String jaas = PLAIN + "username=monitor password=" + password + ";";
        FileTrees.writeProperties(
                file,
                Map.of("security.protocol", "SASL_PLAINTEXT", "sasl.mechanism", "PLAIN", "sasl.jaas.config", jaas));
        return file;
    }

    /** Gives a monitor without a database a new login, and restarts the broker, which then refuses the old one. */
    void renewLogin() {
        writeLogin("second");
        restartWith("listener.name.login.plain.sasl.jaas.config", PLAIN + "user_monitor=second;");
    }

    /** Returns the topic's consumer, which the first call starts. */
    PatientConsumer consume(TieredTopic topic) {
        return consumers.computeIfAbsent(topic, PatientConsumer::new);
    }

    TestCluster cluster() {
        return cluster;
    }

    Broker broker() {
        return cluster.broker(1);
    }

    /** Restarts the broker with another value of a setting. */
    void restartWith(String key, String value) {
        broker().configure(key, value);
        cluster.restart(broker());
    }

    /** Restarts the broker with a Kafka whose classes have another text of the same length. */
    void restartWithChangedKafka(String oldText, String newText) throws IOException {
        broker().stop();
        kafka.replace(oldText, newText, ".class");
        broker().start();
        cluster.awaitUp(broker());
    }

    /** Starts a pooler for the broker's login, and returns its URL. */
    String startPooler() {
        LocalPostgres server = catalogue().server();
        PgBouncer pooler = new PgBouncer(server, PgBouncer.Mode.TRANSACTION, Map.of("broker", server.password()));
        closeActions.addLast(pooler::close);
        return catalogue().address().replace(":" + server.port() + "/", ":" + pooler.port() + "/");
    }

    RunningMonitor monitor() {
        return monitor;
    }

    Prometheus prometheus() {
        return prometheus;
    }

    boolean hasCatalogue() {
        return catalogue != null;
    }

    JdbcCatalogue catalogue() {
        return Objects.requireNonNull(catalogue);
    }

    /**
     * What a pair of checks has reported.
     *
     * @param failure the error of a check that could not run, or else empty
     */
    record Checks(List<JsonNode> quick, List<JsonNode> full, String failure) {}

    /** Runs the quick and the full check, as the person on call would. */
    Checks checkAll() {
        StringWriter errors = new StringWriter();
        String options = STALLED_AFTER + " --output json";
        Result quick = audit("check --quick" + options, errors);
        Result full = audit("check" + bucket() + options, errors);
        boolean completed = quick.exit() <= 1
                && full.exit() <= 1
                && !quick.output().isBlank()
                && !full.output().isBlank();
        return completed
                ? new Checks(rows(parse(quick)), rows(parse(full)), "")
                : new Checks(List.of(), List.of(), errors.toString());
    }

    /** Returns the statements of {@code explain}, which takes its bucket from the configuration file. */
    List<JsonNode> explain(String topic, boolean withBucket) {
        Map<String, String> settings =
                new HashMap<>(hasCatalogue() ? catalogue().auditorSettings() : Map.of());
        settings.put("bucket", withBucket ? cluster.remoteTier().toString() : "none");
        Path file = directory.resolve("explain.properties");
        FileTrees.writeProperties(file, settings);
        StringWriter errors = new StringWriter();
        String line = "explain " + topic + STALLED_AFTER + " --output json --config " + file + brokers();
        Result result = ShelfmarkCommand.inProcess(Clock.systemUTC(), errors, line.split(" ", -1));
        // The exit code is 1 while the topic may lack rows, as in a quarantine.
        assertThat(result.exit()).as("explain: %s", errors).isIn(0, 1);
        return rows(parse(result));
    }

    /** Returns the findings of {@code assess}. */
    List<JsonNode> assess() {
        return rows(parse(audit("assess" + bucket() + STALLED_AFTER + " --output json", new StringWriter()))
                .path("findings"));
    }

    private Result audit(String command, StringWriter errors) {

        return ShelfmarkCommand.inProcess(Clock.systemUTC(), errors, (command + config() + brokers()).split(" ", -1));
    }

    private String config() {
        return hasCatalogue() ? " --config " + directory.resolve("auditor.properties") : "";
    }

    /** Runs a command as the owner. Its exit code may well be 1 because of another accident, so the alerts judge the result. */
    String operate(String command) {
        String line = command + " --config " + directory.resolve("owner.properties");
        String output = ShelfmarkCommand.inProcess(Clock.systemUTC(), line.split(" ", -1))
                .output();
        System.out.println("$ shelfmark " + command + "\n" + output);
        return output;
    }

    /** Runs {@code repair} or {@code clean} with the brokers and the bucket. */
    void mend(String command) {
        operate(command + " --yes" + brokersAndBucket());
    }

    String brokersAndBucket() {
        return brokers() + bucket();
    }

    private String brokers() {
        return " --bootstrap-server " + cluster.bootstrapServers();
    }

    private String bucket() {
        return " --bucket " + cluster.remoteTier();
    }

    private static JsonNode parse(Result result) {
        try {
            return JSON.readTree(result.output());
        } catch (IOException e) {
            throw new AssertionError("not JSON: " + result.output(), e);
        }
    }

    private static List<JsonNode> rows(JsonNode array) {
        List<JsonNode> rows = new ArrayList<>();
        array.forEach(rows::add);
        return rows;
    }

    @Override
    public void close() {
        consumers.values().forEach(PatientConsumer::close);
        closeActions.forEach(Runnable::run);
    }
}
