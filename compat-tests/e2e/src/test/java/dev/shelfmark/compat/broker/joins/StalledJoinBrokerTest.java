package dev.shelfmark.compat.broker.joins;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static dev.shelfmark.compat.broker.joins.ReplicasCommandLine.replicasOf;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.GuideShell;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.StalledJoins;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.assumptions.ClusterUnderTest;
import dev.shelfmark.compat.broker.assumptions.KafkaVersionsBrokerTest;
import dev.shelfmark.compat.broker.monitor.Accidents;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.remote.StorageControl;
import dev.shelfmark.compat.remote.StoragePoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Broker 2 of three gets replicas while it cannot read the bucket, and is restarted to correct that. */
@Tag("long-commands")
@Order(1) // It takes long, and would otherwise run on its own at the end.
@Timeout(1200)
@ParameterizedClass(name = "{0}")
@MethodSource("clusters")
final class StalledJoinBrokerTest {

    private static final int PER_EPOCH = 200;
    private static final int RECORDS = 3 * PER_EPOCH;
    private static final String PROTECTION = "rlmm.config.retention.protection.enable";

    private final ClusterUnderTest shared;
    private final Map<TieredTopic, Ledger> ledgers = new HashMap<>();
    private Broker late;
    private StalledJoins joins;
    private GuideShell shell;
    private ReplicasCommandLine replicas;

    @TempDir
    private Path directory;

    StalledJoinBrokerTest(ClusterUnderTest shared) {
        this.shared = shared;
    }

    static Stream<ClusterUnderTest> clusters() {
        return KafkaVersionsBrokerTest.namedOr("4.4.0,3.9.2")
                .map(kafka -> new ClusterUnderTest(kafka, "stalled-join", StalledJoinBrokerTest::start));
    }

    private static TestCluster start(ClusterUnderTest parts) {
        return TestCluster.builder()
                .kafka(parts.kafka())
                .brokers(3)
                .twoLogDirectories()
                // So that a kill always comes before the next checkpoint.
                .brokerConfig("log.flush.start.offset.checkpoint.interval.ms", "3600000")
                .catalogue(parts.catalogue().brokerProperties())
                .startAsNew(parts.catalogue());
    }

    @BeforeEach
    void startBrokers() {
        SkippedBackEnds.abortIfNamed("postgres");
        late = shared.withAllBrokers().broker(2);
        joins = new StalledJoins(late);
        shell = new GuideShell(shared.cluster(), shared.kafka(), directory);
        replicas = new ReplicasCommandLine(shell, "*");
    }

    @AfterEach
    void deleteTopics() {
        ledgers.values().forEach(Ledger::close);
        ledgers.keySet().forEach(TieredTopic::delete);
    }

    @Test
    void lateLeadersDeleteNothingAndOneCommandCuresTheBroker() throws IOException {
        TieredTopic busy = inThreeEpochs("busy", 1, 3);
        TieredTopic idle = fullyTiered(inThreeEpochs("idle", 1, 3));
        TieredTopic moved = inThreeEpochs("moved", 1, 2);
        TieredTopic alone = inThreeEpochs("alone", 1, 3);
        TieredTopic unproven = inThreeEpochs("unproven", 1, 3);
        TieredTopic joinedInAHurry = inThreeEpochs("hurried", 1, 3);
        List<TieredTopic> led = List.of(busy, idle, moved, alone);
        List.of(busy, moved).forEach(topic -> topic.configure("min.insync.replicas", "2"));
        joins.reassign(alone, 2);
        becomeLate(List.of(busy, idle, unproven), moved);
        alone.awaitInSync(0, Set.of(2));

        awaitWarning("late follower of 4 partitions (busy-0, idle-0, moved-0, and others");
        assertThat(late.logLines("(busy-0, idle-0, moved-0, unproven-0)")).isNotEmpty();

        Map<TieredTopic, Set<String>> objects = objectsOf(led);
        electLate(busy, idle, moved);
        List.of(busy, moved, alone).forEach(topic -> ledger(topic).write(PER_EPOCH));
        awaitWarning("late leader of 4 partitions");
        // The kill follows this healthy join at once, and must not make it one of the late replicas below.
        joinedInAHurry.moveTo(0, List.of(1, 3, 2));
        killAndRestart();
        electLate(busy, idle, moved);
        awaitWarning("late leader of 4 partitions");
        assertThat(replicas.list()).hasSize(5).allMatch(row -> row.endsWith(",0,2,late"));
        assertThat(led).allSatisfy(topic -> assertThat(topic.offsets(0).start()).isZero());
        objects.forEach((topic, before) -> assertThat(topic.remoteSegments(0)).containsAll(before));
        assertThat(alone.remoteSegments(0)).isEqualTo(objects.get(alone));

        StorageControl storage = shared.cluster().broker(1).storage().of(unproven.name());
        storage.failAt(StoragePoint.BEFORE_READ);
        String messages = replicas.cure().exits(1).output();
        storage.release(StoragePoint.BEFORE_READ);
        assertThat(messages)
                .contains(
                        "cannot cure unproven-0: broker 1 leads, but does not serve offset 0",
                        "cannot cure alone-0: no replica is whole",
                        "cured 3 of 5 partitions");
        assertThat(replicasOf(unproven)).contains(2);
        saveAndGiveUpTheEarlierRecords(alone, messages);
        replicas.cure().exits(0);

        eventually(
                "the spare replica to go", () -> assertThat(replicasOf(moved)).containsExactly(2, 1));
        for (TieredTopic topic : List.of(busy, idle, moved, unproven, joinedInAHurry)) {
            electLate(topic);
            assertTiers(topic);
            assertThat(topic.offsets(0).start()).isZero();
            assertThat(ledger(topic).verify().records()).isEqualTo(ledger(topic).size());
        }
        shelfmark("check --topic busy").exits(0);
        assertThat(joins.notes()).isEmptyFile();
    }

    /** The leader then answers the fetcher's old offset with "out of range", so Kafka gives up the join by itself. */
    @Test
    void aReplicaThatADeletionHasMadeLateWaitsToo() {
        TieredTopic topic = inThreeEpochs("overtaken", 1, 3);
        joins.reassign(topic, 1, 3, 2);
        Accidents.deleteRecordsBefore(topic, 1);
        topic.awaitInSync(0, Set.of(1, 2, 3));
        joins.correctAccess(topic);

        electLate(topic);
        awaitWarning("late leader of 1 partition (overtaken-0)");

        topic.lead(0, 1, List.of(1, 3, 2));
        assertThat(topic.offsets(0).start()).isEqualTo(1);
        assertThat(ledger(topic).verify(1, "read_uncommitted").records()).isEqualTo(RECORDS - 1);
    }

    @Test
    void anAdditionalReplicaRescuesAPartitionWhoseLateLeaderHadFollowedForLong() throws IOException {
        TieredTopic topic = inThreeEpochs("rescued", 1, 3);
        joins.reassign(topic, 1, 3, 2);
        restartWithAccess();
        topic.awaitInSync(0, Set.of(1, 2, 3));
        assertTiers(topic);
        eventually(
                "the late replica's local retention",
                () -> assertThat(late.baseOffsets(topic.partition(0))).allMatch(offset -> offset > RECORDS));
        topic.moveTo(0, List.of(2));

        replicas.cure().exits(0);

        assertThat(replicasOf(topic)).containsExactly(2);
        assertThat(ledger(topic).verify().records()).isEqualTo(RECORDS + PER_EPOCH);
    }

    private void saveAndGiveUpTheEarlierRecords(TieredTopic topic, String messages) throws IOException {
        for (String command : List.of("check", "dump", "segments")) {
            replicas.runAdvised(messages, "shelfmark " + command, auditorsFile(), late);
        }
        shell.run(ReplicasCommandLine.advised(messages, "kafka-delete-records.sh"));

        assertTiers(topic);
        int saved = Files.readAllLines(directory.resolve(topic.partition(0) + ".jsonl"))
                .size();
        assertThat(topic.offsets(0).start()).isEqualTo(saved);
        assertThat(saved + ledger(topic).verify(saved, "read_uncommitted").records())
                .isEqualTo(ledger(topic).size());
    }

    @Test
    void withoutTheProtectionTheSameHistoriesLoseRecords() throws IOException {
        TieredTopic busy = inThreeEpochs("lost-busy", 1, 3);
        TieredTopic idle = fullyTiered(inThreeEpochs("lost-idle", 1, 3));
        TieredTopic moved = inThreeEpochs("lost-moved", 1, 2);
        Path versions = Files.createDirectory(directory.resolve("versions"));
        copyMissing(Accidents.objectsOf(idle), versions);
        late.configure(PROTECTION, "false");
        try {
            becomeLate(List.of(busy, idle), moved);

            electLate(busy, idle, moved);

            busy.await(0, "shortened", now -> now.start() > PER_EPOCH);
            moved.await(0, "shortened", now -> now.start() > PER_EPOCH);
            idle.await(0, "emptied", now -> now.start() == RECORDS);
            eventually(
                    "the objects to go",
                    () -> assertThat(idle.remoteSegments(0)).isEmpty());
            String suspects = shell.run("cp '" + late.log() + "' server.log\n"
                    + GuideShell.block("troubleshooting.md", "cache truncation"));
            for (TieredTopic topic : List.of(busy, idle, moved)) {
                assertThat(suspects).containsPattern(topic.partition(0) + ".*Incremented log start offset");
            }
            assertThat(asInTheGuide("troubleshooting.md", "history", idle)
                            .exits(0)
                            .output())
                    .contains("broker id: 2");
            copyMissing(versions, Accidents.objectsOf(idle));
            TieredTopic restored =
                    shared.create(TopicSpec.named("restored", 1).with("internal.segment.bytes", "104857600"));
            shelfmark("restore topic --broker-config " + late.propertiesFile()
                            + " --to restored --yes --topic lost-idle")
                    .exits(0);
            assertThat(restored.offsets(0).end()).isEqualTo(RECORDS);
            restored.delete();
        } finally {
            late.unset(PROTECTION);
            shared.cluster().restart(late);
        }
    }

    /** The deletion ends exactly where the replica has joined, so the files look just like those of a late replica. */
    @Test
    void aReplicaThatHasJoinedGoesOnAlthoughAKillUndoesADeletion() throws IOException {
        TieredTopic topic = inThreeEpochs("healthy", 1, 3);
        long joinedAt = topic.offsets(0).localStart();
        topic.moveTo(0, List.of(2));
        eventually("the note to go", () -> assertThat(joins.notes()).isEmptyFile());
        Set<String> objects = topic.remoteSegments(0);
        StorageControl storage = late.storage().of(topic.name());
        storage.failAt(StoragePoint.BEFORE_DELETE);
        Accidents.deleteRecordsBefore(topic, joinedAt);
        assertThat(replicas.list()).isEmpty();

        killAndRestart();

        assertTiers(topic);
        assertThat(replicas.list()).containsExactly("healthy,0,2,late");
        storage.release(StoragePoint.BEFORE_DELETE);
        eventually(
                "retention to run",
                () -> assertThat(topic.remoteSegments(0).containsAll(objects)).isFalse());
    }

    @Test
    void cancellingAStalledJoinOrMoveLeavesNoNote() throws IOException {
        TieredTopic joined = inThreeEpochs("cancelled-join", 1, 3);
        TieredTopic moved = inThreeEpochs("cancelled-move", 1, 2);
        joins.reassign(joined, 1, 2);
        Path disk = joins.moveToTheOtherDisk(moved).getParent();
        assertThat(joins.notes()).content().contains(joined.name(), moved.name());
        openSegmentsAsTheLateBroker(joined).exits(1);

        shell.run(ReplicasCommandLine.advised(replicas.cure().exits(1).output(), "kafka-reassign-partitions.sh"));
        Files.writeString(
                directory.resolve("move.json"),
                "{\"version\":1,\"partitions\":[{\"topic\":\"cancelled-move\",\"partition\":0,\"replicas\":[1,2],"
                        + "\"log_dirs\":[\"any\",\"" + disk + "\"]}]}");
        shell.run(
                "kafka-reassign-partitions.sh --bootstrap-server broker:9092 --reassignment-json-file move.json --cancel");

        eventually("the notes to go", () -> assertThat(joins.notes()).isEmptyFile());
        assertThat(replicasOf(joined)).containsExactlyInAnyOrder(1, 3);
        joins.correctAccess(joined);
        eventually(
                "a clean check",
                () -> assertThat(openSegmentsAsTheLateBroker(joined))
                        .matches(result -> result.exit() == 0 && result.output().contains("only opened")));
    }

    private TieredTopic inThreeEpochs(String name, int first, int second) {
        TieredTopic topic = shared.create(TopicSpec.named(name, first, second));
        ledgers.put(topic, new Ledger(topic, 0));
        for (List<Integer> replicas : List.of(List.of(first, second), List.of(second, first), List.of(first, second))) {
            topic.lead(0, replicas.get(0), replicas);
            assertTiers(topic);
        }
        return topic;
    }

    private void assertTiers(TieredTopic topic) {
        ledger(topic).write(PER_EPOCH);
        topic.awaitTiered(0);
    }

    private static TieredTopic fullyTiered(TieredTopic topic) {
        topic.configure("local.retention.ms", "1000");
        topic.await(0, "tiered although it is idle", now -> now.localStart() == now.end());
        topic.configure("local.retention.ms", "-2");
        return topic;
    }

    private void becomeLate(List<TieredTopic> joined, TieredTopic moved) {
        joined.forEach(topic -> joins.reassign(topic, 1, 3, 2));
        Path folder = joins.moveToTheOtherDisk(moved);
        restartWithAccess();
        joined.forEach(topic -> topic.awaitInSync(0, Set.of(1, 2, 3)));
        eventually("the move to end", () -> assertThat(folder).exists());
    }

    private void restartWithAccess() {
        late.stop();
        ledgers.keySet().forEach(joins::correctAccess);
        shared.withAllBrokers();
    }

    private void killAndRestart() {
        late.kill();
        shared.cluster().awaitDown(late);
        shared.withAllBrokers();
    }

    private void electLate(TieredTopic... topics) {
        for (TieredTopic topic : topics) {
            topic.lead(
                    0,
                    2,
                    Stream.concat(Stream.of(2), replicasOf(topic).stream())
                            .distinct()
                            .toList());
        }
    }

    private static Map<TieredTopic, Set<String>> objectsOf(List<TieredTopic> topics) {
        return topics.stream().collect(Collectors.toMap(Function.identity(), topic -> topic.remoteSegments(0)));
    }

    private Ledger ledger(TieredTopic topic) {
        return Objects.requireNonNull(ledgers.get(topic));
    }

    private void awaitWarning(String words) {
        eventually(
                "the warning",
                () -> assertThat(shelfmark("check --no-probe --output csv")
                                .output()
                                .lines())
                        .anySatisfy(
                                line -> assertThat(line).contains("SAFEGUARD_OFF", ",error,", "broker 2: ", words)));
    }

    private static void copyMissing(Path from, Path to) throws IOException {
        for (String name : FileTrees.names(from)) {
            if (!Files.exists(to.resolve(name))) {
                Files.copy(from.resolve(name), to.resolve(name));
            }
        }
    }

    private ShelfmarkCommand.Result asInTheGuide(String page, String beginning, TieredTopic topic) throws IOException {
        String line = Pattern.compile("shelfmark (" + beginning + "[^`\n]*)")
                .matcher(GuideShell.page(page))
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
        return shelfmark(line.replace("orders --partition 7", topic.name() + " --partition 0")
                .replace("broker:9092", shared.cluster().bootstrapServers())
                .replaceFirst("\\S*server.properties", late.propertiesFile().toString()));
    }

    private ShelfmarkCommand.Result openSegmentsAsTheLateBroker(TieredTopic topic) {
        return shelfmark("check --verify-keys --topic " + topic.name() + " --broker-config " + late.propertiesFile());
    }

    private ShelfmarkCommand.Result shelfmark(String arguments) {
        String line = arguments + " --config " + auditorsFile();
        ShelfmarkCommand.Result result = ShelfmarkCommand.inProcess(Clock.systemUTC(), line.split(" ", -1));
        System.out.println("$ shelfmark " + arguments + "\n" + result.output());
        return result;
    }

    private Path auditorsFile() {
        Path file = directory.resolve("auditor.properties");
        Map<String, String> settings = new HashMap<>(shared.catalogue().auditorSettings());
        settings.put("kafka.bootstrap.servers", shared.cluster().bootstrapServers());
        FileTrees.writeProperties(file, settings);
        return file;
    }
}
