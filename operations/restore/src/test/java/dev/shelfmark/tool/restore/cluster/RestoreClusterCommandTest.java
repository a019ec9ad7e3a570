package dev.shelfmark.tool.restore.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.catalogue.CatalogueListener;
import dev.shelfmark.catalogue.CatalogueSettings;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Refusal;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.backup.BackupSettingsCommand;
import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.cli.ResultFile;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What {@code restore cluster} refuses. Each refusal leaves the catalogue and the directory as they were. */
@Tag("integration")
class RestoreClusterCommandTest {
    private static final String NODE = """
            node.id=1
            process.roles=broker,controller
            controller.listener.names=CONTROLLER
            controller.quorum.voters=1@one:9093
            log.dirs=/var/lib/kafka
            remote.log.storage.system.enable=true
            remote.log.storage.manager.class.name=com.example.Storage
            remote.log.metadata.manager.class.name=dev.shelfmark.CatalogueRemoteLogMetadataManager
            """;

    private static final PartitionKey PAYMENTS = new PartitionKey(Shell.CLUSTER, new UUID(1, "payments".hashCode()), 0);

    private final Path directory;
    private final Shell shell;
    private final Path jar;
    private final Path node;
    private final Path to;

    RestoreClusterCommandTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        shell = new Shell(directory);
        jar = Files.createFile(Files.createDirectory(directory.resolve("libs")).resolve("kafka-metadata-4.4.0.jar"));
        node = Files.writeString(directory.resolve("node.properties"), NODE);
        to = Files.createDirectory(directory.resolve("restored"));
        shell.registered();
        tier(Shell.CLUSTER, "orders", 0);
    }

    private void tier(String cluster, String topic, long start) {
        tier(cluster, topic, 0, start);
    }

    private void tier(String cluster, String topic, int partition, long start) {
        tier(
                new PartitionKey(cluster, new UUID(1, topic.hashCode()), partition),
                topic,
                start,
                row -> row,
                SegmentState.COPY_SEGMENT_FINISHED);
    }

    private void tier(
            PartitionKey key,
            String topic,
            long start,
            UnaryOperator<SegmentRecord.Builder> change,
            SegmentState... states) {
        UUID id = UUID.randomUUID();
        List<MetadataEvent> events = new ArrayList<>();
        events.add(new MetadataEvent.AddSegment(
                change.apply(SegmentRecord.builder(id, start, start + 99, LeaderEpochs.of(0, start)))
                        .build()));
        Stream.of(states).forEach(state -> events.add(new MetadataEvent.UpdateSegment(id, state, null, 1, 0)));
        new SegmentCatalogue(shell.store(), CatalogueSettings.defaults(), CatalogueListener.NONE, Runnable::run)
                .writer()
                .write(key, topic, events, Deadline.in(Duration.ofMinutes(1)));
    }

    private Shell.Result run(String... more) {
        var clusters = shell.provider.database.clusters();
        String[] files = to.toFile().list();
        Shell.Result result = shell.runConfigured(
                List.of(
                        "restore cluster",
                        "--cluster=" + Shell.CLUSTER,
                        "--kafka-home=" + directory,
                        "--nodes=" + node,
                        "--to=" + to),
                more);
        assertThat(shell.provider.database.clusters()).isEqualTo(clusters);
        assertThat(to.toFile().list()).isEqualTo(files);
        return result;
    }

    @Test
    void planListsItsAssumptions() {
        Shell.Result result = run("--output=json").exits(0);

        assertThat(result.out()).containsIgnoringWhitespaces("\"nextOffset\": 100");
        assertThat(result.err())
                .contains(
                        "assuming replication factor 1",
                        "share groups",
                        "dynamic broker settings",
                        "auto.offset.reset",
                        "nothing was changed");
    }

    @Test
    void aTopicThatIsNotInTheBackupMayStartAnywhere() {
        tier(Shell.CLUSTER, "payments", 500);

        run().exits(0);
    }

    @Test
    void aclsNeedAnAuthorizerOnEveryNode() throws IOException {
        String authorizer = "authorizer.class.name=com.example.Authorizer\n";
        Files.writeString(node, NODE + authorizer);
        Path second = Files.writeString(directory.resolve("second.properties"), NODE + "node.id=2\n");
        String[] options = {backup(Shell.CLUSTER), "--nodes=" + second};
        Path file = directory.resolve("settings.json");
        String withoutAcls = Files.readString(file);
        String withAcl = withoutAcls.replace("\"acls\":[]", """
                "acls": [{"resourceType": "TOPIC", "resourceName": "orders", "patternType": "LITERAL",
                          "principal": "User:ada", "host": "*", "operation": "READ", "permission": "ALLOW"}]""");

        Files.writeString(file, withAcl);
        assertThat(run(options).exits(2).err())
                .hasLineCount(1)
                .contains("authorizer.class.name is not set in " + second + ",", "real file", "\"acls\": []");

        Files.writeString(file, withoutAcls);
        run(options).exits(0);

        Files.writeString(file, withAcl);
        Files.writeString(second, NODE + authorizer + "node.id=2\n");
        assertThat(run(options).exits(0).err()).contains("ACLs: 1");
    }

    @Test
    void unsupportedOrBrokenKafkaIsRefused() throws IOException {
        assertThat(run("--yes").exits(2).err())
                .contains("(java.lang.NoClassDefFoundError: ", "check that installation");
        Files.move(jar, jar.resolveSibling("kafka-metadata-4.3.1.jar"));
        assertThat(run("--yes").exits(2).err()).hasLineCount(1).contains("has Kafka 4.3.1", "must start on Kafka 4.4");
    }

    @Test
    void nonEmptyDirectoryIsRefused() throws IOException {
        Files.createDirectory(to.resolve("node-1"));

        assertThat(run("--yes").exits(2).err()).hasLineCount(1).contains("is not an empty directory");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "controller.quorum.voters=1@one:9093,2@two:9093 | 2@two:9093 is not among --nodes",
                "controller.quorum.voters= | advertised.listeners",
                "process.roles=broker | every controller",
                "remote.log.metadata.manager.class.name= | Shelfmark's class",
                "remote.log.storage.system.enable=false | enable=true",
                "broker.rack=${dir:/opt/kafka/init:rack.id} | broker.rack has a placeholder",
                "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512 | --scram-file",
                "listener.name.clients.sasl.enabled.mechanisms=SCRAM-SHA-256 | --scram-file"
            })
    void nodesThatWouldNotServeTheTopics(String setting, String message) throws IOException {
        Files.writeString(node, NODE + setting);

        assertThat(run("--yes").exits(2).err()).hasLineCount(1).contains(message);
    }

    @Test
    void aDynamicQuorumNeedsTheAddressAndTheFileOfEachController() throws IOException {
        String dynamic = NODE + "controller.quorum.voters=\n";
        Files.writeString(node, dynamic + "advertised.listeners=CONTROLLER://${env:HOST}:9093");
        assertThat(run().exits(2).err()).contains("node.properties", "CONTROLLER has a placeholder");

        String controller = dynamic + "advertised.listeners=CLIENTS://${env:HOST}:9092,CONTROLLER://one:9093\n";
        Files.writeString(node, controller + "controller.quorum.bootstrap.servers=one:9093,two:9093");
        assertThat(run().exits(2).err()).contains("two:9093", "add its file");

        Files.writeString(node, controller + "controller.quorum.bootstrap.servers=load-balancer:9093");
        run().exits(0);
    }

    @Test
    void nodesWithScramAreAcceptedWithAFileOfUsers() throws IOException {
        Files.writeString(node, NODE + "sasl.enabled.mechanisms=SCRAM-SHA-512");

        run("--scram-file=" + Files.createFile(directory.resolve("users"))).exits(0);
    }

    /** A storage behind a private CA needs the trust store in the JVM that reads from it. */
    @Test
    void theSecondJvmGetsTheOperatorsOptions() {
        Path log = directory.resolve("second-jvm.log");
        shell.environment.put("SHELFMARK_JAVA_OPTS", " -javaagent:with-a-port.jar  -Xlog:gc:file=" + log);

        run("--yes").exits(2);

        assertThat(log).isNotEmptyFile();
    }

    @Test
    void leftoversOfATopicThatWasDeletedBeforeTheBackupAreLeftOut() throws IOException {
        tier(Shell.CLUSTER, "payments", 0);
        String backup = releasedBackupOfPayments();

        Shell.Result result = run(backup).exits(0);

        assertThat(result.out()).contains("payments").doesNotContain("orders");
        assertThat(result.err()).containsPattern("deleted before the backup.*--include.*: orders");
        assertThat(run(backup, "--include=orders").exits(0).out()).contains("orders");
        assertThat(run(backup, "--include=odrers").exits(2).err()).contains("--include", "odrers");
    }

    @Test
    void aTopicThatHasGrownSinceTheBackupIsNamedAndItsPartitionsCanBeGiven() throws IOException {
        tier(Shell.CLUSTER, "payments", 2, 0);
        String backup = releasedBackupOfPayments();

        assertThat(run(backup).exits(0).err()).contains("partitions: 3").containsPattern("--partitions.*: payments");
        assertThat(run(backup, "--partitions=payments=4").exits(0).err())
                .contains("partitions: 4")
                .doesNotContain("--partitions");
        assertThat(run(backup, "--partitions=payments=2").exits(2).err()).contains("at least 3");
        assertThat(run(backup, "--partitions=paymnets=4").exits(2).err()).contains("paymnets");
    }

    /** Two partitions, in the released format, saved after the last upload. */
    private String releasedBackupOfPayments() throws IOException {
        String json = """
                {"version": 2, "clusterId": "%s", "bootstrapServers": "", "takenAtMs": 1000, "acls": [], "quotas": [],
                 "groups": {}, "topics": [{"name": "payments", "id": "%s", "replicationFactor": 1, "config": {},
                                           "inherited": [], "records": [],
                                           "partitions": [{"start": 0, "end": 0}, {"start": 0, "end": 0}]}]}
                """.formatted(Shell.CLUSTER, TextualId.of(new UUID(1, "payments".hashCode())));
        return "--settings-backup=" + Files.writeString(directory.resolve("settings.json"), json);
    }

    @Test
    void damagedNewerOrForeignBackupIsRefused() throws IOException {
        Path file = directory.resolve("settings.json");
        for (String content : List.of("", "{\"version\":1", "{\"version\":1}", "{\"version\":2}", "{\"version\":99}")) {
            Files.writeString(file, content);
            assertThat(run("--yes", "--settings-backup=" + file).exits(2).err())
                    .hasLineCount(1)
                    .contains("was not written by");
        }
        assertThat(run("--yes", backup("another")).exits(2).err()).contains("is the backup of cluster another");
    }

    private String backup(String cluster) {
        Path file = directory.resolve("settings.json");
        JsonFile.write(
                new ResultFile("--file", file),
                new SettingsBackup(
                        JsonFile.VERSION,
                        cluster,
                        "old:9092",
                        0,
                        List.of(),
                        List.of(),
                        List.of(),
                        Map.of(),
                        Map.of(),
                        Map.of()));
        return "--settings-backup=" + file;
    }

    @Test
    void clusterThatAnswersAtItsOldAddressIsRefused() {
        assertThat(run("--yes", backup(Shell.CLUSTER)).exits(1).err()).contains("is still running at old:9092");
    }

    @Test
    void alreadyRestoredClusterIsRefused() {
        shell.registered("successor");
        tier("successor", "orders", 0);

        assertThat(run("--yes").exits(1).err()).contains("cluster successor uses the segments of topic orders");
    }

    @Test
    void catalogueWithAnUnfinishedRepairIsRefused() {
        shell.registered(ClusterState.RECOVERING);

        assertThat(run("--yes").exits(1).err()).contains("may lack segments");
    }

    @Test
    void catalogueThatABrokerRefusesIsNotRestored() {
        shell.store().initCatalogueId(Shell.CLUSTER, "older");
        shell.store()
                .putBrokerRecord(
                        Shell.CLUSTER,
                        new BrokerRecord(
                                3,
                                0,
                                BrokerStatus.of("older")
                                        .withPause(new Refusal(
                                                Refusal.Kind.OLDER_CATALOGUE,
                                                "older",
                                                Set.of(),
                                                "it was rolled back"))));

        assertThat(run("--yes").exits(1).err()).contains("broker 3", "it was rolled back");
    }

    @Test
    void gapIsRefusedUnlessAccepted() {
        tier(Shell.CLUSTER, "orders", 200);

        assertThat(run("--yes").exits(1).err()).contains("orders-0 (offsets 100 to 199)", "auto.offset.reset=none");
        assertThat(run("--accept-gaps").exits(0).err()).contains("skips to the end of the log");
    }

    @Test
    void laterLogStartIsRefusedUnlessAccepted() {
        tier(Shell.CLUSTER, "payments", 500);
        String backup = backupOfPayments(new SettingsBackup.Log(0, 600));

        Shell.Result refused = run(backup, "--yes", "--output=json").exits(1);

        assertThat(refused.err()).contains("payments-0 (offsets 0 to 499)");
        assertThat(refused.out()).containsIgnoringWhitespaces("\"lostAtLeast\": 500");
        run(backup, "--accept-later-start").exits(0);
        run(backupOfPayments(new SettingsBackup.Log(550, 600))).exits(0);
        run(backupOfPayments(SettingsBackup.Log.UNKNOWN)).exits(1);
        run(backupOfPayments(SettingsBackup.Log.UNKNOWN), "--accept-later-start")
                .exits(0);
    }

    @Test
    void thePlanWarnsOfTheLogStartsThatTheBackupLacks() {
        tier(Shell.CLUSTER, "payments", 0);
        String backup = backupOfPayments(
                SettingsBackup.Log.UNKNOWN, SettingsBackup.Log.withoutEnd(5), new SettingsBackup.Log(0, 0));

        assertThat(run(backup).exits(0).warnings())
                .filteredOn(warning -> warning.contains("payments"))
                .singleElement()
                .asString()
                .contains("log start offset of payments-0, so");
        assertThat(run(backup, "--exclude=payments").exits(0).warnings())
                .noneMatch(warning -> warning.contains("payments"));
    }

    @ParameterizedTest
    @CsvSource({
        "COPY_SEGMENT_FINISHED DELETE_SEGMENT_STARTED, 0",
        "COPY_SEGMENT_FINISHED DELETE_SEGMENT_STARTED DELETE_SEGMENT_FINISHED, 0",
        // An upload that has failed says nothing about its offsets.
        "DELETE_SEGMENT_STARTED DELETE_SEGMENT_FINISHED, 1"
    })
    void aLaterStartThatARowExplainsIsNoLoss(String states, int exit) {
        tier(
                PAYMENTS,
                "payments",
                400,
                row -> row,
                Stream.of(states.split(" ")).map(SegmentState::valueOf).toArray(SegmentState[]::new));
        tier(Shell.CLUSTER, "payments", 500);

        Shell.Result result = run(backupOfPayments(new SettingsBackup.Log(0, 600)), "--output=json")
                .exits(exit);

        assertThat(result.out()).containsIgnoringWhitespaces("\"lostAtLeast\": " + exit * 500);
    }

    /** As after a recovery from the bucket: no row is left of what was deleted. Each segment has 1,000 bytes. */
    @ParameterizedTest
    @CsvSource({
        "retention.ms, 36000000, 10 9 8 7, 0",
        "retention.ms, 37800000, 10 9 8 7, 0",
        "retention.ms, 43200000, 10 9 8 7, 1",
        // One pause is not the usual time between segments.
        "retention.ms, 43200000, 10 2 1 0, 1",
        "retention.ms, 43200000, 10 0, 1",
        "retention.ms, -1, 10 9 8 7, 1",
        "retention.bytes, 4500, 10 9 8 7, 0",
        "retention.bytes, 5500, 10 9 8 7, 1"
    })
    void aLaterStartThatTheSavedRetentionExplainsIsNoLoss(String key, String limit, String hoursAgo, int exit) {
        String[] ages = hoursAgo.split(" ", -1);
        for (int i = 0; i < ages.length; i++) {
            long written =
                    Shell.NOW.minus(Duration.ofHours(Long.parseLong(ages[i]))).toEpochMilli();
            tier(
                    PAYMENTS,
                    "payments",
                    500 + 100L * i,
                    row -> row.maxTimestampMs(written).sizeInBytes(1_000),
                    SegmentState.COPY_SEGMENT_FINISHED);
        }

        Shell.Result result = run(backupOfPayments(Map.of(key, limit), new SettingsBackup.Log(0, 600)))
                .exits(exit);

        assertThat(result.err()).contains(exit == 0 ? "have expired: payments-0" : "--accept-later-start");
        run(backupOfPayments(Map.of(key, limit), SettingsBackup.Log.UNKNOWN)).exits(exit);
    }

    @Test
    void lossesAtTheStartInTheMiddleAndAtTheEndAddUp() {
        tier(Shell.CLUSTER, "payments", 500);
        tier(Shell.CLUSTER, "payments", 620);
        String backup = backupOfPayments(new SettingsBackup.Log(200, 721), new SettingsBackup.Log(0, 40));

        Shell.Result accepted = run(backup, "--accept-gaps", "--output=json").exits(0);

        assertThat(accepted.out()).containsIgnoringWhitespaces("\"lostAtLeast\": 321");
        assertThat(accepted.err()).contains("have no readable segment: payments-1");
        run(backup, "--accept-later-start").exits(1);
    }

    private String backupOfPayments(SettingsBackup.Log... logs) {
        return backupOfPayments(Map.of(), logs);
    }

    private String backupOfPayments(Map<String, String> config, SettingsBackup.Log... logs) {
        String id = TextualId.of(new UUID(1, "payments".hashCode()));
        var topic = new SettingsBackup.Topic("payments", id, 1, config, Set.of(), List.of(logs), List.of());
        Path file = directory.resolve("settings.json");
        JsonFile.write(
                new ResultFile("--file", file),
                new SettingsBackup(
                        JsonFile.VERSION,
                        Shell.CLUSTER,
                        "",
                        0,
                        List.of(topic),
                        List.of(),
                        List.of(),
                        Map.of(),
                        Map.of(),
                        Map.of()));
        return "--settings-backup=" + file;
    }

    @Test
    void topicNameThatEscapesTheDirectoryIsRefused() {
        tier(Shell.CLUSTER, "../evil", 0);

        assertThat(run("--yes").exits(1).err()).contains("../evil", "--exclude");
        run("--exclude=../evil").exits(0);
    }

    /** A listener with TLS or SASL does not answer a client without settings. */
    @Test
    void anOldAddressThatListensButDoesNotAnswer() throws IOException {
        shell.brokers.away = true;
        Path file = directory.resolve("settings.json");
        try (ServerSocket listener = new ServerSocket(0)) {
            String address = "localhost:" + listener.getLocalPort();
            JsonFile.write(new ResultFile("--file", file), saved(address));

            assertThat(run("--yes", "--settings-backup=" + file).exits(1).err())
                    .contains("may still be running", "--command-config");
            // The file may name the new cluster, so its address does not replace the one in the backup.
            shell.configure("kafka.bootstrap.servers=new:9092");
            assertThat(run("--yes", "--settings-backup=" + file).exits(1).err()).contains("may still be running");
            // Nor does the same address in the file confirm that the listener is not the lost cluster.
            shell.configure("kafka.bootstrap.servers=" + address);
            assertThat(run("--yes", "--settings-backup=" + file).exits(1).err()).contains("may still be running");
            assertThat(run("--yes", "--bootstrap-server=" + address).err()).contains("writing the nodes' directories");
        }
        assertThat(run("--yes", "--settings-backup=" + file).err()).contains("writing the nodes' directories");
    }

    /** Containers format empty disks with the cluster id that they are configured with. */
    @Test
    void theBackupOfAClusterThatWasFormattedAgainReplacesNoEarlierOne() {
        Path file = directory.resolve("settings.json");
        JsonFile.write(new ResultFile("--file", file), saved("old:9092", "first", "second"));

        BackupSettingsCommand.requireReplaceable(file, saved("old:9092", "second", "third"));
        assertThatThrownBy(() -> BackupSettingsCommand.requireReplaceable(file, saved("old:9092", "third")))
                .hasMessageContaining("none of the topics");
    }

    private static SettingsBackup saved(String address, String... topicIds) {
        var topics = Stream.of(topicIds)
                .map(id -> new SettingsBackup.Topic("orders", id, 1, Map.of(), Set.of(), List.of(), List.of()))
                .toList();
        return new SettingsBackup(
                JsonFile.VERSION,
                Shell.CLUSTER,
                address,
                0,
                topics,
                List.of(),
                List.of(),
                Map.of(),
                Map.of(),
                Map.of());
    }

    @Test
    void theUnfinishedRestoreOfAnotherClusterIsNotReplaced() {
        for (String copy : List.of("ours", "theirs")) {
            shell.cluster(new ClusterRecord(
                    copy, ClusterState.RECOVERING, 1, Shell.NOW, "ada", "", CatalogueCondition.RESTORE_UNFINISHED));
        }
        tier("ours", "orders", 0);
        tier("theirs", "invoices", 0);

        assertThat(run().exits(0).err())
                .contains("replaces the unfinished restore ours")
                .doesNotContain("theirs");
    }

    /** A run that is killed while it copies the rows leaves its plan and complete directories behind. */
    @Test
    void finishRefusesAPartialCopyOfTheRows() {
        assertThat(finishPausedCluster(CatalogueCondition.RESTORE_UNFINISHED)
                        .exits(1)
                        .err())
                .contains("1 of the 2 planned segments of orders-0");
    }

    @Test
    void finishRefusesAClusterThatIsPausedForAnotherReason() {
        assertThat(finishPausedCluster(CatalogueCondition.ORDINARY).exits(1).err())
                .containsIgnoringWhitespaces("no longer because of its restore");
    }

    /** Finishes a plan with two segments, of which the catalogue has one. */
    private Shell.Result finishPausedCluster(CatalogueCondition condition) {
        shell.cluster(new ClusterRecord("successor", ClusterState.RECOVERING, 1, Shell.NOW, "ada", "", condition));
        tier("successor", "orders", 0);
        String id = TextualId.of(new UUID(1, "orders".hashCode()));
        var log = new Plan.Log(0, 200, new TreeMap<>(), 1_000, 2, 0, 4);
        var topic = new Plan.Topic(
                "orders",
                id,
                Map.of(),
                Map.of(),
                Set.of(),
                List.of(new Plan.Partition("orders", id, 0, List.of(1), log, -1)),
                List.of());
        JsonFile.write(
                new ResultFile("--to", to.resolve(Plan.FILE)),
                new Plan(
                        JsonFile.VERSION,
                        Shell.CLUSTER,
                        "successor",
                        0,
                        List.of(topic),
                        List.of(),
                        List.of(),
                        Map.of(),
                        Map.of(),
                        Map.of(),
                        Plan.UNKNOWN_PARTITIONS,
                        0));

        return shell.runConfigured(List.of("restore finish --bootstrap-server new.invalid:9092"), "--from=" + to);
    }
}
