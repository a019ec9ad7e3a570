package dev.shelfmark.tool.clean;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.TieredCluster;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import dev.shelfmark.tool.support.log.Actor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What {@code shelfmark clean} deletes, and above all what it does not. */
final class CleanCommandTest extends TieredCluster {

    private final SegmentRecord live;
    private final SegmentRecord orphan;

    CleanCommandTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        shell.topic(orders.key().topicId(), TOPIC, Duration.ofDays(90).toMillis());
        shell.logStart(TOPIC, 7, 100, 2);
        live = whole(segment(100, 199));
        whole(segment(200, 299));
        orphan = upload(segment(0, 99));
    }

    private boolean exists(SegmentRecord segment) {
        return Files.exists(object(orders, segment, "log"));
    }

    private void planAndApply(String more) {
        clean(more).exits(0);
        clean(" --yes").exits(0);
    }

    private static SegmentRecord.Builder justRetired() {
        return at(Shell.NOW, in(DELETE_SEGMENT_FINISHED, segment(100, 199))).toBuilder()
                .brokerId(Actor.REPAIR);
    }

    @Test
    void ofRecentObjectsOnlyThoseOfARetiredSecondCopyAreDeleted() {
        SegmentRecord copy = whole(justRetired().finishedVersion(1).build());
        SegmentRecord neverFinished = whole(justRetired().build());

        planAndApply("");

        assertThat(List.of(live, copy, neverFinished)).filteredOn(this::exists).containsExactly(live, neverFinished);
    }

    @Test
    void cleanDeletesOrphansAndChangesNoRow() {
        SegmentRecord deleted = whole(in(DELETE_SEGMENT_FINISHED, segment(300, 399)));
        SegmentRecord duplicate = upload(segment(150, 249));
        SegmentRecord partial = upload(segment(300, 399), "log");
        SegmentRecord uploading = row(upload(in(COPY_SEGMENT_STARTED, segment(300, 399)), "log"));
        SegmentRecord isRecent = upload(at(Shell.NOW, segment(0, 99)));
        SegmentRecord justDeleted = row(at(Shell.NOW, upload(in(DELETE_SEGMENT_FINISHED, segment(0, 99)))));
        List<SegmentRecord> all = List.of(live, orphan, deleted, duplicate, partial, uploading, isRecent, justDeleted);
        List<SegmentRecord> rows = rows();

        assertThat(clean(" --yes").exits(2).err()).contains("without --yes first");
        assertThat(clean("").exits(0).err()).contains("4 x ORPHAN", "would delete 10 objects");
        assertThat(all).allMatch(this::exists);
        assertThat(clean(" --yes").exits(0).err()).contains("deleted 10 objects");

        assertThat(all).filteredOn(this::exists).containsExactly(live, uploading, isRecent, justDeleted);
        assertThat(rows()).isEqualTo(rows);
        assertThat(clean(" --yes").exits(0).err()).contains("deleted 0 objects");
    }

    @Test
    void objectsThatWereUndeletedStayUnlessTheyAreNamed() {
        SegmentRecord expired = whole(segment(50, 99));
        row(in(DELETE_SEGMENT_FINISHED, expired).toBuilder().finishedVersion(1).build());

        assertThat(kinds()).contains("UNDELETED_SEGMENT");
        planAndApply("");
        assertThat(exists(expired)).isTrue();

        planAndApply(" --include UNDELETED_SEGMENT");
        assertThat(exists(expired)).isFalse();
    }

    @Test
    void aTopicThatWasDeletedAndCreatedAgainLosesOnlyItsOldObjects() {
        AuditFixture old =
                new AuditFixture(shell.store(), new PartitionKey(Shell.CLUSTER, UUID.randomUUID(), 7), TOPIC);
        SegmentRecord left = upload(old, segment(100, 199));
        old.put(left);
        repair(" --yes").exits(1);
        planAndApply("");
        assertThat(object(old, left, "log")).exists();

        repair(" --yes --retire orders").exits(0);
        planAndApply("");

        assertThat(object(old, left, "log")).doesNotExist();
        assertThat(exists(live)).isTrue();
        check("").exits(0);
    }

    @Test
    void objectsOfUnknownTopicsMustBeNamedAndThoseOfHiddenOnesStay() {
        AuditFixture unknown = AuditFixture.of(shell.store(), "unknown", 0);
        AuditFixture secret = AuditFixture.of(shell.store(), "secret", 0);
        shell.brokers.hidden.add("secret");
        Path stranger = object(unknown, upload(unknown, segment(0, 99)), "log");
        Path hidden = object(secret, upload(secret, segment(0, 99)), "log");

        clean("").exits(1);
        assertThat(clean(" --yes").exits(1).err()).contains("hide topics");
        assertThat(stranger).exists();

        clean(" --include OBJECT_OF_UNKNOWN_TOPIC").exits(1);
        clean(" --yes").exits(1);

        assertThat(stranger).doesNotExist();
        assertThat(hidden).exists();
    }

    @Test
    void aCatalogueThatIsOlderThanTheBucketDeletesNothing() {
        clean("").exits(0);
        // Other segments have its records, but a newer catalogue would answer with this one.
        upload(at(MONTH_AGO.plusSeconds(3600), segment(150, 249)));

        assertThat(clean(" --yes").exits(1).err()).contains("OUTDATED_ROWS in orders-7", "no object may be deleted");
        assertThat(exists(orphan)).isTrue();
    }

    @Test
    void aSegmentIsNoDuplicateOfOneThatIsLostOrOfAnotherEpoch() {
        row(segment(300, 399));
        whole(segment(400, 499));
        upload(segment(300, 399));
        upload(SegmentRecord.builder(UUID.randomUUID(), 100, 199, LeaderEpochs.of(3, 100))
                .build());

        assertThat(check("").err()).contains("1 x OUTDATED_ROWS", "1 x OUTSIDE_LOG", "1 x ORPHAN");
        assertThat(offline("check").err()).contains("2 x OUTDATED_ROWS");
    }

    @Test
    void everyClusterMustBeReadyAndUsed() {
        clean("").exits(0);
        shell.cluster(new ClusterRecord("other", ClusterState.IMPORTING, 1, Shell.NOW, "bob", ""));
        assertThat(clean(" --yes").exits(1).err())
                .contains("cluster other is importing", "shelfmark state --cluster=other");
        brokerRefuses();
        assertThat(clean(" --yes").exits(1).err()).contains("tiered storage is paused on all brokers");
        assertThat(exists(orphan)).isTrue();
    }

    @Test
    void aClusterThatIsRolledBackDuringTheRunIsNotCleaned() {
        clean("").exits(0);
        shell.brokers.onTieredOffsets =
                () -> shell.cluster(new ClusterRecord(Shell.CLUSTER, ClusterState.BRIDGED, 2, Shell.NOW, "bob", ""));

        assertThat(clean(" --yes").exits(1).err()).contains("is bridged");
        assertThat(exists(orphan)).isTrue();
    }

    /** The bridged cluster may have created the unknown topic since its rollback. */
    @Test
    void anotherClusterThatIsBridgedKeepsOnlyTheObjectsOfUnknownTopics() {
        AuditFixture foreign = AuditFixture.of(shell.store(), "foreign", 0);
        SegmentRecord unknown = segment(0, 99);
        upload(foreign, unknown);
        clean(" --include OBJECT_OF_UNKNOWN_TOPIC").exits(0);
        shell.cluster(new ClusterRecord("other", ClusterState.BRIDGED, 1, Shell.NOW, "bob", ""));

        assertThat(clean(" --yes").exits(1).err()).contains("cluster other is bridged");
        assertThat(clean(" --include OBJECT_OF_UNKNOWN_TOPIC").exits(1).err()).contains("cluster other is bridged");
        planAndApply("");

        assertThat(exists(orphan)).isFalse();
        assertThat(object(foreign, unknown, "log")).exists();
    }

    @Test
    void aClusterThatARestoreHasReplacedMustBeDeletedFirst() {
        shell.cluster(new ClusterRecord(
                "lost", ClusterState.RECOVERING, 1, Shell.NOW, "bob", "", CatalogueCondition.REPLACED));

        assertThat(clean("").exits(1).err()).endsWith(" shelfmark state delete -- lost\n");
    }

    @Test
    void onlyPlannedObjectsThatTheRulesAllowAreDeleted() throws IOException {
        clean("").exits(0);
        Path plan = directory.resolve("plan");
        Files.writeString(
                plan,
                Files.readString(plan)
                        .replace("000-" + TextualId.of(orphan.segmentId()), "100-" + TextualId.of(live.segmentId())));

        clean(" --yes").exits(0);

        assertThat(List.of(live, orphan)).allMatch(this::exists);
        Files.writeString(plan, "kind,key\n");
        assertThat(clean(" --yes").exits(2).err()).contains("line 1 of", "was not written by");
    }

    @Test
    void objectsChangedAfterTheListingStay() {
        SegmentRecord completed = upload(segment(300, 399), "log");
        SegmentRecord needed = upload(segment(0, 50));
        shell.registered("other");
        clean("").exits(0);
        shell.brokers.onLogRanges = () -> {
            shell.brokers.onLogRanges = () -> {};
            upload(at(Shell.NOW, orphan), "indexes");
            upload(completed, "indexes");
            new AuditFixture(
                            shell.store(),
                            new PartitionKey("other", orders.key().topicId(), 7),
                            TOPIC)
                    .put(needed);
        };

        assertThat(clean(" --yes").exits(1).err()).contains("deleted 0 objects", "3 segments had changed");
        assertThat(clean("").exits(0).err())
                .as("of a topic that another cluster has")
                .contains("would delete 0");
    }

    @Test
    void aLogWithoutItsManifestStaysIfItMayFillAGap() {
        SegmentRecord last = upload(segment(300, 399), "log");
        localStart(400);
        planAndApply("");
        assertThat(exists(last)).isTrue();

        shell.brokers.leader = null;
        assertThat(clean("").exits(1).err()).contains("nothing is deleted");
    }

    @Test
    void segmentsOfADeletedTopicThatNeverHadARowHereMustBeNamed() {
        // A copy of the cluster has deleted the topic, and the original continues with a catalogue of its own.
        AuditFixture gone = AuditFixture.of(shell.store(), "gone", 0);
        gone.put(in(DELETE_SEGMENT_FINISHED, segment(0, 99)));
        Path theirs = object(gone, upload(gone, segment(100, 199)), "log");

        planAndApply("");

        assertThat(theirs).exists();
        assertThat(kinds()).contains("OBJECT_OF_UNKNOWN_TOPIC");
    }

    @Test
    void aCopyBelowALongerPrefixWithoutASlashStays() {
        AuditFixture copy = new AuditFixture(shell.store(), orders.key(), "backup-" + TOPIC);
        SegmentRecord expired = row(in(DELETE_SEGMENT_FINISHED, segment(0, 99)));
        Path kept = object(copy, upload(copy, expired), "log");

        planAndApply("");

        assertThat(kept).exists();
    }

    @Test
    void theOnlyGoodCopyIsNoDuplicateOfADamagedOne() {
        write(object(orders, live, "rsm-manifest"), new byte[0], MONTH_AGO);
        upload(segment(100, 199));

        assertThat(clean("").exits(1).err()).contains("OUTDATED_ROWS", "no object may be deleted");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theOnlyGoodCopyIsNoDuplicateOfAnUnlistedDamagedOne(boolean isRecent) {
        upload(segment(300, 399));
        whole(segment(400, 499));
        SegmentRecord damaged = row(at(isRecent ? Shell.NOW : MONTH_AGO, segment(300, 399)));
        shell.brokers.onLogRanges =
                () -> write(object(orders, upload(damaged), "rsm-manifest"), new byte[0], MONTH_AGO);

        assertThat(clean("").exits(1).err()).contains("OUTDATED_ROWS", "no object may be deleted");
    }

    @Test
    void theOnlyGoodCopyIsNoDuplicateOfAnEmptyLog() {
        write(object(orders, live, "log"), new byte[0], MONTH_AGO);
        SegmentRecord good = upload(segment(100, 199));
        assertThat(clean("").exits(1).err()).contains("OUTDATED_ROWS", "no object may be deleted");

        repair(" --yes").exits(1);

        assertThat(rows()).last().returns(good.segmentId(), SegmentRecord::segmentId);
    }

    @Test
    void aLogWithoutItsManifestStaysIfAnotherIsDamaged() {
        write(object(orders, live, "log"), new byte[1], MONTH_AGO);
        SegmentRecord good = upload(segment(100, 199), "log");

        planAndApply("");

        assertThat(exists(good)).isTrue();
    }

    @Test
    void cleanReportsTheDeletedObjects() {
        assertThat(clean(" --output csv").out()).contains(",planned,");

        Shell.Result result = clean(" --output json --yes").exits(0);
        assertThat(result.values("result")).containsExactly("deleted");
        assertThat(result.err()).doesNotContain(FindingCause.ORPHAN.kind().advice());
    }

    @Test
    void nothingIsDeletedWhileABrokerTakesTheDatabaseForACopy() {
        clean("").exits(0);
        shell.store().initCatalogueId(Shell.CLUSTER, "catalogue");
        shell.store().putRegistration(Shell.CLUSTER, 1, Shell.refusing(Shell.NOW, "the database has moved"));

        assertThat(clean(" --yes").exits(1).err()).contains("BROKER_NOT_TIERING", "no object may be deleted");
        assertThat(exists(orphan)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 8})
    void aMissingRowInAnyOtherPartitionKeepsAllObjects(int partition) {
        clean("").exits(0);
        upload(AuditFixture.of(shell.store(), TOPIC, partition), segment(0, 99));

        assertThat(clean(" --yes").exits(1).err()).contains("OUTDATED_ROWS");
        assertThat(exists(orphan)).isTrue();
    }

    @Test
    void damageInALaterPartitionIsFoundBeforeAnythingIsDeleted() {
        AuditFixture later = AuditFixture.of(shell.store(), TOPIC, 8);
        later.put(upload(later, segment(0, 99)));
        clean("").exits(0);
        later.summaryOf(5, 99, Map.of());

        assertThat(clean(" --yes").exits(1).err()).contains("OUTDATED_ROWS");
        assertThat(exists(orphan)).isTrue();
    }

    @Test
    void noPlanIsMadeFromACatalogueThatBrokersRefuse() {
        brokerRefuses();

        assertThat(clean("").exits(1).err()).contains("no object may be deleted");
        assertThat(directory.resolve("plan")).doesNotExist();
    }

    @Test
    void anOldCopyOfTheBucketIsNotCleaned() {
        clean("").exits(0);
        row(segment(300, 399));

        assertThat(clean(" --yes").exits(1).err()).contains("lacks the newest", "old copy");
        assertThat(exists(orphan)).isTrue();
    }

    @Test
    void aSegmentBeyondTheEndOfTheLogIsDeletedOnlyIfNamed() {
        SegmentRecord beyond = upload(segment(400, 499));
        shell.brokers.logRanges.put(new TopicPartition(TOPIC, 7), new LogRange(100, 2, 300));

        planAndApply("");
        assertThat(List.of(orphan, beyond)).filteredOn(this::exists).containsExactly(beyond);
        planAndApply(" --include OUTSIDE_LOG");
        assertThat(exists(beyond)).isFalse();
    }

    @Test
    void objectsOfAnUntieredTopicAreOrphansOnlyIfTheyHadARow() {
        AuditFixture local = AuditFixture.of(shell.store(), "local", 0);
        shell.brokers.topics.put(
                KafkaMapping.uuid(local.key().topicId()), MemoryBrokers.tiered("local", "remote.storage.enable=false"));
        SegmentRecord ours = upload(local, segment(0, 99), "log");
        local.put(in(DELETE_SEGMENT_FINISHED, ours));
        SegmentRecord ofACopy = upload(local, segment(100, 199));

        planAndApply("");

        assertThat(object(local, ours, "log")).doesNotExist();
        assertThat(object(local, ofACopy, "log")).exists();
    }

    @Test
    void damagedObjectsAreDeletedOnlyIfNamed() {
        SegmentRecord damaged = upload(segment(300, 399));
        write(object(orders, damaged, "rsm-manifest"), new byte[0], MONTH_AGO);

        planAndApply("");
        assertThat(exists(damaged)).isTrue();
        planAndApply(" --include DAMAGED_SEGMENT");
        assertThat(exists(damaged)).isFalse();
    }

    @Test
    void theDamagedObjectsOfALiveRowAreNeverDeleted() {
        write(object(orders, live, "log"), new byte[1], MONTH_AGO);
        assertThat(check("").out()).contains("DAMAGED_SEGMENT");

        planAndApply(" --include DAMAGED_SEGMENT");
        assertThat(exists(live)).isTrue();
    }

    @Test
    void aLogWithoutItsManifestStaysIfALeaderIsLostRightBeforeTheDeletion() {
        SegmentRecord partial = upload(segment(300, 399), "log");
        localStart(300);
        clean("").exits(0);
        // The first pass looks for a wrong bucket, the second for an old catalogue, and the third deletes.
        shell.brokers.onLogRanges = () ->
                shell.brokers.onLogRanges = () -> shell.brokers.onLeaderLookup = () -> shell.brokers.leader = null;
        // The partition has a leader again by the time that its log start offset is needed.
        shell.brokers.onTieredOffsets = () -> shell.brokers.leader = 1;

        assertThat(clean(" --yes").exits(1).err()).contains("warning: a partition of orders has no leader");
        assertThat(List.of(orphan, partial)).filteredOn(this::exists).containsExactly(partial);
    }

    @Test
    void aPlanWithHostileKeysIsApplied() {
        String name = "=a\n\u001b[2J\"b";
        AuditFixture hostile =
                new AuditFixture(shell.store(), new PartitionKey(Shell.CLUSTER, UUID.randomUUID(), 0), name);
        SegmentRecord left = upload(hostile, segment(0, 99), "log");

        assertThat(clean(" --include OBJECT_OF_UNKNOWN_TOPIC").exits(0).out()).doesNotContain("\u001b");
        clean(" --yes").exits(0);

        assertThat(object(hostile, left, "log")).doesNotExist();
    }

    @Test
    void aPlanKeepsItsFormat() throws IOException {
        clean("").exits(0);
        Path log = object(orders, orphan, "log");

        assertThat(directory.resolve("plan"))
                .content()
                .startsWith(
                        "{\"kind\":\"ORPHAN\",\"cluster\":\"" + Shell.CLUSTER + "\",\"topic\":\"orders\",\"objects\":[")
                .contains("{\"key\":\"" + bucket.relativize(log) + "\",\"size\":" + Files.size(log)
                        + ",\"lastModified\":\"" + Formats.exact(MONTH_AGO.truncatedTo(ChronoUnit.SECONDS)) + "\"}");
    }

    @Test
    void refusalAfterTheFirstDeletionsReportsThem() {
        AuditFixture later = AuditFixture.of(shell.store(), TOPIC, 8);
        later.put(upload(later, segment(0, 99)));
        clean("").exits(0);
        // Between the pass that looks for an old catalogue and the one that deletes, the later partition is damaged.
        shell.brokers.onLogRanges = () -> shell.brokers.onLogRanges = () -> shell.brokers.onLogRanges = () -> {
            shell.brokers.onLogRanges = () -> {};
            later.summaryOf(5, 99, Map.of());
        };

        assertThat(clean(" --yes").exits(1).err())
                .contains("OUTDATED_ROWS", "stopped after deleting at least 3 objects")
                .endsWith(
                        "so no object may be deleted. Make sure that the brokers use this catalogue, and run 'shelfmark check' to see the next step\n");
        assertThat(exists(orphan)).isFalse();
    }

    private TopicInfo retain(String setting) {
        TopicInfo topic = MemoryBrokers.tiered(TOPIC, setting);
        shell.brokers.topics.put(KafkaMapping.uuid(orders.key().topicId()), topic);
        return topic;
    }

    /** Kafka's own manager has forgotten the segment, and a new leader has moved the log start offset past it. */
    @ParameterizedTest
    @ValueSource(strings = {"retention.ms=-1", "retention.ms=315360000000", "retention.bytes=1000000"})
    void objectsThatRetentionWouldHaveKeptAreDeletedOnlyIfNamed(String setting) {
        retain(setting);
        localStart(300);
        SegmentRecord failedUpload = upload(segment(0, 99), "log");
        row(at(Shell.NOW.minus(Duration.ofDays(1)), in(DELETE_SEGMENT_FINISHED, failedUpload)));

        assertThat(kinds()).containsExactly("ORPHAN", "POSSIBLE_LAST_COPY");
        planAndApply("");
        assertThat(List.of(orphan, failedUpload)).filteredOn(this::exists).containsExactly(orphan);

        planAndApply(" --include POSSIBLE_LAST_COPY");
        assertThat(exists(orphan)).isFalse();
    }

    @Test
    void aRecordedDeletionShowsThatEarlierRecordsAreNotWantedEither() {
        retain("retention.ms=-1");
        shell.logStart(TOPIC, 7, 200, 2);
        SegmentRecord later = upload(segment(150, 199));
        row(in(DELETE_SEGMENT_FINISHED, live));
        row(in(DELETE_SEGMENT_FINISHED, segment(100, 149)).toBuilder()
                .finishedVersion(1)
                .build());

        planAndApply("");

        assertThat(List.of(orphan, later)).filteredOn(this::exists).containsExactly(later);
    }

    /** Tiering was turned off and on again, and Kafka's own manager has forgotten the new upload of the first segment. */
    @Test
    void aDeletionSaysNothingAboutObjectsThatWereWrittenAfterIt() {
        retain("retention.ms=-1");
        SegmentRecord again = upload(at(MONTH_AGO.plusSeconds(60), segment(0, 99)));
        row(at(MONTH_AGO.plusSeconds(30), in(DELETE_SEGMENT_FINISHED, segment(0, 99))).toBuilder()
                .finishedVersion(1)
                .build());

        planAndApply("");

        assertThat(List.of(orphan, again)).filteredOn(this::exists).containsExactly(again);
    }

    @Test
    void aLogWithoutItsManifestStaysBesideAPossibleLastCopy() {
        SegmentRecord partial = upload(segment(0, 49), "log");
        localStart(300);
        assertThat(clean("").exits(0).err()).contains("2 x ORPHAN");

        retain("retention.ms=-1");
        assertThat(kinds()).containsExactlyInAnyOrder("POSSIBLE_LAST_COPY", "DAMAGED_SEGMENT");
        planAndApply("");

        assertThat(exists(partial)).isTrue();
    }

    @Test
    void objectsBeforeALogThatHasReachedItsSizeAreOrphans() {
        TopicInfo topic = retain("retention.bytes=10000");
        TopicIdPartition id =
                new TopicIdPartition(KafkaMapping.uuid(orders.key().topicId()), 7, TOPIC);
        shell.brokers.logs.put(
                id,
                new PartitionLog(
                        id.topicPartition(), topic, 1, 100, 300, 310, 310, OptionalLong.of(1000), OptionalLong.of(-1)));

        planAndApply("");

        assertThat(exists(orphan)).isFalse();
    }

    @Test
    void aDuplicateStaysIfOnlyItHasWantedRecordsBeforeTheLogStart() {
        retain("retention.ms=-1");
        SegmentRecord straddling = upload(segment(50, 149));

        planAndApply("");

        assertThat(exists(straddling)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 300, 500})
    void objectsThatWouldFillAGapStayWhateverTheirRowSays(int start) {
        for (int next = 300; next < 600; next += 100) {
            whole(segment(next, next + 99));
        }
        localStart(600);
        SegmentRecord edited = rows().stream()
                .filter(row -> row.startOffset() == start)
                .findFirst()
                .orElseThrow();
        row(SegmentRecord.builder(edited.segmentId(), 0, 99, edited.leaderEpochs())
                .state(DELETE_SEGMENT_FINISHED)
                .sizeInBytes(1)
                .eventTimestampMs(edited.eventTimestampMs())
                .build());

        assertThat(kinds()).contains("POSSIBLE_LAST_COPY");
        planAndApply("");

        assertThat(List.of(orphan, edited)).filteredOn(this::exists).containsExactly(edited);
    }

    @Test
    void aDeletionThatARepairHasEndedKeepsObjectsThatWouldFillAGap() {
        SegmentRecord edited = whole(segment(300, 399));
        whole(segment(400, 499));
        row(in(DELETE_SEGMENT_STARTED, edited).toBuilder().finishedVersion(1).build());
        repair(" --yes").exits(1);
        assertThat(state(edited)).isEqualTo(DELETE_SEGMENT_FINISHED);
        shell.now = Shell.NOW.plus(Duration.ofDays(1));

        planAndApply("");

        assertThat(exists(edited)).isTrue();
    }

    /** The objects appear only after the listing, as if the storage had ended the listing early. */
    @Test
    void aListingThatLacksLiveObjectsProvesNothing() {
        SegmentRecord unlisted = whole(segment(300, 399));
        whole(segment(400, 499));
        clean("").exits(0);
        shell.brokers.onLogRanges = () -> upload(unlisted);

        hide(unlisted);
        assertThat(kinds()).containsExactly("ORPHAN", "NOT_EXAMINED");
        hide(unlisted);
        assertThat(clean(" --yes").exits(1).err()).contains("is incomplete", "nothing is deleted");
        hide(unlisted);
        repair(" --yes").exits(1);

        assertThat(exists(orphan)).isTrue();
    }

    @Test
    void anUploadDuringTheListingIsNoSignOfAnIncompleteListing() {
        shell.brokers.onLogRanges = () -> {
            shell.brokers.onLogRanges = () -> {};
            whole(segment(300, 399));
        };

        assertThat(kinds()).containsExactly("ORPHAN");
    }

    private void hide(SegmentRecord segment) {
        for (String file : List.of("log", "indexes", "rsm-manifest")) {
            assertThat(object(orders, segment, file).toFile().delete()).isTrue();
        }
    }
}
