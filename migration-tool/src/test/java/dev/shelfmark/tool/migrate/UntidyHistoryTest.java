package dev.shelfmark.tool.migrate;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.BridgedBrokers;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.check.TieredCluster;
import dev.shelfmark.tool.migrate.brokerfile.TrustedFilesTest;
import dev.shelfmark.tool.support.cluster.CutoverMarker;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.ReadProbe;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicIdPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A migration of a history in which Kafka's own manager has already done some damage. */
@Execution(ExecutionMode.CONCURRENT)
@Timeout(180)
final class UntidyHistoryTest extends TieredCluster {
    private static final Pattern ADVISED = Pattern.compile("'shelfmark ([^']+)'");
    private static final String OFF = "remote.storage.enable=false";

    private final TopicIdPartition partition =
            new TopicIdPartition(KafkaMapping.uuid(orders.key().topicId()), 7, TOPIC);

    @AutoClose
    private final BridgedBrokers brokers = new BridgedBrokers(shell.provider.database, 1);

    UntidyHistoryTest(@TempDir Path directory) throws IOException {
        super(directory);
        brokers.time = Shell.NOW;
        shell.brokers.probeResults =
                probed -> state() == ClusterState.RECOVERING ? ReadProbe.Result.NOT_READY : ReadProbe.Result.READ;
        shell.configure("kafka.bootstrap.servers=broker:9092");
    }

    private Result migrate(String more) {
        return shell.runConfigured("migrate --skipped-events " + directory.resolve("skipped") + more);
    }

    private SegmentRecord tier(long start, long end) {
        SegmentRecord segment = segment(start, end);
        shell.brokers.report(partition, segment, COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED);
        return segment;
    }

    private void delete(SegmentRecord segment) {
        shell.brokers.report(partition, segment, DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED);
    }

    private TopicInfo configure(String... settings) {
        TopicInfo topic = MemoryBrokers.tiered(TOPIC, settings);
        shell.brokers.topics.put(partition.topicId(), topic);
        return topic;
    }

    /** Lets the leader of a partition of the topic report a log from offset 0, of which some part is on disk. */
    private void leaderHas(int number, long localStart, long latestTiered, TopicInfo topic) {
        TopicIdPartition id = new TopicIdPartition(partition.topicId(), number, TOPIC);
        shell.brokers.localStarts.put(id, localStart);
        shell.brokers.latestTiered.put(id.topicPartition(), latestTiered);
        shell.brokers.logs.put(
                id,
                new PartitionLog(
                        id.topicPartition(),
                        topic,
                        1,
                        0,
                        localStart,
                        900,
                        900,
                        OptionalLong.empty(),
                        OptionalLong.of(-1)));
    }

    private void nameTheBucket() throws IOException {
        shell.configure("bucket=" + bucket, "bucket.prefix=prod");
    }

    /** Returns the commands that a line of a result advises, without the program's name. */
    private static List<String> advice(Result result, String inLine) {
        return result.err()
                .lines()
                .filter(line -> line.contains(inLine))
                .flatMap(line -> ADVISED.matcher(line).results())
                .map(match -> match.group(1))
                .toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void offsetsAreWithdrawnByTheCutoverIfTieringIsOff(boolean goesOffAfterTheImport) {
        SegmentRecord segment = tier(0, 99);
        if (goesOffAfterTheImport) {
            migrate(" --import-only").exits(0);
        }
        delete(segment);
        configure(OFF);

        assertThat(migrate(" --prepare-only").exits(0).notes())
                .anyMatch(note -> note.contains("leave tiering off for orders"));
        assertThat(orders.summary().highestOffsets()).containsEntry(2, 99L);

        assertThat(migrate(" --yes").exits(0).warnings())
                .anyMatch(line -> line.contains(TOPIC)
                        && line.contains("local.retention.bytes to -2")
                        && line.contains("KafkaTopic"));
        assertThat(orders.summary().highestOffsets()).isEmpty();

        shell.runConfigured("rollback --yes").exits(0);
        migrate(" --yes").exits(0);
        assertThat(orders.summary().highestOffsets()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"remote.log.copy.disable=true", "retention.ms=1"})
    void offsetsStayIfRetentionHasEmptiedATieredTopic(String setting) {
        delete(tier(0, 99));
        configure(setting);

        migrate(" --yes").exits(0);

        assertThat(orders.summary().highestOffsets()).containsEntry(2, 99L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aKilledCutoverWithdrawsTheOffsetsWhenItContinues(boolean afterTheWithdrawal) {
        delete(tier(0, 99));
        configure(OFF);
        Runnable kill = () -> {
            if (state() == ClusterState.DRAINING_TO_READY
                    && orders.summary().highestOffsets().isEmpty() == afterTheWithdrawal) {
                throw new MigratingCluster.Killed();
            }
        };
        shell.brokers.onChange = kill;
        shell.provider.afterRecord = afterTheWithdrawal ? kill : () -> {};
        assertThatThrownBy(() -> migrate(" --yes")).isInstanceOf(MigratingCluster.Killed.class);
        shell.brokers.onChange = () -> {};
        shell.provider.afterRecord = () -> {};

        assertThat(migrate(" --yes").exits(0).err()).contains("continuing that cutover", "verified");

        assertThat(orders.summary().highestOffsets()).isEmpty();
    }

    @Test
    void segmentsThatKafkaFailedToDeleteAreRetiredByTheAdvisedCommand() {
        shell.brokers.report(partition, at(Shell.NOW.minusSeconds(1), tier(0, 99)), DELETE_SEGMENT_STARTED);
        configure(OFF);

        Result migrated = migrate(" --yes").exits(0);
        assertThat(migrated.err().lines()).last().asString().contains("leave tiering off for orders");
        assertThat(orders.summary().highestOffsets()).containsEntry(2, 99L);

        // A repair retires rows only if the brokers show that they run the plugin.
        shell.brokers
                .registered
                .keySet()
                .forEach(id -> shell.brokers.settings.put(
                        id,
                        Map.of(
                                "remote.log.metadata.manager.class.name",
                                "dev.shelfmark.CatalogueRemoteLogMetadataManager")));
        shell.runConfigured(advice(migrated, "leave tiering off").get(0)).exits(0);
        assertThat(orders.summary().highestOffsets()).isEmpty();
    }

    @Test
    void aDeletionThatKafkasManagerHasJustBegunIsNoFinding() {
        shell.brokers.report(partition, at(Shell.NOW.minusSeconds(1), tier(0, 99)), DELETE_SEGMENT_STARTED);
        configure(OFF);

        assertThat(shell.run("check", "--bootstrap-server", "broker:9092")
                        .exits(0)
                        .err())
                .contains("1 segment");
    }

    @Test
    void theAdvisedCommandOfKafkasCanLogIn() throws IOException {
        delete(tier(0, 99));
        tier(100, 199);
        leaderHas(7, 0, 199, configure("local.retention.ms=86400000"));
        Path login = Files.writeString(directory.resolve("client.properties"), "security.protocol=SSL");

        assertThat(migrate(" --import-only --command-config " + login).exits(1).nextSteps())
                .singleElement()
                .asString()
                .contains("kafka-configs.sh --bootstrap-server broker:9092 --command-config " + login + " --alter");
    }

    @Test
    void recordsThatOnlyTheDisksHaveAreKeptThereBeforeTieringIsTurnedOff() {
        delete(tier(0, 99));
        SegmentRecord later = tier(100, 199);
        leaderHas(7, 0, 199, configure("local.retention.ms=86400000"));

        Result first = migrate(" --import-only").exits(1);
        assertThat(first.warnings())
                .hasSize(2)
                .contains("warning: offsets 0 to 99 of orders-7 are on the brokers' disks; a restart or a leader"
                        + " change gives them up for good")
                .anyMatch(line -> line.contains("KafkaTopic"));
        assertThat(first.nextSteps()).singleElement().asString().endsWith("local.retention.bytes=-2");

        leaderHas(7, 0, 199, configure());
        Result second = migrate(" --import-only").exits(1);
        assertThat(second.nextSteps()).singleElement().asString().contains(OFF);
        assertThat(second.warnings()).anyMatch(line -> line.contains("KafkaTopic") && line.contains("local retention"));

        delete(later);
        configure(OFF);
        shell.brokers.localStarts.clear();
        migrate(" --yes").exits(0);
        assertThat(orders.summary().highestOffsets()).isEmpty();
    }

    @Test
    void tieringIsNotTurnedOffIfAnotherPartitionHasRecordsOnlyInTheBucket() {
        delete(tier(0, 99));
        leaderHas(7, 0, 99, configure());
        TopicIdPartition other = new TopicIdPartition(partition.topicId(), 8, TOPIC);
        shell.brokers.report(other, segment(0, 99), COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED);
        leaderHas(8, 100, 99, configure());

        Result refused = migrate(" --import-only").exits(1);

        assertThat(refused.nextSteps()).isEmpty();
        assertThat(refused.err()).contains("copying them from orders");
        assertThat(migrate(" --import-only --accept-missing-offsets 100")
                        .exits(0)
                        .warnings())
                .anyMatch(line -> line.contains("on the brokers' disks; a restart"));
    }

    @ParameterizedTest
    @ValueSource(longs = {-1, 400, 1000})
    void tieringIsNotTurnedOffIfAFollowerMayHaveLessThanItsLeader(long follower) {
        delete(tier(0, 99));
        TopicInfo topic = configure();
        leaderHas(7, 0, 99, topic);
        shell.brokers.logs.put(
                partition,
                new PartitionLog(
                        partition.topicPartition(),
                        topic,
                        1,
                        0,
                        0,
                        900,
                        900,
                        OptionalLong.of(1000),
                        OptionalLong.of(-1)));
        shell.brokers.replicas = List.of(1, 2);
        shell.brokers.replicaSizes.put(
                partition.topicPartition(), follower < 0 ? Map.of(1, 1000L) : Map.of(1, 1000L, 2, follower));

        assertThat(migrate(" --import-only").exits(1).err())
                .contains(follower < 1000 ? "copying them from orders" : OFF);
    }

    @Test
    void tieringThatComesBackDuringTheCutoverIsReported() {
        delete(tier(0, 99));
        configure(OFF);
        shell.brokers.onChange = () -> leaderHas(7, 0, 99, configure());

        Result migrated = migrate(" --yes").exits(1);

        assertThat(state()).isEqualTo(ClusterState.READY);
        assertThat(migrated.err()).contains("the cutover is complete", "orders-7 (offsets 0 to 99)");
        assertThat(shell.runConfigured(advice(migrated, "no segment is known").get(0))
                        .exits(1)
                        .out())
                .contains("ONLY_LOCAL");

        assertThat(migrate(" --yes").exits(0).err().lines()).last().asString().contains("'shelfmark check'");
    }

    @ParameterizedTest
    @EnumSource
    void aSilentLeaderDoesNotHideMissingOffsets(OffsetKind missing) {
        tier(100, 199);
        leaderHas(7, 200, 199, configure());
        shell.brokers.unanswered.put(partition.topicPartition(), missing);

        // The end of the log comes with its epochs, which a leader tells even while it withholds its high watermark.
        boolean isKnown = missing == OffsetKind.END;
        assertThat(migrate(" --yes").exits(isKnown ? 1 : 4).err())
                .contains(isKnown ? "orders-7 (offsets 0 to 99)" : "cannot list the offsets of");
        assertThat(state()).isEqualTo(ClusterState.IMPORTING);
    }

    @Test
    void aFailedLookAfterTheCutoverIsOnlyAWarning() {
        delete(tier(0, 99));
        shell.brokers.onChange = () -> {
            leaderHas(7, 0, 99, configure());
            shell.brokers.hang(partition.topicPartition());
        };

        assertThat(migrate(" --yes").exits(0).warnings())
                .anyMatch(line -> line.contains("could not look for missing offsets"));
    }

    @Test
    void anAcceptedGapHoldsUpAGroupOnlyUntilASegmentFollowsIt() {
        tier(0, 99);
        leaderHas(7, 200, 199, configure());
        shell.brokers.groups.commit("billing", partition.topicPartition(), 10);
        shell.brokers.groups.running.add("billing");
        String accept = " --yes --accept-missing-offsets 100";

        assertThat(migrate(accept).exits(1).err()).contains("Wait for the partition's next upload");

        tier(200, 299);
        Result migrated = migrate(accept).exits(0);
        assertThat(migrated.warnings()).anyMatch(line -> line.contains("only after the cutover"));
        assertThat(migrated.nextSteps()).last().asString().contains("'shelfmark repair --retire TOPIC'");
    }

    @Test
    void anAcceptedLossDoesNotCoverALaterOne() {
        tier(100, 199);
        leaderHas(7, 200, 199, configure());
        shell.typed = "yes\n";
        shell.brokers.onTieredOffsets = () -> {
            if (shell.latestErr.toString().contains("Type 'yes'")) {
                shell.logStart(TOPIC, 7, 100, 2);
                leaderHas(8, 0, 49, configure());
            }
        };

        assertThat(migrate(" --accept-missing-offsets 100").exits(1).err())
                .contains("error: no segment is known for 50 tiered offsets: orders-8");
        assertThat(state()).isEqualTo(ClusterState.IMPORTING);

        migrate(" --yes --accept-missing-offsets 50").exits(0);
    }

    @Test
    void eachMissingRangeIsFoundWhereItIs() throws IOException {
        upload(segment(0, 99));
        upload(tier(200, 299));
        upload(tier(400, 499));
        leaderHas(7, 350, 499, configure());
        nameTheBucket();

        assertThat(migrate(" --import-only").exits(1).warnings())
                .map(line -> line.replaceAll("warning: offsets | of orders-7 are", ""))
                .containsExactly(
                        "0 to 99 in the bucket; a restart or a leader change gives them up for good",
                        "100 to 199 neither on the brokers' disks nor in the bucket",
                        "300 to 349 neither on the brokers' disks nor in the bucket",
                        "350 to 399 on the brokers' disks; they will not be uploaded, so local retention deletes them"
                                + " for good");
    }

    @Test
    void aWrongBucketDoesNotProveThatRecordsAreNowhere() throws IOException {
        tier(100, 199);
        leaderHas(7, 200, 199, configure());
        shell.configure("bucket=" + bucket);

        assertThat(migrate(" --import-only").exits(1).warnings())
                .singleElement()
                .asString()
                .contains("perhaps in the bucket");
    }

    @Test
    void aBrokersFileNamesTheBucketOnlyIfNobodyElseCanChangeIt() throws IOException {
        upload(segment(0, 99));
        upload(tier(100, 199));
        leaderHas(7, 200, 199, configure());
        Path file = Files.writeString(directory.resolve("broker.properties"), """
                remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager
                rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage
                rsm.config.storage.root=%s
                rsm.config.key.prefix=prod/
                """.formatted(bucket));
        shell.configure("bucket=" + TrustedFilesTest.chmod(file, "644"));
        assertThat(migrate(" --import-only").exits(1).err()).contains("orders-7 are in the bucket");

        TrustedFilesTest.chmod(file, "664");
        assertThat(migrate(" --import-only").exits(1).err())
                .contains("perhaps in the bucket", "users other than its owner can change " + file.toRealPath());
    }

    @Test
    void theAdvisedCommandsRecoverSegmentsThatTheTopicHasForgotten() throws IOException {
        SegmentRecord forgotten = upload(segment(0, 99));
        upload(tier(100, 199));
        leaderHas(7, 200, 199, configure());
        assertThat(migrate(" --import-only").exits(1).err()).contains("names no bucket");
        nameTheBucket();

        List<String> commands = advice(migrate(" --import-only").exits(1), "error:");

        assertThat(commands).hasSize(2);
        commands.forEach(command -> shell.runConfigured(command).exits(0));
        assertThat(state()).isEqualTo(ClusterState.READY);
        assertThat(state(forgotten)).isEqualTo(COPY_SEGMENT_FINISHED);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theAdvisedCommandsRecoverAMigratedClusterWhoseDatabaseIsEmpty(boolean hasSchema) throws IOException {
        SegmentRecord segment = upload(tier(0, 99));
        CutoverMarker.put(
                shell.brokers, shell.brokers.metadataTopic().describe().orElseThrow(), () -> {});
        leaderHas(7, 100, 99, configure());
        nameTheBucket();
        if (!hasSchema) {
            shell.provider.schemaVersion = 0;
        }

        List<String> commands = advice(migrate(" --yes").exits(1), "error:");

        assertThat(commands).hasSize(hasSchema ? 1 : 2);
        commands.forEach(command -> shell.runConfigured(command).exits(0));
        assertThat(state(segment)).isEqualTo(COPY_SEGMENT_FINISHED);
    }

    @Test
    void staleOffsetsOfATieredTopicAreNamedAlthoughItsLeaderDoesNotCopy() {
        delete(tier(0, 99));
        leaderHas(7, 0, -1, configure("remote.log.copy.disable=true"));

        assertThat(migrate(" --import-only").exits(1).warnings())
                .first()
                .asString()
                .contains("offsets 0 to 99 of orders-7 are on the brokers' disks");
    }
}
