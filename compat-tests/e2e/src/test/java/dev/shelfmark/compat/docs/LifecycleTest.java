package dev.shelfmark.compat.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.jdbc.JdbcStoreProvider;
import dev.shelfmark.servers.LocalPostgres;
import dev.shelfmark.tool.Shelfmark;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.ClusterLayout;
import dev.shelfmark.tool.support.kafka.Groups;
import dev.shelfmark.tool.support.kafka.MetadataTopicClient;
import dev.shelfmark.tool.support.kafka.TopicStatus.Presence;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the blocks of docs/guides/lifecycle.md as they are written, but for addresses and paths. PostgreSQL and its programs are real, and
 * the administrator is no superuser. The plugins run in this process, and the command's few questions to Kafka get fixed answers.
 */
@Tag("long-commands")
@Timeout(600)
@ParameterizedClass
@MethodSource("dev.shelfmark.servers.PostgresPrograms#oldestAndDefault")
final class LifecycleTest {

    private static final String PAGE = Pages.read(Pages.ROOT.resolve("docs/guides/lifecycle.md"));
    private static final Pattern ARGUMENT = Pattern.compile("'[^']*'|\\S+");
    private static final String CLUSTER = Installation.CLUSTER;
    private static final String ROTATED = "rotated";
    private static final TopicIdPartition ORDERS = new TopicIdPartition(Uuid.randomUuid(), 0, "orders");
    private static final ConditionFactory SOON =
            Awaitility.await().atMost(Duration.ofSeconds(90)).ignoreExceptions();

    @AutoClose
    private final Installation installation;

    private final LocalPostgres server;
    private final Path directory;
    private final Map<Integer, CatalogueRemoteLogMetadataManager> brokers = new HashMap<>();
    private final Set<String> blocksRun = new HashSet<>();
    private Clock clock = Clock.systemUTC();
    private int segments;

    LifecycleTest(Path programs, @TempDir Path directory) throws IOException {
        this.directory = directory;
        this.installation = new Installation(programs, directory);
        this.server = installation.server();
    }

    @AfterEach
    void stopBrokers() {
        brokers.values().forEach(CatalogueRemoteLogMetadataManager::close);
    }

    @Test
    void everyTaskWorksAsWritten() throws Exception {
        install();
        upgradeAndDowngrade();
        rotateThePassword();
        removeABroker();
        move();
        deleteTheOldCopy();
        comeBackToABackupAfterATableWasDropped();
        assertThat(blocksRun).containsAll(Installation.blocks(PAGE));
    }

    private void install() throws Exception {
        installation.choosePasswords();
        installation.install();
        installation.createDatabaseWithTheSameRoles("moved");
        Files.writeString(
                directory.resolve("new.properties"),
                Files.readString(directory.resolve("owner.properties")).replace("/kafka", "/moved"));
        installation.shell(block(Pages.read(Pages.ROOT.resolve("docs/guides/install.md")), "3. ", 0), "");
        for (int id = 1; id <= 3; id++) {
            restart(id, "kafka");
        }
        allWork();
    }

    private void upgradeAndDowngrade() throws Exception {
        assertThat(run("Upgrade the plugin", 0)).contains("the schema is at version");
        assertThat(run("Downgrade the plugin", 0))
                .containsPattern("the schema is at version (\\d+), and this release uses version \\1");
    }

    private void rotateThePassword() throws Exception {
        Files.writeString(directory.resolve("new-password"), ROTATED + "\n");
        run("Rotate the password", 0);
        server.query(
                "kafka", "select pg_terminate_backend(pid) from pg_stat_activity where usename = 'shelfmark_broker'");
        allWork();
    }

    private void removeABroker() throws Exception {
        SOON.until(() ->
                server.number("kafka", "select counter from shelfmark.broker_coordination where broker_id = 3") > 0);
        assertThatThrownBy(() -> run("Remove a broker", 0)).hasMessageContaining("registered with Kafka");
        Objects.requireNonNull(brokers.remove(3)).close();
        // As after a kill. Unless it is forgotten, the move waits for this process.
        server.execute(
                "kafka",
                "update shelfmark.broker_coordination set registration_state = 'running', registered_process = 'killed' where broker_id = 3");
        clock = Clock.offset(clock, Duration.ofMinutes(6));
        run("Remove a broker", 0);
        assertThat(server.query("kafka", "select broker_id from shelfmark.broker_heartbeat"))
                .doesNotContain("3");
        restart(1, "kafka");
        allWork();
    }

    private void move() throws Exception {
        assertThatThrownBy(() -> run("Delete a cluster", 0)).hasMessageContaining("may still be running");
        server.execute("kafka", """
                set role shelfmark_owner;
                create materialized view shelfmark_audit.costs as select * from shelfmark_audit.topics;
                grant select on shelfmark_audit.costs to shelfmark_auditor""");
        run("Move the catalogue", 0);
        SOON.until(() -> server.number(
                        "kafka",
                        "select count(*) from shelfmark.broker_heartbeat where acknowledged_state = 'recovering'")
                == 2);
        run("Back up the catalogue", 1);
        run("Back up the catalogue", 0);
        run("Load a backup", 0);
        restart(1, "moved");
        awaitPaused(1, "given another database");
        restart(2, "moved");
        awaitPaused(1, "is being recovered");
        run("Move the catalogue", 1);
        allWork();
        assertThatThrownBy(() -> run("Load a backup", 0)).hasMessageContaining("already exists");
    }

    private void deleteTheOldCopy() throws Exception {
        assertThat(run("Delete a cluster", 0)).contains("  orders", "deleted the cluster's catalogue;");
        for (String table : server.query(
                "kafka",
                "select tablename from pg_tables where schemaname = 'shelfmark' and tablename <> 'schema_history'")) {
            assertThat(server.number("kafka", "select count(*) from shelfmark." + table))
                    .as(table)
                    .isZero();
        }
    }

    private void comeBackToABackupAfterATableWasDropped() throws Exception {
        server.execute("moved", "drop table shelfmark.segment cascade");
        String troubles = Pages.read(Pages.ROOT.resolve("docs/guides/troubleshooting.md"));
        installation.psql("moved", block(troubles, "A table was dropped", 0));
        run("Load a backup", 0);
        awaitPaused(1, "docs/guides/recovery.md");
    }

    private void restart(int id, String database) throws IOException {
        CatalogueRemoteLogMetadataManager plugin = new CatalogueRemoteLogMetadataManager();
        Optional.ofNullable(brokers.put(id, plugin)).ifPresent(CatalogueRemoteLogMetadataManager::close);
        plugin.configure(Map.of(
                "cluster.id",
                CLUSTER,
                "node.id",
                id,
                "log.dir",
                Files.createDirectories(directory.resolve("broker-" + id)).toString(),
                "cluster.state.poll.ms",
                "200",
                "store",
                "jdbc",
                "jdbc.url",
                server.url(database),
                "jdbc.user",
                "shelfmark_broker",
                "jdbc.password.file",
                directory.resolve("machine/etc/shelfmark/broker.password").toString()));
    }

    /** Each broker adds a segment, and lists all that were ever added. */
    private void allWork() {
        brokers.forEach((id, plugin) -> {
            long offset = segments++;
            RemoteLogSegmentMetadata segment = new RemoteLogSegmentMetadata(
                    RemoteLogSegmentId.generateNew(ORDERS), offset, offset, 0, id, 0, 1, Map.of(0, offset));
            SOON.untilAsserted(() -> plugin.addRemoteLogSegmentMetadata(segment).get());
            SOON.untilAsserted(() -> assertThat(plugin.listRemoteLogSegments(ORDERS))
                    .toIterable()
                    .hasSize(segments));
        });
    }

    private void awaitPaused(int id, String reason) {
        CatalogueRemoteLogMetadataManager plugin = Objects.requireNonNull(brokers.get(id));
        SOON.untilAsserted(() ->
                assertThatThrownBy(() -> plugin.listRemoteLogSegments(ORDERS)).hasMessageContaining(reason));
    }

    private static String block(String page, String heading, int index) {
        return Installation.blocksAfter(page, "## " + heading).get(index);
    }

    /** Runs a block below a heading, and returns what the {@code shelfmark} command printed. */
    private String run(String heading, int index) throws Exception {
        String block = block(PAGE, heading, index);
        StringBuilder printed = new StringBuilder();
        for (String line :
                block.replace("/opt/shelfmark-command/bin/", "").lines().toList()) {
            if (line.startsWith("shelfmark ")) {
                printed.append(shelfmark(line.substring("shelfmark ".length())));
            } else {
                // The daily dump has only the password that the page has saved.
                String job = line.replace("pg_dump ", "env -u PGPASSWORD pg_dump -w ");
                installation.shell(job.replace("TIME", "*"), ROTATED);
            }
        }
        blocksRun.add(block);
        return printed.toString();
    }

    private String shelfmark(String line) {
        String[] arguments = ARGUMENT.matcher(line)
                .results()
                .map(argument -> argument.group().replace("'", ""))
                .map(argument -> argument.endsWith(".properties")
                        ? directory.resolve(argument).toString()
                        : argument)
                .toArray(String[]::new);
        ToolContext context = new ToolContext(
                List.of(new JdbcStoreProvider()),
                connection -> kafka(),
                clock,
                Map.of(
                        "SHELFMARK_PASSWORD",
                        Installation.PASSWORD,
                        "SHELFMARK_CONFIG",
                        directory.resolve("owner.properties").toString()),
                "ada",
                false,
                () -> false,
                Optional.empty());
        StringWriter printed = new StringWriter();
        int exit = Shelfmark.commandLine(context, new PrintWriter(printed), new PrintWriter(printed))
                .execute(arguments);
        assertThat(exit).as("%s: %s", line, printed).isZero();
        return printed.toString();
    }

    /** A cluster of the brokers that run, which have all their records on their disks, and no groups. */
    private Brokers kafka() {
        InvocationHandler answers = (proxy, method, arguments) -> switch (method.getName()) {
            case "clusterId" -> CLUSTER;
            case "registeredBrokers" -> brokers.keySet().stream().collect(Collectors.toMap(id -> id, id -> true));
            case "layout" -> new ClusterLayout(((Brokers) proxy).registeredBrokers(), List.of(), Presence.GONE, true);
            case "metadataTopic", "groups" -> proxy;
            case "describe" -> Optional.empty();
            case "list" -> Groups.Listing.NONE;
            default -> Map.of();
        };
        return (Brokers) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Brokers.class, Groups.class, MetadataTopicClient.class},
                answers);
    }
}
