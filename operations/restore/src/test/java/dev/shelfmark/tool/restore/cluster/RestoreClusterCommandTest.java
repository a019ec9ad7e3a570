package dev.shelfmark.tool.restore.cluster;

import static org.assertj.core.api.Assertions.assertThat;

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
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.log.Actor;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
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
    static final String NODE = """
            node.id=1
            process.roles=broker,controller
            controller.listener.names=CONTROLLER
            controller.quorum.voters=1@one:9093
            log.dirs=/var/lib/kafka
            remote.log.storage.system.enable=true
            remote.log.storage.manager.class.name=com.example.Storage
            remote.log.metadata.manager.class.name=dev.shelfmark.CatalogueRemoteLogMetadataManager
            """;

    private static final long BACKUP_MS = 1_000;
    private static final PartitionKey PAYMENTS = new PartitionKey(Shell.CLUSTER, new UUID(1, "payments".hashCode()), 0);

    private final Path directory;
    private final Shell shell;
    private final Path jar;
    private final Path node;
    private final Path to;
    private final Map<String, List<SettingsBackup.Position>> groups = new TreeMap<>();
    private long revision = 1;
    private int replicationFactor = 1;

    /** Who changes the next segments, and when. */
    private int actor = 1;

    private long eventMs;

    RestoreClusterCommandTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        shell = new Shell(directory);
        jar = Files.createFile(Files.createDirectory(directory.resolve("libs")).resolve("kafka-metadata-4.4.0.jar"));
        node = Files.writeString(directory.resolve("node.properties"), NODE);
        to = Files.createDirectory(directory.resolve("restored"));
        shell.registered();
        repairedAt(Shell.NOW);
        tier(Shell.CLUSTER, "orders", 0);
        eventMs = BACKUP_MS + 1;
    }

    private void repairedAt(Instant time) {
        setState(ClusterState.RECOVERING, CatalogueCondition.RECOVERED, time);
    }

    private void setState(ClusterState state, CatalogueCondition condition, Instant time) {
        shell.cluster(new ClusterRecord(Shell.CLUSTER, state, ++revision, time, "ada", "", condition));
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
        Stream.of(states)
                .forEach(state -> events.add(new MetadataEvent.UpdateSegment(id, state, null, actor, eventMs)));
        write(key, topic, events);
    }

    private void write(PartitionKey key, String topic, List<MetadataEvent> events) {
        new SegmentCatalogue(shell.store(), CatalogueSettings.defaults(), CatalogueListener.NONE, Runnable::run)
                .writer()
                .write(key, topic, events, Deadline.in(Duration.ofMinutes(1)));
    }

    private Shell.Result run(String... more) {
        var clusters = shell.provider.database.clusters();
        String[] files = to.toFile().list();
        boolean hasBackup = Stream.of(more).anyMatch(option -> option.startsWith("--settings-backup"));
        Shell.Result result = shell.runConfigured(
                List.of(
                        hasBackup ? "restore cluster" : "restore cluster --settings-backup=none",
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
                        "without a backup all groups",
                        "dynamic broker settings",
                        "nothing was changed");
    }

    @Test
    void anIncompleteBackupMustBeAccepted() throws IOException {
        String backup = backupOfPayments();
        Path file = directory.resolve("settings.json");
        String omission = "the backup lacks some groups";
        Files.writeString(
                file, Files.readString(file).replace("\"omissions\":[]", "\"omissions\":[\"" + omission + "\"]"));

        assertThat(run(backup).exits(1).err()).contains(omission, "--accept-incomplete-backup");

        assertThat(run(backup, "--accept-incomplete-backup").exits(0).err()).contains(omission);
    }

    @Test
    void anIncompleteBackupOfFormat2IsKnownByItsName() throws IOException {
        Path file = Files.writeString(directory.resolve("settings.json.incomplete"), """
                {"version": 2, "clusterId": "%s", "bootstrapServers": "", "takenAtMs": 0,
                 "topics": [], "acls": [], "quotas": [], "groups": {}}
                """.formatted(Shell.CLUSTER));

        assertThat(run("--settings-backup=" + file).exits(1).err()).contains("--accept-incomplete-backup");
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
        String[] options = {backupOfPayments(), "--nodes=" + second};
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

    /** Expects a stop whose last line is this option, adds the option, and returns the plan. */
    private Shell.Result followTheLastLine(String option, String reason, String... more) {
        String stop = run(Stream.concat(Stream.of("--yes"), Stream.of(more)).toArray(String[]::new))
                .exits(1)
                .err();
        assertThat(stop).containsIgnoringWhitespaces(reason).endsWith(" " + option + "\n");
        return run(Stream.concat(Stream.of(option, "--output=json"), Stream.of(more))
                        .toArray(String[]::new))
                .exits(0);
    }

    @Test
    void aReadyCatalogueMayBeAnOldCopy() {
        String backup = backupOfPayments();
        setState(ClusterState.READY, CatalogueCondition.RECOVERED, Shell.NOW);

        assertThat(run(backup).exits(1).err())
                .containsSubsequence("1. ", "shelfmark state set", "2. ", "shelfmark repair", "--unknown-topics --yes");
        run(backup, "--yes").exits(1);
        run(backup, "--no-bucket-check").exits(0);
    }

    @Test
    void aRunningClusterIsNotAdvisedToPause() {
        setState(ClusterState.READY, CatalogueCondition.ORDINARY, Shell.NOW);
        String backup = backup(Shell.CLUSTER);

        assertThat(run(backup).exits(1).err()).hasLineCount(1).contains("is still running");
        run(backup, "--no-bucket-check", "--include=orders", "--partitions=orders=1")
                .exits(0);
    }

    @Test
    void aComparisonThatIsOlderThanTheBackupDoesNotCount() {
        repairedAt(Instant.ofEpochMilli(BACKUP_MS - 1));

        assertThat(run(backupOfPayments()).exits(1).err()).contains("shelfmark repair");
    }

    @Test
    void aTopicThatPredatesTheBackupButIsNotInItNeedsADecision() {
        String id = uploadedAt("invoices", BACKUP_MS - 1);
        String backup = backupOfPayments();

        assertThat(followTheLastLine("--exclude=" + id, "invoices (" + id + ")", backup)
                        .values("topic"))
                .containsOnly("orders", "payments");
        assertThat(run(backup, "--include=invoices", "--partitions=invoices=1")
                        .exits(0)
                        .out())
                .contains("invoices");
        assertThat(run(backup, "--include=odrers").exits(2).err()).contains("--include", "odrers");
    }

    @Test
    void anotherClustersNewerTopicDoesNotReplaceTheSavedOne() {
        uploadedAt("orders", BACKUP_MS - 1, BACKUP_MS + 1);

        assertThat(run(backupOfPayments(), "--output=json").exits(0).values("topicId"))
                .containsOnly(idOf("orders"), idOf("payments"));
    }

    @Test
    void aNamesakeThatBeganAfterTheBackupMayBeASuccessorOrAnotherClusters() {
        String id = uploadedAt("orders", BACKUP_MS + 1);
        String backup = backupOfPayments();

        assertThat(followTheLastLine("--exclude=" + id, "orders (" + id + ")", backup)
                        .values("topicId"))
                .contains(idOf("orders"));
        assertThat(run(backup, "--include=" + id, "--partitions=orders=1", "--output=json")
                        .exits(0)
                        .values("topicId"))
                .containsOnly(id, idOf("payments"));
    }

    @Test
    void aNewTopicIsOursUnlessTheBucketIsShared() {
        String id = uploadedAt("refunds", BACKUP_MS + 1);
        String backup = backupOfPayments();
        followTheLastLine("--partitions=refunds=1", "refunds=1", backup);

        uploadedAt("orders", BACKUP_MS - 1, BACKUP_MS + 1);
        followTheLastLine("--exclude=" + id, "refunds (" + id + ")", backup);
    }

    @Test
    void withoutABackupTheNewerNamesakeComesBackUnlessBothUploadedAtOnce() {
        String newer = uploadedAt("orders", 10, 20);
        assertThat(run("--output=json").exits(0).values("topicId")).containsOnly(newer);

        String meanwhile = uploadedAt("orders", 15);
        assertThat(run().exits(1).err()).contains(newer, meanwhile);
        assertThat(run("--include=" + meanwhile, "--output=json").exits(0).values("topicId"))
                .containsOnly(meanwhile);
    }

    /** Tiers a further topic, with one segment for each time, and returns its id. */
    private String uploadedAt(String topic, long... timesMs) {
        var key = new PartitionKey(Shell.CLUSTER, new UUID(2, Arrays.hashCode(timesMs) + topic.hashCode()), 0);
        for (int i = 0; i < timesMs.length; i++) {
            eventMs = timesMs[i];
            tier(key, topic, 100L * i, row -> row, SegmentState.COPY_SEGMENT_FINISHED);
        }
        return TextualId.of(key.topicId());
    }

    private static String idOf(String topic) {
        return TextualId.of(new UUID(1, topic.hashCode()));
    }

    @Test
    void aCompactedTopicKeepsItsSegmentsOnlyIfTheyAreNewerThanTheBackup() {
        tier(Shell.CLUSTER, "payments", 0);
        String backup = backupOfPayments(Map.of("cleanup.policy", "compact"), new SettingsBackup.Log(0, 150));
        assertThat(run(backup, "--output=json").exits(0).values("segments")).containsExactly("1", "0");
        assertThat(run(backup, "--include=payments", "--output=json").exits(0).values("segments"))
                .containsExactly("1", "1");

        eventMs = BACKUP_MS + 1;
        tier(Shell.CLUSTER, "payments", 100);
        assertThat(run(backup, "--output=json").exits(0).values("segments")).containsExactly("1", "2");
    }

    @Test
    void anEmptyPartitionStopsThePlanOnlyIfTheBackupShowsThatItWasTiered() {
        Map<String, String> tiered = Map.of("remote.storage.enable", "true");
        run(backupOfPayments(tiered, new SettingsBackup.Log(0, 420))).exits(0);

        var log = new SettingsBackup.Log(0, 420, 416);
        assertThat(followTheLastLine(
                                "--accept-later-start", "payments-0 (offsets 0 to 415)", backupOfPayments(tiered, log))
                        .values("nextOffset"))
                .containsExactly("100", "416");
        run(backupOfPayments(Map.of("retention.ms", "3600000"), log)).exits(0);
    }

    @Test
    void anEmptyPartitionStopsThePlanIfItsRowsWereRetiredAndNotIfTheyExpired() {
        SegmentState[] ended = {
            SegmentState.COPY_SEGMENT_FINISHED,
            SegmentState.DELETE_SEGMENT_STARTED,
            SegmentState.DELETE_SEGMENT_FINISHED
        };
        tier(PAYMENTS, "payments", 0, row -> row, ended);
        run().exits(0);
        run(backupOfPayments(new SettingsBackup.Log(0, 120, 100))).exits(0);

        actor = Actor.REPAIR;
        tier(PAYMENTS, "payments", 100, row -> row, ended);
        followTheLastLine("--accept-later-start", "payments-0 (offsets 100 to 199)");
        run(backupOfPayments(new SettingsBackup.Log(0, 120))).exits(1);
    }

    @Test
    void lastSegmentsThatTheBackupSawAreMissed() {
        tier(Shell.CLUSTER, "payments", 0);

        followTheLastLine(
                "--accept-gaps",
                "payments-0 (offsets 100 to 299)",
                backupOfPayments(new SettingsBackup.Log(0, 320, 300)));
    }

    @Test
    void groupsBeforeAGapDoNotStopThePlan() {
        tier(Shell.CLUSTER, "orders", 200);
        groups.put("slow", List.of(new SettingsBackup.Position("orders", 0, 99, -1, "")));
        groups.put("waiting", List.of(new SettingsBackup.Position("orders", 0, 100, -1, "")));

        assertThat(followTheLastLine("--accept-gaps", "orders-0 (offsets 100 to 199)", backupOfPayments())
                        .err())
                .contains("given up after the first segment: orders-0 (offsets 100 to 199)");
    }

    @Test
    void tooFewBrokersStopThePlan() {
        replicationFactor = 3;

        followTheLastLine("--accept-fewer-replicas", "payments (3)", backupOfPayments());
    }

    @Test
    void aTopicThatHasGrownSinceTheBackupNeedsItsNumberOfPartitions() {
        tier(Shell.CLUSTER, "payments", 2, 0);
        String backup = backupOfPayments();

        followTheLastLine("--partitions=payments=3", "at least this many partitions", backup);
        assertThat(run(backup, "--partitions=payments=4").exits(0).err()).contains("partitions: 5");
        assertThat(run(backup, "--partitions=payments=2").exits(2).err()).contains("at least 3");
        assertThat(run(backup, "--partitions=paymnets=4").exits(2).err()).contains("paymnets");
    }

    @Test
    void aBackupOfFormat2NeedsTheNamesOfTheShareGroups() throws IOException {
        tier(Shell.CLUSTER, "payments", 0);

        String backup = releasedBackupOfPayments();

        assertThat(run(backup, "--exclude=orders").exits(1).err())
                .as("a last line that can be pasted would lose their records")
                .endsWith("name the groups in --share-groups, so that they receive all records again.\n");

        run(backup, "--exclude=orders", "--share-groups=workers").exits(0);
        run(backup, "--exclude=orders", "--share-groups=none").exits(0);
    }

    @Test
    void aBadLineOfTheScramFileIsNamedInThePreview() throws IOException {
        Path users = Files.write(
                directory.resolve("users"),
                List.of("SCRAM-SHA-256=[name=ada,password=first]", "", "SCRAM-SHA-256=[name=bob,pasword=second]"));

        assertThat(run(backupOfPayments(), "--scram-file=" + users).exits(2).err())
                .contains("line 3 of " + users)
                .doesNotContain("second");
    }

    @Test
    void aClusterThatIsTooLargeIsRefusedInThePreview() {
        assertThat(run(backupOfPayments(), "--partitions=payments=100000,orders=20000", "--columns=topic")
                        .exits(1)
                        .err())
                .containsIgnoringWhitespaces("limit is 8,388,608");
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
                        Map.of(),
                        List.of()));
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
        setState(ClusterState.RECOVERING, CatalogueCondition.RECOVERY_UNFINISHED, Shell.NOW);

        assertThat(run("--yes", "--no-bucket-check").exits(1).err()).contains("may lack segments");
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

        assertThat(followTheLastLine("--accept-gaps", "orders-0 (offsets 100 to 199)")
                        .err())
                .containsIgnoringWhitespaces("until you run 'shelfmark repair --retire TOPIC' there: orders");
    }

    @Test
    void gapNeedsNoSecondAcceptanceIfItWasGivenUpInThisLog() {
        tier(Shell.CLUSTER, "orders", 200);
        AuditFixture rows = new AuditFixture(
                shell.store(), new PartitionKey(Shell.CLUSTER, new UUID(1, "orders".hashCode()), 0), "orders");
        rows.put(AuditFixture.givenUp(5, 100, 199));
        followTheLastLine("--accept-gaps", "orders-0 (offsets 100 to 199)");

        rows.put(AuditFixture.givenUp(0, 100, 199));

        assertThat(run().exits(0).err())
                .containsIgnoringWhitespaces("given up in the lost cluster: orders-0 (offsets 100 to 199)");
    }

    @Test
    void laterLogStartIsRefusedUnlessAccepted() {
        tier(Shell.CLUSTER, "payments", 500);
        String backup = backupOfPayments(new SettingsBackup.Log(0, 600));

        Shell.Result refused = run(backup, "--yes", "--output=json").exits(1);

        assertThat(refused.err()).containsIgnoringWhitespaces("payments-0 (offsets 0 to 499)");
        assertThat(refused.out()).containsIgnoringWhitespaces("\"lostAtLeast\": 500");
        run(backup, "--accept-later-start").exits(0);
        run(backupOfPayments(new SettingsBackup.Log(550, 600))).exits(0);
        run(backupOfPayments(SettingsBackup.Log.UNKNOWN), "--include=payments").exits(1);
        run(backupOfPayments(SettingsBackup.Log.UNKNOWN), "--include=payments", "--accept-later-start")
                .exits(0);
    }

    @Test
    void anUnknownLogStartStopsThePlanOnlyIfTheLogHasSegments() {
        run(backupOfPayments(SettingsBackup.Log.UNKNOWN)).exits(0);
        tier(Shell.CLUSTER, "payments", 0);

        followTheLastLine(
                "--include=payments", "lack a log start offset", backupOfPayments(SettingsBackup.Log.UNKNOWN));
        run(backupOfPayments(SettingsBackup.Log.withoutEnd(5))).exits(0);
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
        run(backupOfPayments(Map.of(key, limit), SettingsBackup.Log.UNKNOWN), "--include=payments")
                .exits(exit);
    }

    @Test
    void lossesAtTheStartInTheMiddleAndAtTheEndAddUp() {
        tier(Shell.CLUSTER, "payments", 500);
        tier(Shell.CLUSTER, "payments", 620);
        String backup = backupOfPayments(new SettingsBackup.Log(200, 721), new SettingsBackup.Log(0, 40));

        Shell.Result accepted = run(backup, "--accept-gaps", "--output=json").exits(0);

        assertThat(accepted.out()).containsIgnoringWhitespaces("\"lostAtLeast\": 321");
        run(backup, "--accept-later-start").exits(1);
    }

    /** Uploads segments of 100 offsets to "payments". */
    private void tierPayments(int epoch, long uploadedMs, long... starts) {
        for (long start : starts) {
            UUID id = UUID.randomUUID();
            write(
                    PAYMENTS,
                    "payments",
                    List.of(
                            new MetadataEvent.AddSegment(
                                    SegmentRecord.builder(id, start, start + 99, LeaderEpochs.of(epoch, start))
                                            .build()),
                            new MetadataEvent.UpdateSegment(
                                    id, SegmentState.COPY_SEGMENT_FINISHED, null, actor, uploadedMs)));
        }
    }

    /** Runs each command that a refusal has printed. */
    private List<Shell.Result> follow(Shell.Result refusal) {
        return refusal.exits(1)
                .err()
                .lines()
                .map(String::strip)
                .filter(line -> line.startsWith("shelfmark restore cluster"))
                .map(line -> shell.run(line.substring("shelfmark ".length()).split(" ", -1)))
                .toList();
    }

    @Test
    void eachLogOfAPartitionThatHasStartedAgainGetsItsCommand() {
        tierPayments(0, BACKUP_MS - 1, 500, 600, 700);
        tierPayments(1, 10_000, 0, 100);
        tierPayments(2, 20_000, 0);
        groups.put("billing", List.of(new SettingsBackup.Position("payments", 0, 850, 0, "")));
        String backup = backupOfPayments(new SettingsBackup.Log(550, 850, 800));

        List<Shell.Result> plans = follow(run(backup, "--output=csv", "--columns=topic,startOffset,nextOffset"));

        assertThat(plans)
                .map(plan ->
                        String.join(" ", plan.exits(0).out().lines().skip(1).toList()))
                .containsExactly(
                        "orders,0,100 payments,550,800", "orders,0,100 payments,0,200", "orders,0,100 payments,0,100");
        assertThat(plans.get(0).err()).contains("other logs are left out", "had already read some of the lost records");
        assertThat(plans.get(1).err()).contains("groups that start at the beginning of some partitions");
        run(backup, "--exclude=payments").exits(0);
    }

    /** The new log has outgrown the old one, so the backup's offsets look plausible. */
    @Test
    void aBackupOfALaterLogDoesNotPassForOneOfTheEarlierLog() {
        tierPayments(0, 100, 0);
        tierPayments(1, 200, 0, 100);
        String backup = backupOfPayments(new SettingsBackup.Log(0, 250, 200));

        List<Shell.Result> plans = follow(run(backup));

        assertThat(plans.get(0).exits(1).err()).contains("may date from after the loss", "--trust-backup");
        plans.get(1).exits(0);
    }

    @Test
    void anUncleanElectionLeavesOneLog() {
        tierPayments(0, 100, 0, 100, 200);
        tierPayments(1, 200, 100);

        assertThat(run("--output=json").exits(0).values("nextOffset")).containsExactly("100", "200");
    }

    private String backupOfPayments() {
        return backupOfPayments(new SettingsBackup.Log(0, 0));
    }

    private String backupOfPayments(SettingsBackup.Log... logs) {
        return backupOfPayments(Map.of(), logs);
    }

    /** Saves "payments" as described, and "orders" with its one segment. */
    private String backupOfPayments(Map<String, String> config, SettingsBackup.Log... logs) {
        var topics = List.of(
                new SettingsBackup.Topic(
                        "orders",
                        idOf("orders"),
                        1,
                        Map.of(),
                        Set.of(),
                        List.of(new SettingsBackup.Log(0, 100)),
                        List.of()),
                new SettingsBackup.Topic(
                        "payments", idOf("payments"), replicationFactor, config, Set.of(), List.of(logs), List.of()));
        Path file = directory.resolve("settings.json");
        JsonFile.write(
                new ResultFile("--file", file),
                new SettingsBackup(
                        JsonFile.VERSION,
                        Shell.CLUSTER,
                        "",
                        BACKUP_MS,
                        topics,
                        List.of(),
                        List.of(),
                        groups,
                        Map.of(),
                        Map.of(),
                        List.of()));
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

    private static SettingsBackup saved(String address) {
        var topics = List.of(new SettingsBackup.Topic(
                "orders", idOf("orders"), 1, Map.of(), Set.of(), List.of(new SettingsBackup.Log(0, 100)), List.of()));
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
                Map.of(),
                List.of());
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
