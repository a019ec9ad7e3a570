package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.PartitionScan;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.TieredCluster;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.snapshot.PartitionRows;
import dev.shelfmark.tool.support.cluster.CutoverMarker;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code shelfmark check} and {@code shelfmark repair} on a catalogue that brokers use. */
final class RepairCommandTest extends TieredCluster {

    RepairCommandTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        whole(segment(0, 99));
    }

    @Test
    void aRowThatComesBackIsCountedOnce() {
        upload(segment(100, 199));
        whole(segment(200, 299));
        orders.summaryOf(3, 99, Map.of());
        assertThat(kinds()).containsExactly("OUTDATED_ROWS", "OUTDATED_ROWS");
        shell.runConfigured("repair --yes").exits(1);
        offline("repair --yes").exits(1);
        assertThat(state()).as("it could not have been opened").isEqualTo(ClusterState.READY);
        shell.brokers.onRegistered = () -> heartbeat(1, 2);

        Shell.Result result = repair(" --yes --topic orders").exits(0);
        assertThat(result.err()).contains("is paused in cluster", "is ready");
        assertThat(result.warnings()).singleElement().asString().contains("no custom metadata");

        assertThat(orders.summary().liveSegments()).isEqualTo(3);
        check("").exits(0);
    }

    @Test
    void aLostRowIsRetiredOnlyByNameAndComesBackWithItsObjects() {
        SegmentRecord lost = row(segment(100, 199));
        whole(segment(200, 299));
        localStart(300);

        assertThat(repair(" --yes --retire others").exits(1).err())
                .contains("1 x MISSING_OBJECT", "add --retire orders");
        repair(" --retire orders").exits(0);
        repair(" --retire orders --dry-run").exits(0);
        assertThat(repair(" --retire orders --dry-run --yes").exits(2).err()).contains("either --yes or --dry-run");
        assertThat(state(lost)).isEqualTo(COPY_SEGMENT_FINISHED);

        repair(" --yes --retire orders").exits(0);
        assertThat(kinds()).isEmpty();

        upload(lost);
        assertThat(clean("").exits(1).err()).contains("row was retired", "no object may be deleted");
        repair(" --yes").exits(0);
        assertThat(state(lost)).isEqualTo(COPY_SEGMENT_FINISHED);
        check("").exits(0);
    }

    @Test
    void anOldCopyOfTheBucketRetiresNothing() {
        SegmentRecord copied = row(segment(100, 199));
        upload(at(Shell.NOW, copied));
        SegmentRecord newer = row(segment(200, 299));
        localStart(0);

        assertThat(repair(" --yes --retire *").exits(1).err())
                .contains("lacks the newest", "old copy", "Nothing was changed");
        assertThat(state(newer)).isEqualTo(COPY_SEGMENT_FINISHED);

        // Its records are now reported as lost.
        repair(" --yes --retire * --trust-bucket").exits(1);
        assertThat(state(newer)).isEqualTo(DELETE_SEGMENT_FINISHED);
    }

    @Test
    void objectsThatCameAfterTheListingKeepTheirRow() {
        SegmentRecord late = row(in(COPY_SEGMENT_STARTED, segment(100, 199)));
        whole(segment(200, 299));
        afterTheListing(() -> whole(in(COPY_SEGMENT_FINISHED, late)));

        repair(" --yes --retire orders").exits(0);

        assertThat(state(late)).isEqualTo(COPY_SEGMENT_FINISHED);
    }

    @Test
    void eachClusterIsComparedWithItsOwnBucket() {
        shell.registered("other");
        new AuditFixture(shell.store(), new PartitionKey("other", UUID.randomUUID(), 0), "theirs").put(segment(0, 99));

        assertThat(offline("check --cluster " + Shell.CLUSTER).exits(0).err()).contains("1 partition, 1 segment\n");
        assertThat(offline("check").exits(2).err()).contains("several clusters");
        assertThat(offline("check --cluster other").exits(1).terminal())
                .contains("does not contain any segments of cluster other", "the wrong bucket")
                .doesNotContain(FindingType.MISSING_OBJECT.name());
    }

    @Test
    void onlyAbandonedUploadsAndDeletionsAreRetired() {
        SegmentRecord takenOver = row(upload(in(COPY_SEGMENT_STARTED, segment(100, 199)), "log"));
        whole(segment(100, 199));
        SegmentRecord deletion = row(in(DELETE_SEGMENT_STARTED, segment(100, 150)));
        SegmentRecord last = row(in(COPY_SEGMENT_STARTED, segment(200, 299)));
        SegmentRecord isRecent = row(at(Shell.NOW, in(COPY_SEGMENT_STARTED, segment(200, 299))).toBuilder()
                .brokerId(4)
                .build());
        Supplier<Stream<SegmentRecord>> retired = () ->
                Stream.of(takenOver, deletion, last, isRecent).filter(row -> state(row) == DELETE_SEGMENT_FINISHED);

        shell.brokers.leader = null;
        repair(" --yes").exits(1);
        assertThat(retired.get()).isEmpty();
        shell.brokers.leader = 3;
        repair(" --yes").exits(0);
        assertThat(retired.get()).containsExactly(takenOver);
        shell.brokers.leader = 1;
        repair(" --yes").exits(0);
        assertThat(retired.get()).containsExactly(takenOver, deletion, last);

        assertThat(object(orders, takenOver, "log")).exists();
        assertThat(clean("").exits(0).err()).contains("would delete 1 object (");
    }

    @Test
    void manyUnfinishedUploadsAreOneFinding() {
        for (int i = 0; i < 1_200; i++) {
            row(in(COPY_SEGMENT_STARTED, segment(100, 199)));
        }
        assertThat(shell.runConfigured("check --output csv")
                        .exits(1)
                        .out()
                        .lines()
                        .skip(1))
                .singleElement()
                .asString()
                .contains("STALLED_UPLOAD", "1,200 attempts", "broker 3");

        whole(segment(100, 199));
        assertThat(check("").exits(1).out().lines().skip(1))
                .singleElement()
                .asString()
                .contains("INCOMPLETE_ROW", ",1200,warning,");
        assertThat(check(" --each").out()).hasLineCount(1_201);
        assertThat(repair(" --yes").exits(0).err()).contains("repaired 1,200");
    }

    @Test
    void pausedCatalogueIsReportedAsPausedAndNotAsStalled() {
        row(in(COPY_SEGMENT_STARTED, segment(100, 199)));
        assertThat(kinds()).containsExactly("STALLED_UPLOAD");

        shell.registered(ClusterState.RECOVERING);

        assertThat(kinds()).containsExactly("CLUSTER_PAUSED");
    }

    @Test
    void anEmptyCleanupPolicyDoesNotKeepTieredSegments() {
        shell.brokers.topics.replaceAll(
                (id, was) -> MemoryBrokers.tiered(TOPIC, "cleanup.policy=", "retention.ms=20000"));
        assertThat(check("").exits(1).out()).contains("EMPTY_CLEANUP_POLICY", TOPIC);

        shell.brokers.topics.replaceAll((id, was) -> MemoryBrokers.tiered(TOPIC, "cleanup.policy="));
        check("").exits(0);
    }

    @Test
    void recentlyWrittenTopicDoesNotCountAsDeleted() {
        AuditFixture quiet = AuditFixture.of(shell.store(), "twin", 0);
        quiet.put(upload(quiet, segment(0, 99)));
        assertThat(kinds()).containsExactly("LEFTOVER_SEGMENT");

        AuditFixture.of(shell.store(), "twin", 1).put(at(Shell.NOW, segment(0, 99)));

        check("").exits(0);
        repair(" --yes --retire twin").exits(0);
        assertThat(quiet.summary().liveSegments()).isEqualTo(1);
    }

    @Test
    void theHintToRetireADeletedTopicFirstSaysHowToSaveIt() {
        AuditFixture gone = AuditFixture.of(shell.store(), "gone", 0);
        gone.put(upload(gone, segment(0, 99)));

        assertThat(repair(" --yes").exits(1).err().lines())
                .filteredOn(line -> line.contains("add --retire gone"))
                .singleElement()
                .asString()
                .containsSubsequence("'shelfmark restore topic'", "add --retire gone");
    }

    @Test
    void rowsThatAreTooRecentToRetireFailTheRepair() {
        AuditFixture gone = AuditFixture.of(shell.store(), "gone", 0);
        gone.put(upload(gone, at(Shell.NOW.minus(Duration.ofHours(3)), segment(0, 99))));

        assertThat(repair(" --yes --retire gone").exits(1).err()).contains("older than --age");

        repair(" --yes --retire gone --age 2h").exits(0);
        assertThat(gone.summary().liveSegments()).isZero();
    }

    @Test
    void aBrokerOfAnotherClusterWithTheSameIdStopsEverything() {
        heartbeat(9, 1);

        assertThat(kinds()).containsExactly("FOREIGN_BROKER");
        assertThat(repair(" --yes").exits(1).err()).contains("broker 9 is not registered");
        assertThat(clean("").exits(1).err()).contains("broker 9 is not registered");
    }

    @Test
    void aHighestOffsetIsRaisedWhileBrokersWork() {
        orders.summaryOf(1, 99, Map.of(2, 50L));

        withoutPausing(() -> shell.runConfigured("repair --yes")).exits(0);
        assertThat(orders.summary().highestOffsets()).containsEntry(2, 99L);
    }

    @Test
    void youngRowsAreNeverRetiredBecauseAReplicaOfTheBucketMayLag() {
        SegmentRecord isRecent = row(at(Shell.NOW.minusSeconds(3600), segment(100, 199)));

        assertThat(repair(" --yes --retire *").exits(1).err()).contains("lacks the newest", "old copy");
        assertThat(repair(" --yes --retire * --trust-bucket").exits(1).terminal())
                .contains("MISSING_OBJECT", "more recent than --age");

        assertThat(state(isRecent)).isEqualTo(COPY_SEGMENT_FINISHED);
    }

    @Test
    void aYoungSegmentThatTheLeaderHasOnDiskIsReportedButNotRetired() {
        row(at(Shell.NOW.minusSeconds(60), segment(100, 199)));
        whole(at(Shell.NOW, segment(200, 299)));
        localStart(100);

        assertThat(check("").exits(1).terminal())
                .contains("1 x MISSING_OBJECT")
                .doesNotContain(FindingCause.ROW_WITHOUT_OBJECT.command().replace("TOPIC", TOPIC), SKIP);
    }

    @Test
    void leftoversOfDisabledTieringAreFoundRetiredAndDeleted() {
        SegmentRecord stillLocal = whole(segment(100, 199));
        whole(in(DELETE_SEGMENT_STARTED, segment(200, 299)));
        SegmentRecord ofACopy = upload(segment(300, 399));
        shell.logStart(TOPIC, 7, 100, 2);
        shell.brokers.leader = 3;
        shell.brokers.topics.replaceAll((id, was) -> MemoryBrokers.tiered(TOPIC, "remote.storage.enable=false"));
        assertThat(check("").exits(1).err()).contains("3 x LEFTOVER_SEGMENT");

        assertThat(repair(" --yes").exits(1).err()).contains("--retire orders");
        assertThat(withoutPausing(() -> repair(" --yes --retire orders"))
                        .exits(0)
                        .err())
                .contains("repaired 3");
        assertThat(orders.summary().highestOffsets())
                .as("what a leader would not upload again")
                .isEmpty();
        clean("").exits(0);
        assertThat(clean(" --yes").exits(0).err()).contains("deleted 9 objects");

        assertThat(object(orders, stillLocal, "log")).doesNotExist();
        assertThat(object(orders, ofACopy, "log")).exists();
        assertThat(kinds()).containsExactly("OBJECT_OF_UNKNOWN_TOPIC");
    }

    @Test
    void aLogThatWasCutShortIsALoss() {
        write(object(orders, whole(segment(100, 199)), "log"), new byte[2355], MONTH_AGO);

        assertThat(check("").exits(1).out())
                .contains("DAMAGED_SEGMENT", ",loss,", "its .log has 2355 bytes, but its manifest says 4711");
        repair(" --yes").exits(1);
    }

    @Test
    void aDamagedDuplicateIsBlamedOnItsObjects() {
        SegmentRecord damaged = whole(segment(100, 199));
        write(object(orders, damaged, "log"), new byte[2355], MONTH_AGO);
        whole(segment(100, 199));

        for (String options : List.of(" --rewrite", " --rewrite --yes")) {
            assertThat(repair(options).exits(1).err()).contains("The objects are at fault");
        }
        assertThat(offline("check --output json").exits(1).values("command"))
                .noneMatch(command -> command.contains("--rewrite"));

        upload(damaged);
        check("").exits(0);
    }

    @Test
    void aCompressedLogIsComparedWithItsManifestOrItsStoredSize() {
        compression = 3;
        whole(segment(100, 199));
        SegmentRecord cut = whole(segment(200, 299));
        check("").exits(0);
        check(" --compare").exits(0);

        write(object(orders, cut, "log"), new byte[700], MONTH_AGO);
        assertThat(check(" --compare").exits(1).err()).contains("1 x DAMAGED_SEGMENT");

        upload(cut);
        repair(" --yes --aiven-custom-metadata REMOTE_SIZE").exits(0);
        write(object(orders, cut, "log"), new byte[700], MONTH_AGO);
        assertThat(kinds()).containsExactly("DAMAGED_SEGMENT");
    }

    @Test
    void aBrokerOfAMigratedClusterWithoutHeartbeatsIsNamed() {
        shell.topic(UUID.randomUUID(), MetadataTopic.NAME, -1);
        shell.cluster(new ClusterRecord(Shell.CLUSTER, ClusterState.READY, 2, MONTH_AGO, "bob", ""));
        assertThat(kinds()).containsExactly("BROKER_NOT_TIERING", "SAFEGUARD_OFF");
        CutoverMarker.put(shell.brokers, shell.brokers.upTo(0), () -> {});
        assertThat(kinds()).containsExactly("BROKER_NOT_TIERING");
        assertThat(check("").exits(1).terminal()).contains("has never written a heartbeat");

        heartbeat(1, 1);
        check("").exits(0);
    }

    @Test
    void damagedRowsAreRewrittenOnlyWithTheOption() {
        row(upload(segment(100, 199)).toBuilder().sizeInBytes(1).build());
        row(SegmentRecord.builder(upload(segment(200, 299)).segmentId(), 200, 299, LeaderEpochs.of(2, 150))
                .state(COPY_SEGMENT_FINISHED)
                .build());
        localStart(300);
        List<SegmentRecord> before = rows();

        assertThat(repair(" --yes --compare --retire * --wide").exits(1).out())
                .contains("DAMAGED_ROW", "size 1 in the catalogue, 4711 in the bucket", "epoch 2 begins at 150");
        assertThat(repair(" --rewrite").exits(0).err())
                .contains("would repair 2", "tiered storage is paused during the repair");
        assertThat(rows()).isEqualTo(before);

        assertThat(repair(" --yes --rewrite").exits(0).err()).contains("is paused in cluster", "is ready");
        check(" --compare").exits(0);
    }

    @Test
    void aDeletionThatRepairHasEndedDoesNotComeBack() {
        whole(in(DELETE_SEGMENT_STARTED, segment(100, 199)));

        repair(" --yes").exits(0);

        assertThat(kinds()).containsExactly("ORPHAN");
    }

    @Test
    void aBackupOfTheBucketThatWasRestoredTodayRetiresNothing() throws IOException {
        Path purged = object(orders, upload(segment(0, 49)), "rsm-manifest");
        write(purged, Files.readAllBytes(purged), Shell.NOW);
        shell.logStart(TOPIC, 7, 50, 2);
        SegmentRecord newer = row(segment(100, 199));

        assertThat(repair(" --yes --retire *").exits(1).err()).contains("old copy");
        assertThat(state(newer)).isEqualTo(COPY_SEGMENT_FINISHED);

        upload(segment(200, 299));
        assertThat(repair(" --yes --retire *").exits(1).err())
                .as("a running copy has later uploads too")
                .contains("old copy");

        whole(segment(300, 399));
        assertThat(kinds()).as("it has the newest row's objects").contains("MISSING_OBJECT");
    }

    @Test
    void aCatalogueInUseIsNotPausedIfAnOldGapWouldKeepItPaused() {
        upload(segment(100, 199));
        UUID other = UUID.randomUUID();
        shell.topic(other, "other", -1);
        shell.localStart(other, "other", 0, 50);

        for (String options : List.of(" --yes", " --yes --topic orders")) {
            String error = repair(options).exits(1).err();
            assertThat(state()).isEqualTo(ClusterState.READY);
            assertThat(error).contains("could not resume it", LOSE, "Nothing was changed");
        }
        assertThat(repair(" --yes" + LOSE).exits(0).err()).contains("repaired 1");
    }

    @Test
    void retentionDuringTheRunPausesNothing() {
        whole(in(COPY_SEGMENT_STARTED, segment(100, 199)));
        row(at(Shell.NOW, in(DELETE_SEGMENT_FINISHED, segment(100, 199))));
        // Only the first answer is from before retention has deleted the second attempt.
        shell.brokers.onLogRanges = () -> shell.brokers.onLogRanges = () -> shell.logStart(TOPIC, 7, 200, 2);

        withoutPausing(() -> repair(" --yes")).exits(0);
    }

    @Test
    void anUploadAfterTheListingDoesNotMakeTheBucketAnOldCopy() {
        shell.writeCutoverMarker();
        SegmentRecord late = at(Shell.NOW, segment(100, 199));
        afterTheListing(() -> whole(late));

        assertThat(repair(" --yes").exits(0).err()).isEqualTo("repaired 0\n");
    }

    @Test
    void aLastGapLeftByRetiringFailsOnlyARepairWithoutTheBucket() {
        row(segment(100, 199));
        localStart(200);

        assertThat(repair(" --yes --retire orders --trust-bucket").exits(0).err())
                .contains("repaired 1", "1 x MISSING_OBJECT", "gave up offsets 100 to 199 of orders-7, at an end")
                .doesNotContain(FindingCause.ROW_WITHOUT_OBJECT.kind().advice());
        shell.runConfigured("repair --yes --retire orders" + BROKERS).exits(1);
        repair(" --yes" + LOSE).exits(0);
    }

    @Test
    void withoutBrokersExpiredObjectsAreNoMissingRows() {
        AuditFixture other = AuditFixture.of(shell.store(), "other", 0);
        upload(other, segment(0, 99));
        other.put(upload(other, segment(100, 199)));
        AuditFixture emptied = AuditFixture.of(shell.store(), "emptied", 0);
        upload(emptied, segment(0, 99));
        emptied.put(at(Shell.NOW, in(DELETE_SEGMENT_FINISHED, segment(100, 199))));
        emptied.summaryOf(0, 99, Map.of(2, 199L));

        assertThat(offline("check").exits(0).err()).contains("no brokers are configured", "assumed to have expired");

        upload(other, segment(200, 299));
        upload(emptied, segment(200, 299));
        assertThat(offline("check").exits(1).err()).contains("2 x OUTDATED_ROWS");
        shell.registered(ClusterState.RECOVERING);
        assertThat(offline("check").exits(1).err()).contains("4 x OUTDATED_ROWS");
    }

    @Test
    void anOutageIsNoFindingButHalfACommitIs() {
        StoreException outage = new StoreException.Unavailable("throttled", null);

        assertThatThrownBy(() -> readWhileSummariesFail(outage)).isSameAs(outage);
        assertThat(readWhileSummariesFail(new StoreException.PartialCommit("half"))
                        .summaryError())
                .isEqualTo("half");
    }

    private PartitionRows readWhileSummariesFail(StoreException failure) {
        CatalogueListing listing = (CatalogueListing) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {CatalogueListing.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("summary")) {
                        throw failure;
                    }
                    return method.invoke(shell.store().listing(), arguments);
                });
        return PartitionRows.read(PartitionScan.Partition.of(listing, orders.key()), 1, () -> {});
    }

    @Test
    void staleOffsetsAreFoundAndWithdrawnWhileTieringIsOff() {
        SegmentRecord only = rows().get(0);
        row(at(Shell.NOW, in(DELETE_SEGMENT_FINISHED, only)));

        shell.brokers.topics.replaceAll((id, was) -> MemoryBrokers.tiered(TOPIC, "remote.storage.enable=false"));

        shell.logStart(TOPIC, 7, 100, 2);
        shell.runConfigured("check" + BROKERS).exits(0);

        shell.logStart(TOPIC, 7, 99, 2);
        Shell.Result found =
                shell.runConfigured("check --output json" + BROKERS).exits(1);
        assertThat(found.values("kind")).containsExactly("STALE_OFFSETS");
        assertThat(shell.runConfigured("check" + BROKERS).err()).contains("local.retention.bytes to -2");
        shell.runConfigured("check --quick" + BROKERS).exits(1);

        String advised = found.values("command").get(0).replace("shelfmark ", "");
        withoutPausing(() -> shell.runConfigured(advised + " --yes" + BROKERS)).exits(0);
        assertThat(orders.summary().highestOffsets()).isEmpty();
        shell.runConfigured("check" + BROKERS).exits(0);
    }

    private void afterTheListing(Runnable action) {
        shell.brokers.onLogRanges = () -> {
            shell.brokers.onLogRanges = () -> {};
            action.run();
        };
    }
}
