package dev.shelfmark.tool.rollback;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.migrate.brokerfile.TrustedFilesTest;
import dev.shelfmark.tool.migrate.importer.EventDecoder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.server.log.remote.metadata.storage.KafkaCache;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A rollback hands Kafka's own manager nothing that makes it lose records. */
class RollbackLossesTest extends MigratedOrders {
    private static final String EMERGENCY = "--accept-data-loss";
    private static final String GAP = "--accept-missing-offsets=10";
    private static final Pattern LIMIT =
            Pattern.compile("kafka-configs.sh .* --alter --topic orders --add-config retention.bytes=(\\d+)");

    RollbackLossesTest(@TempDir Path directory) throws IOException {
        super(directory);
    }

    private KafkaCache kafkasCache() {
        KafkaCache cache = new KafkaCache(orders);
        EventDecoder decoder = new EventDecoder(unreadable -> false);
        shell.brokers.records().stream()
                .flatMap(record -> decoder.decode(record, reason -> {}).stream())
                .filter(event -> event.metadata().topicIdPartition().equals(orders))
                .forEach(event -> cache.handle(event.metadata()));
        return cache;
    }

    private void assertKafkaHasOnly(List<SegmentRecord> segments) {
        assertThat(now().state()).isEqualTo(ClusterState.BRIDGED);
        assertThat(kafkasCache().segments().keySet().stream().map(KafkaMapping::uuid))
                .containsExactlyInAnyOrderElementsOf(
                        segments.stream().map(SegmentRecord::segmentId).toList());
    }

    private List<UUID> liveRows() {
        List<UUID> ids = new ArrayList<>();
        shell.store().listing().segments(rows.key(), Kept.LIVE).forEach(row -> ids.add(row.segmentId()));
        return ids;
    }

    /** Returns the error, which ends the output. */
    private String assertStopped(Result result) {
        result.exits(1);
        assertThat(now().state()).isEqualTo(ClusterState.READY);
        assertThat(now().migrating()).isFalse();
        assertThat(marked()).hasSize(3);
        return result.err().substring(result.err().indexOf("shelfmark: error"));
    }

    private static String lastLine(Result result) {
        return result.err().lines().reduce("", (earlier, later) -> later);
    }

    private static long advisedLimit(String line) {
        Matcher advice = LIMIT.matcher(line);
        assertThat(advice.find()).as("a command in %s", line).isTrue();
        return Long.parseLong(advice.group(1));
    }

    @Test
    void secondCopiesStayBehindAndTheClusterCanBeMigratedAgain() throws IOException {
        nameTheBucket();
        List<SegmentRecord> kept = tierWithSecondCopies();
        limit(560);

        assertThat(rollback().exits(0).err()).contains("retired 4 second copies (400 B)");

        assertKafkaHasOnly(kept);
        KafkaCache cache = kafkasCache();
        for (long offset = 0; offset < 50; offset++) {
            assertThat(cache.lookup(0, offset)).isPresent();
        }
        assertThat(migrate().exits(0).err()).contains("5 partitions match");
    }

    @Test
    void aDryRunListsTheSecondCopiesAndRetiresNone() throws IOException {
        nameTheBucket();
        tierWithSecondCopies();
        limit(560);

        assertThat(rollback("--dry-run").exits(0).err()).contains("would retire 4 second copies", "orders-0");

        assertThat(liveRows()).hasSize(6);
    }

    @ParameterizedTest
    @ValueSource(strings = {"missing", "truncated"})
    void theOnlyIntactSegmentIsNeverTheOneThatIsRetired(String damage) throws IOException {
        nameTheBucket();
        SegmentRecord damaged = tier(0, 9);
        SegmentRecord intact = tier(0, 9);
        if (damage.equals("missing")) {
            Files.delete(object(damaged, "log"));
        } else {
            Files.write(object(damaged, "log"), new byte[7]);
        }

        rollback().exits(0);

        assertKafkaHasOnly(List.of(intact));
    }

    /** The new leader had the records up to offset 14, and has other records from there on. */
    @Test
    void afterAnUncleanElectionTheLiveSegmentsStay() throws IOException {
        nameTheBucket();
        List<SegmentRecord> all = List.of(
                tier(0, 9), tier(10, 29), tier(10, 14), tier(15, 19, Map.of(1, 15L)), tier(20, 24, Map.of(1, 20L)));
        tier(20, 22, Map.of(1, 20L));
        shell.brokers.epochEnds.putAll(Map.of(0, 15L, 1, 905L));
        limit(310);

        rollback().exits(0);

        assertKafkaHasOnly(all);
        migrate().exits(0);
    }

    /** A second unclean election has brought the first leader back, so epoch 1 is the abandoned one. */
    @Test
    void aSegmentWithAnEpochThatTheLogLacksCoversNothing() throws IOException {
        nameTheBucket();
        SegmentRecord abandoned = tier(0, 19, Map.of(0, 0L, 1, 10L));
        List<SegmentRecord> all = List.of(abandoned, tier(0, 9), tier(10, 29));
        shell.brokers.epochEnds.putAll(Map.of(0, 30L, 1, 30L));

        rollback().exits(0);

        assertKafkaHasOnly(all);
    }

    /** The leader may be a late replica, whose cure brings back the offsets 0 to 11. */
    @Test
    void theOnlyCopyOfRecordsBelowTheLogStartStays() throws IOException {
        nameTheBucket();
        List<SegmentRecord> all = List.of(tier(0, 19), tier(10, 19));
        shell.logStart("orders", 0, 12, 0);

        rollback().exits(0);

        assertKafkaHasOnly(all);
    }

    /** No row has epoch 1, which holds the offsets 10 to 29 of the log. */
    @Test
    void anEpochThatIsNotTieredYetShowsThatASegmentIsAbandoned() throws IOException {
        nameTheBucket();
        List<SegmentRecord> all = List.of(tier(0, 19, Map.of(0, 0L, 2, 10L)), tier(0, 9));
        shell.brokers.epochEnds.putAll(Map.of(0, 10L, 1, 30L, 2, 30L));

        rollback().exits(0);

        assertKafkaHasOnly(all);
    }

    @ParameterizedTest
    @ValueSource(longs = {50, -1})
    void withoutTheBucketItStopsWithALimitThatLetsItPass(long onDisk) {
        tierWithSecondCopies();
        limit(560, onDisk);
        long records = shell.brokers.size();

        assertThat(rollback("--dry-run", "--output=json").exits(1).values("kind"))
                .contains("SECOND_COPIES");
        Result stopped = rollback();
        String last = lastLine(stopped);

        assertThat(assertStopped(stopped)).contains("400 B", "Add the bucket");
        assertThat(advisedLimit(last)).isEqualTo(960);
        assertThat(shell.brokers.size()).isEqualTo(records);
        assertThat(liveRows()).hasSize(6);

        limit(advisedLimit(last), onDisk);
        rollback().exits(0);
    }

    @Test
    void secondCopiesAreNoObstacleWithoutALimit() {
        tierWithSecondCopies();

        assertThat(rollback().exits(0).warnings()).noneMatch(warning -> warning.contains("orders"));
    }

    @Test
    void saysByHowMuchSecondCopiesWillShortenATopicThatIsNotFullYet() {
        tierWithSecondCopies();
        limit(851);

        assertThat(rollback("--dry-run", "--output=json").exits(0).values("kind"))
                .contains("SECOND_COPIES");
        for (Result each : List.of(rollback().exits(0), rollback().exits(0))) {
            assertThat(each.warnings())
                    .filteredOn(warning -> warning.contains("orders-0"))
                    .singleElement()
                    .satisfies(warning -> {
                        assertThat(warning).contains("400 B");
                        assertThat(advisedLimit(warning)).isEqualTo(1251);
                    });
        }
    }

    @Test
    void theBucketCanBeNamedOnTheCommandLine() {
        List<SegmentRecord> kept = tierWithSecondCopies();
        limit(560);

        rollback("--bucket", bucket.toString()).exits(0);

        assertKafkaHasOnly(kept);
    }

    /** The plugin counts both of these segments too, so Kafka's own manager changes nothing. */
    @Test
    void aFullTopicWhoseSegmentsOverlapInPartIsNoObstacle() {
        tier(0, 14);
        tier(10, 29);
        limit(100);

        rollback().exits(0);
    }

    @Test
    void aBucketThatCannotBeReadDoesNotCloseTheWayBack() throws IOException {
        shell.configure("bucket=" + bucket.resolve("missing"));
        tierWithSecondCopies();

        rollback().exits(0);

        assertThat(liveRows()).hasSize(6);
    }

    @Test
    void aBrokersFileNamesTheBucketOnlyIfNobodyElseCanChangeIt() throws IOException {
        tierWithSecondCopies();
        Path file = Files.writeString(bucket.resolveSibling("broker.properties"), """
                remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager
                rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage
                rsm.config.storage.root=%s
                """.formatted(bucket));
        shell.configure("bucket=" + TrustedFilesTest.chmod(file, "644"));
        assertThat(rollback("--dry-run").exits(0).err()).contains("would retire 4");

        TrustedFilesTest.chmod(file, "666");
        assertThat(rollback().exits(0).err()).contains("users other than its owner can change");
        assertThat(liveRows()).hasSize(6);
    }

    /** Its export would evict the longer segment from Kafka's cache, and its deletion would not bring that back. */
    @Test
    void aSecondCopyThatFinishesDuringTheRollbackIsRetiredByTheNextRun() throws IOException {
        nameTheBucket();
        SegmentRecord whole = tier(10, 19);
        shell.provider.beforeRecord = next -> {
            if (next.state() == ClusterState.DRAINING_TO_BRIDGED && liveRows().size() == 1) {
                tier(10, 14);
            }
        };

        assertThat(assertStopped(rollback())).contains("would not find offsets 15 to 19 of orders-0");

        shell.provider.beforeRecord = next -> {};
        rollback().exits(0);
        assertKafkaHasOnly(List.of(whole));
        assertThat(kafkasCache().lookup(0, 17)).isPresent();
    }

    @Test
    void aSecondCopyThatFinishesDuringTheRollbackCountsTowardsTheLimit() {
        tier(0, 9);
        limit(150);
        shell.provider.beforeRecord = next -> {
            if (next.state() == ClusterState.DRAINING_TO_BRIDGED) {
                tier(0, 9);
            }
        };

        assertThat(advisedLimit(assertStopped(rollback()))).isEqualTo(250);
    }

    @Test
    void aSecondCopyInDeletionHidesNothing() {
        tier(0, 19);
        SegmentRecord copy = tier(0, 9);
        rows.put(copy.toBuilder()
                .state(SegmentState.DELETE_SEGMENT_STARTED)
                .finishedVersion(2)
                .build());
        shell.logStart("orders", 0, 12, 0);

        rollback().exits(0);

        assertThat(kafkasCache().lookup(0, 15)).isPresent();
    }

    /** Tiering was turned off and on again, and the old segment's deletion has not finished. */
    @Test
    void onlyKafka39CountsASegmentInDeletion() {
        rows.put(AuditFixture.copy(tier(0, 9), SegmentState.DELETE_SEGMENT_STARTED, 0));
        tier(0, 9);
        limit(150);
        rollback("--dry-run").exits(0);

        shell.brokers.kafka4 = false;
        assertThat(advisedLimit(assertStopped(rollback()))).isEqualTo(250);
    }

    @Test
    void aMetadataTopicWithOneReplicaStopsItOnlyIfTieredTopicsHaveMore() {
        rollback("--dry-run").exits(0);

        shell.brokers.replicas = List.of(1, 2);
        shell.brokers.metadataReplicas = List.of(1);
        assertThat(assertStopped(rollback())).contains("only one replica of __remote_log_metadata");

        rollback(EMERGENCY).exits(0);
    }

    @Test
    void hiddenOffsetsStopEvenTheRehearsalUntilTheyHaveExpired() {
        tier(10, 19);
        tier(10, 14);

        assertThat(assertStopped(rollback("--prepare-only"))).contains("offsets 15 to 19 of orders-0", "bucket");

        shell.logStart("orders", 0, 20, 0);
        rollback().exits(0);
    }

    @Test
    void revivedRowsStopItIfTheyCountTowardsALimit() {
        tier(0, 9);
        tier(10, 19);
        shell.logStart("orders", 0, 10, 0);
        limit(150);
        deadline = "1";

        assertThat(assertStopped(rollback())).contains("1 expired segment (100 B)", "orders-0");

        limit(-1);
        deadline = "60";
        rollback().exits(0);
    }

    @Test
    void itWaitsForADeletionThatIsUnderWay() {
        SegmentRecord expired = tier(0, 9);
        SegmentRecord live = tier(10, 19);
        shell.logStart("orders", 0, 10, 0);
        limit(150);
        Thread broker = new Thread(() -> {
            Deadline.in(Duration.ofMinutes(1))
                    .await(() -> shell.latestErr.toString().contains("waiting: brokers have yet to delete"));
            rows.put(AuditFixture.copy(expired, SegmentState.DELETE_SEGMENT_FINISHED, 0));
        });
        broker.start();

        rollback().exits(0);

        assertKafkaHasOnly(List.of(live));
    }

    /** The segment expires after the command has copied the metadata topic. */
    @Test
    void anOrdinaryExpiryDoesNotHoldUpTheRemovalOfThePlugin() {
        SegmentRecord expired = tier(0, 9);
        tier(10, 19);
        limit(150);
        rollback().exits(0);
        shell.brokers.onLogRanges = () -> {
            if (shell.latestErr.toString().contains("looking for segments")) {
                shell.brokers.onLogRanges = () -> {};
                shell.logStart("orders", 0, 10, 0);
                shell.brokers.report(
                        orders, expired, SegmentState.DELETE_SEGMENT_STARTED, SegmentState.DELETE_SEGMENT_FINISHED);
            }
        };
        deadline = "5";

        Result again = rollback().exits(0);

        assertThat(again.err()).contains("brokers have yet to delete 1 expired segment");
        assertThat(lastLine(again)).contains("remove the plugin");
    }

    @Test
    void oneOptionPassesAllObstaclesWithoutATerminal() {
        tier(0, 9);
        tier(10, 19);
        tier(10, 14);
        shell.logStart("orders", 0, 10, 0);
        limit(100);
        deadline = "1";
        assertThat(rollback().exits(1).err()).contains(EMERGENCY);
        deadline = "60";

        assertThat(String.join("\n", rollback(EMERGENCY).exits(0).warnings()))
                .contains("1 expired segment", "second copies", "would not find offsets 15 to 19");

        assertThat(now().state()).isEqualTo(ClusterState.BRIDGED);
    }

    /** Offsets 10 to 19 are lost, and the group has yet to reach them. */
    private void tierAroundAGap() {
        tier(0, 9);
        tier(20, 29);
        brokers.time = Shell.NOW;
        brokers.beat();
        shell.localStart(rows.key().topicId(), "orders", 0, 30);
        shell.brokers.groups.commit("billing", orders.topicPartition(), 5);
    }

    @ParameterizedTest
    @ValueSource(longs = {5, 10, 19})
    void aGroupBeforeAGapStopsItUntilTheGroupHasReadOn(long offset) {
        tierAroundAGap();
        shell.brokers.groups.commit("billing", orders.topicPartition(), offset);
        long records = shell.brokers.size();

        assertThat(rollback(GAP, "--dry-run", "--output=json").exits(1).values("kind"))
                .contains("GROUP_BEFORE_GAP");
        assertThat(assertStopped(rollback(GAP, EMERGENCY))).contains("Let billing read");
        assertThat(shell.brokers.size()).isEqualTo(records);
        assertThat(shell.brokers.groups.offset("billing", orders.topicPartition()))
                .isEqualTo(offset);

        shell.brokers.groups.commit("billing", orders.topicPartition(), 20);
        rollback(GAP, "--dry-run").exits(0);
        assertThat(lastLine(rollback(GAP).exits(0))).contains("remove the plugin");
    }

    @Test
    void aGroupThatIsResetDuringTheRollbackStopsTheSwitch() {
        tierAroundAGap();
        shell.brokers.groups.commit("billing", orders.topicPartition(), 20);
        shell.provider.beforeRecord = next -> {
            if (next.state() == ClusterState.DRAINING_TO_BRIDGED) {
                shell.brokers.groups.commit("billing", orders.topicPartition(), 0);
            }
        };

        assertThat(assertStopped(rollback(GAP))).contains("back in its earlier state", "Let billing read");
    }

    @Test
    void aSegmentThatIsGivenUpDuringTheRollbackStopsTheSwitch() {
        tierAroundAGap();
        SegmentRecord inner = tier(10, 19);
        shell.provider.beforeRecord = next -> {
            if (next.state() == ClusterState.DRAINING_TO_BRIDGED) {
                rows.put(AuditFixture.copy(inner, SegmentState.DELETE_SEGMENT_FINISHED, 0));
            }
        };

        assertThat(assertStopped(rollback())).contains("back in its earlier state", "Let billing read");
    }

    /** An unclean election at offset 10 has abandoned the rest of the first segment, and the new 10 to 19 are lost. */
    @Test
    void aHalfAbandonedSegmentDoesNotHideAGap() {
        tier(0, 19, Map.of(0, 0L, 1, 15L));
        tier(20, 29, Map.of(2, 20L));
        shell.brokers.epochEnds.putAll(Map.of(0, 10L, 1, 10L));
        brokers.time = Shell.NOW;
        brokers.beat();
        shell.localStart(rows.key().topicId(), "orders", 0, 30);
        shell.brokers.groups.commit("billing", orders.topicPartition(), 5);

        assertThat(assertStopped(rollback(GAP))).contains("Let billing read");

        rollback(GAP, "--accept-skipping", "billing").exits(0);
        assertThat(rollback().exits(1).err()).contains("orders-0 (offsets 10 to 19)");
    }

    /** The log has 10 to 19 in epoch 1, and their segment is lost. Epoch 2 had other records at those offsets. */
    @Test
    void aSegmentOfAnEpochThatTheLogNeverHadDoesNotHideAGap() {
        tier(0, 9);
        tier(10, 19, Map.of(2, 10L));
        tier(20, 29, Map.of(3, 20L));
        shell.brokers.epochEnds.putAll(Map.of(0, 10L, 1, 20L, 3, 30L));
        brokers.time = Shell.NOW;
        brokers.beat();
        shell.localStart(rows.key().topicId(), "orders", 0, 30);
        shell.brokers.groups.commit("billing", orders.topicPartition(), 5);

        assertThat(assertStopped(rollback())).contains("orders-0 (offsets 10 to 19)");
        assertThat(assertStopped(rollback(GAP))).contains("Let billing read");
    }

    /** The new leader has not told its last tiered offset, so the partition summary's 19 stands in for that. */
    @Test
    void recordsThatANewLeaderHasYetToUploadAreNoGap() {
        tier(0, 19);
        shell.brokers.epochEnds.put(0, 10L);
        shell.localStart(rows.key().topicId(), "orders", 0, 5);
        shell.brokers.latestTiered.remove(orders.topicPartition());

        rollback().exits(0);
    }

    @Test
    void aGroupBeforeALastGapCanReadOnAfterTheNextUpload() {
        tierAroundAGap();
        tier(10, 19);
        shell.localStart(rows.key().topicId(), "orders", 0, 40);

        assertThat(assertStopped(rollback(GAP))).contains("Wait for the partition's next upload");

        tier(40, 49);
        assertThat(assertStopped(rollback(GAP))).contains("Let billing read");
    }

    @Test
    void aGroupInAFirstGapOnlyHasToBeMoved() {
        tierAroundAGap();
        shell.logStart("orders", 0, 10, 0);
        shell.brokers.groups.commit("billing", orders.topicPartition(), 12);

        Result stopped = rollback(GAP);
        assertThat(assertStopped(stopped)).contains("Stop billing, and reset");
        assertThat(stopped.err()).contains("must be reset to offset 20");

        shell.brokers.groups.commit("billing", orders.topicPartition(), 20);
        rollback(GAP).exits(0);
    }

    @Test
    void aShareGroupThatCannotPassAGapOnlyHasToBeAccepted() {
        tierAroundAGap();
        shell.brokers.groups.shareGroups.add("billing");
        rollback(GAP, "--accept-skipping", "billing").exits(0);

        assertThat(rollback().exits(1).err()).contains("Accept billing with the option above");

        rollback("--accept-skipping", "billing").exits(0);
    }

    /** Once the cluster is bridged, a group that reads on would skip, so that is no longer the advice. */
    @Test
    void theRemovalOfThePluginIsNotAdvisedWhileAGroupIsBeforeAGap() {
        tierAroundAGap();
        rollback(GAP, "--accept-skipping", "billing").exits(0);

        Result again = rollback().exits(1);

        assertThat(again.nextSteps()).isEmpty();
        assertThat(again.err()).contains("before a gap that ends at offset 20", "Give billing auto.offset.reset=none");
        assertThat(lastLine(rollback("--accept-skipping", "billing").exits(0))).contains("remove the plugin");
    }

    @Test
    void aDryRunSaysThatItCannotSeeEveryGroup() {
        tierAroundAGap();
        shell.brokers.groups.commit("billing", orders.topicPartition(), 20);
        shell.brokers.groups.whyIncomplete = Optional.of("an ACL is missing");

        assertThat(rollback(GAP, "--dry-run").exits(1).out().replaceAll("\\s+", " "))
                .contains("an ACL is missing");
        rollback(GAP, "--accept-skipping", "*").exits(0);
    }

    @Test
    void anEarlierLogStopsItUntilItIsGivenUp() {
        List<SegmentRecord> earlier = List.of(tier(0, 9), tier(10, 19));
        shell.logStart("orders", 0, 0, 3);

        assertThat(rollback("--dry-run", "--output=json").exits(1).out()).contains("EARLIER_LOG");
        assertThat(assertStopped(rollback())).contains("orders-0 (20 offsets in 2 segments)", "lost-disks.md");

        earlier.forEach(row -> rows.put(AuditFixture.copy(row, SegmentState.DELETE_SEGMENT_FINISHED, 0)));
        rollback().exits(0);
    }

    @Test
    void theSegmentsThatAnOldUncleanElectionHasAbandonedDoNotStopIt() {
        tier(20, 29);
        SegmentRecord continuation = tier(10, 19, Map.of(0, 10L, 3, 15L));
        rows.put(continuation.toBuilder()
                .state(SegmentState.DELETE_SEGMENT_FINISHED)
                .finishedVersion(1)
                .build());
        tier(20, 39, Map.of(3, 20L));
        shell.logStart("orders", 0, 20, 3);

        rollback().exits(0);

        assertThat(lastLine(rollback().exits(0))).contains("remove the plugin");
    }

    @Test
    void theRemovalOfThePluginIsNotAdvisedWhileItKeepsAnEarlierLog() {
        tier(0, 9);
        rollback().exits(0);
        shell.logStart("orders", 0, 0, 3);

        Result again = rollback().exits(1);

        assertThat(again.nextSteps()).isEmpty();
        assertThat(again.err()).contains("would at once delete the earlier log of orders-0");
        assertThat(lastLine(rollback(EMERGENCY).exits(0))).contains("remove the plugin");

        String repair = "repair --retire orders --include EARLIER_LOG --yes --bootstrap-server broker:9092";
        assertThat(shell.runConfigured(repair).exits(1).err()).contains("its rows cannot be changed");
        assertThat(again.err().replaceAll("\\s+", " "))
                .containsSubsequence("'shelfmark migrate'", "'shelfmark repair --retire TOPIC --include EARLIER_LOG'");
        migrate().exits(0);
        assertThat(shell.runConfigured(repair).err()).contains("gave up the earlier log of orders-0");
        rollback().exits(0);
        assertThat(lastLine(rollback().exits(0))).contains("remove the plugin");
    }

    @Test
    void aTopicThatThisLoginCannotSeeStopsIt() {
        tier(0, 9);
        shell.brokers.hidden.add("orders");

        assertThat(assertStopped(rollback())).contains("orders", "acls.md");

        shell.brokers.hidden.clear();
        shell.brokers.topics.remove(orders.topicId());
        rollback().exits(0);
    }

    @Test
    void aMetadataTopicThatCanLoseRecordsStopsIt() {
        shell.brokers.uncleanElection = true;

        assertThat(assertStopped(rollback())).contains("unclean.leader.election.enable");

        shell.brokers.uncleanElection = false;
        rollback().exits(0);
    }

    @Test
    void theRemovalOfThePluginIsNotAdvisedOnceTheTopicHasFilledUp() {
        tierWithSecondCopies();
        limit(2000);
        rollback().exits(0);
        limit(560);

        Result again = rollback().exits(1);

        assertThat(again.nextSteps()).isEmpty();
        limit(advisedLimit(lastLine(again)));
        assertThat(lastLine(rollback().exits(0))).contains("remove the plugin");
    }
}
