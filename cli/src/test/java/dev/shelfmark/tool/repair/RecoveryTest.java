package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.DatabaseServer;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.TieredCluster;
import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.support.cluster.ClusterRecords;
import dev.shelfmark.tool.support.cluster.CutoverMarker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code shelfmark repair} on a catalogue that is lost, or older than the bucket. */
final class RecoveryTest extends TieredCluster {

    private static final String SET_READY = "state set " + Shell.CLUSTER + " ready --yes --note done";

    RecoveryTest(@TempDir Path directory) throws IOException {
        super(directory);
    }

    /** Runs the commands below a heading of recovery.md or restore.md, with this test's names for its examples. */
    private void follow(String heading) throws IOException {
        String page = Files.readString(Path.of("../docs/guides/recovery.md"))
                + Files.readString(Path.of("../docs/guides/restore.md"));
        int start = page.indexOf(heading + "\n");
        List<String> commands = page.substring(start)
                .split("\n## ", -1)[0]
                .replaceAll("\\\\\n\\s*", "")
                .lines()
                .map(String::strip)
                .filter(line -> line.startsWith("shelfmark "))
                .toList();
        assertThat(commands).isNotEmpty();
        Path file = Files.write(
                directory.resolve("owner.properties"),
                List.of(
                        "store=memory",
                        "memory.url=here",
                        "kafka.bootstrap.servers=broker:9092",
                        "bucket=" + bucket.resolve("prod")));
        for (String command : commands) {
            shell.run(
                            command.substring("shelfmark ".length())
                                    // No broker runs here that could acknowledge the pause.
                                    .replaceFirst("^repair ", "repair --wait 1s ")
                                    .replace("CLUSTER", Shell.CLUSTER)
                                    .replace(
                                            "plan.jsonl",
                                            directory.resolve("plan").toString()),
                            "--config",
                            file.toString())
                    .exits(0);
        }
    }

    @Test
    void documentedStepsRecoverAnOlderCatalogueThatBrokersRefuse() throws IOException {
        shell.registered();
        shell.logStart(TOPIC, 7, 200, 2);
        localStart(500);
        SegmentRecord expired = row(segment(0, 99));
        SegmentRecord halfDeleted = row(upload(segment(100, 199), "indexes"));
        whole(segment(200, 299));
        SegmentRecord begun = whole(in(COPY_SEGMENT_STARTED, segment(300, 399)));
        SegmentRecord newer = upload(segment(400, 499));
        brokerRefuses();
        for (String command : List.of("state", "state --brokers", "topics", "explain orders", "check")) {
            assertThat(shell.runConfigured(command).terminal())
                    .contains("tiered storage is paused on all brokers", "docs/guides/recovery.md");
        }
        assertThat(kinds()).containsExactly("CLUSTER_PAUSED", "OUTDATED_ROWS", "OUTDATED_ROWS");

        follow("## Pause tiered storage");
        follow("## The database is older, or lost");

        assertThat(state()).isEqualTo(ClusterState.READY);
        assertThat(shell.store().coordination(Shell.CLUSTER).orElseThrow().replaces())
                .containsExactlyInAnyOrder("found", "seen");
        assertThat(Stream.of(expired, halfDeleted, begun, newer).map(this::state))
                .containsOnly(COPY_SEGMENT_FINISHED);
        assertThat(object(orders, halfDeleted, "indexes")).exists();
    }

    @Test
    void aFailoverThatLosesTheRepairedRowsAfterTheirProofOpensNothing() {
        shell.registered();
        upload(segment(0, 99));
        localStart(100);
        brokerRefuses();
        List<ClusterRecord> closed = new ArrayList<>();
        shell.provider.beforeRecord = closed::add;
        shell.brokers.onTieredOffsets = () -> {
            if (!rows().isEmpty()) {
                shell.provider.database.setBack(closed.get(0));
            }
        };

        repair(" --yes").exits(1);

        assertThat(state()).isEqualTo(ClusterState.RECOVERING);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void failoverBeforeTheProofOpensNothing(boolean asksBrokers) {
        // No broker has used this catalogue, so it has no id.
        shell.registered(ClusterState.RECOVERING);
        whole(segment(0, 99));
        upload(segment(100, 199));
        shell.provider.beforeRecord = next -> {
            if (rows().size() == 2) {
                shell.provider.server = new DatabaseServer("promoted");
            }
        };

        Shell.Result result = asksBrokers ? repair(" --yes") : offline("repair --yes");

        assertThat(result.exits(1).err()).contains("failed over during the repair");
        assertThat(state()).isEqualTo(ClusterState.RECOVERING);
    }

    @Test
    void failoverIsNoticedInALostCatalogueThatBrokersGiveAnIdDuringTheRepair() {
        upload(segment(0, 99));
        AtomicInteger readsSincePause = new AtomicInteger();
        shell.provider.onProgress = () -> {
            // Brokers write nothing until the repair has registered the cluster, and then only at their next poll.
            if (state() == ClusterState.RECOVERING && readsSincePause.incrementAndGet() == 2) {
                shell.store().initCatalogueId(Shell.CLUSTER, "id");
            }
        };
        shell.provider.beforeRecord = next -> {
            if (!rows().isEmpty()) {
                shell.provider.server = new DatabaseServer("promoted");
            }
        };

        Shell.Result result = repair(" --yes --accept-data-loss " + Shell.CLUSTER);

        assertThat(result.exits(1).err()).contains("failed over during the repair");
        assertThat(state()).isEqualTo(ClusterState.RECOVERING);
    }

    @Test
    void failoverThatMayLoseTheNewCatalogueIdOpensNothing() {
        shell.registered(ClusterState.RECOVERING);
        shell.store().initCatalogueId(Shell.CLUSTER, "id");
        upload(segment(0, 99));
        shell.provider.beforeRecord = next -> {
            if (shell.store()
                    .coordination(Shell.CLUSTER)
                    .orElseThrow()
                    .replaces()
                    .contains("id")) {
                shell.provider.server = new DatabaseServer("promoted");
            }
        };

        assertThat(repair(" --yes").exits(1).err()).contains("failed over during the repair");
        assertThat(state()).isEqualTo(ClusterState.RECOVERING);
    }

    @Test
    void documentedStepsRecoverALostRegion() throws IOException {
        SegmentRecord known = upload(segment(0, 99));
        SegmentRecord later = upload(segment(100, 199));
        shell.logEnd(TOPIC, 7, 199);
        assertThat(repair(" --yes").exits(1).err()).contains("1 x OUTSIDE_LOG", "remains paused");
        brokerRefuses();

        follow("## The region is lost, but the bucket is not");

        assertThat(rows()).map(SegmentRecord::segmentId).containsExactly(known.segmentId());
        assertThat(object(orders, later, "log")).doesNotExist();
        check("").exits(0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " --yes"})
    void brokersThatAreTooOldAreRefusedBeforeTheClusterIsRegistered(String confirmation) {
        upload(segment(0, 99));
        shell.brokers.write(0, new byte[1]);
        shell.brokers.before39 = Set.of(1);

        assertThat(repair(confirmation).exits(1).err()).contains("needs Kafka 3.9");

        assertThat(state()).isNull();
    }

    @Test
    void soAreBrokersThatRunKafkasOwnManager() {
        upload(segment(0, 99));
        shell.brokers.write(0, new byte[1]);
        shell.brokers.settings.put(
                1,
                Map.of(
                        "remote.log.metadata.manager.class.name",
                        "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager"));

        assertThat(repair(" --yes").exits(1).err()).contains("shelfmark migrate");

        assertThat(state()).isNull();
    }

    @Test
    void soAreBrokersThatHideTheirSettingsUnlessTheOperatorVouches() {
        upload(segment(0, 99));
        shell.brokers.write(0, new byte[1]);

        assertThat(repair(" --yes").exits(1).err()).contains("hide their settings", "--trust-bucket");

        assertThat(state()).isNull();
        assertThat(repair(" --trust-bucket").terminal()).contains("would repair 1");
    }

    @Test
    void theCutoverMarkerVouchesForBrokersThatHideTheirSettings() {
        upload(segment(0, 99));
        shell.brokers.metadataTopic().create(3, (short) 1);
        CutoverMarker.put(
                shell.brokers, shell.brokers.metadataTopic().describe().orElseThrow(), () -> {});

        assertThat(repair("").terminal()).contains("would repair 1");
    }

    @Test
    void aLostCatalogueComesBackInTheOrderOfItsUploads() {
        SegmentRecord second = upload(at(MONTH_AGO.plusSeconds(60), segment(0, 199)));
        SegmentRecord first = upload(segment(0, 99));
        localStart(200);

        assertThat(repair("").exits(0).err())
                .contains("2 x OUTDATED_ROWS", "would repair 2", "they belong to the original", "prefix of its own");
        assertThat(state()).isNull();
        assertThat(rows()).isEmpty();

        assertThat(repair(" --yes --prefix prod/").exits(0).err())
                .contains("repaired 2", "is ready", "not every broker");
        List<SegmentRecord> rows = rows();
        assertThat(rows)
                .containsExactly(
                        first.toBuilder().version(2).finishedVersion(2).build(),
                        second.toBuilder().version(4).finishedVersion(4).build());
        Shell.Result again = withoutPausing(() -> repair(" --yes")).exits(0);
        assertThat(again.err()).contains("repaired 0");
        assertThat(again.warnings()).isEmpty();
        assertThat(rows()).isEqualTo(rows);
    }

    @Test
    void aWrongPrefixChangesNothingAndNamesTheRightOne() {
        upload(segment(0, 99));

        assertThat(repair(" --yes --prefix staging/").exits(1).err())
                .contains("does not contain any segments of cluster", "--prefix 'prod/'");
        assertThat(state()).isNull();
    }

    @Test
    void aRecoveryThatWasStoppedCannotBeOpenedByHand() {
        upload(segment(0, 99));
        shell.brokers.onRegistered = () -> shell.stopped = state() != null;
        assertThat(repair(" --yes").exits(1).err()).contains("stopped");
        shell.brokers.onRegistered = () -> {};
        shell.stopped = false;

        assertThat(shell.runConfigured(SET_READY + " --no-broker-check")
                        .exits(1)
                        .err())
                .contains("repair", "has not finished");
        assertThat(repair(" --yes --topic orders").exits(1).err()).contains("again for all topics");
        assertThat(state()).isEqualTo(ClusterState.RECOVERING);
        repair(" --yes").exits(0);
    }

    @Test
    void aRecoveryWritesNothingOnceSomebodyHasOpenedTheCatalogue() {
        upload(segment(0, 99));
        shell.brokers.onRegistered =
                () -> shell.cluster(new ClusterRecord(Shell.CLUSTER, ClusterState.READY, 3, Shell.NOW, "eve", ""));

        assertThat(repair(" --yes").exits(1).err()).contains("someone else changed");
        assertThat(rows()).isEmpty();
    }

    @Test
    void oneRecoveryRunsAtATime() {
        shell.registered(ClusterState.RECOVERING);
        upload(segment(0, 99));
        try (Recovery running = begin(Duration.ofMillis(5))) {
            assertThat(repair(" --yes").exits(1).err()).contains("is running, started by ada");
            running.check();
        }
        assertThat(rows()).isEmpty();
    }

    @Test
    void aLostLastSegmentIsALossEvenWhileTheBrokersStillHaveIt() {
        shell.registered(ClusterState.RECOVERING);
        whole(segment(0, 99));
        row(upload(segment(100, 199), "log"));
        SegmentRecord withoutRow = upload(segment(100, 199), "log");
        localStart(100);

        assertThat(repair(" --yes --retire orders").exits(1).err()).contains("1 x ONLY_LOCAL", "remains paused");
        repair(" --yes" + LOSE).exits(0);
        clean("").exits(0);
        clean(" --yes").exits(0);
        assertThat(object(orders, withoutRow, "log")).exists();
        assertThat(kinds()).as("also while the catalogue is open").contains("ONLY_LOCAL");
        shell.logStart(TOPIC, 7, 120, 3);
        assertThat(kinds()).as("the log no longer has that epoch").doesNotContain(FindingCause.ONLY_LOCAL.name());
    }

    @Test
    void theClaimOfAKilledRunIsWaitedFor() {
        shell.registered(ClusterState.RECOVERING);
        upload(segment(0, 99));
        shell.provider.administration().claimLoad(Shell.CLUSTER, ClusterState.RECOVERING, "eve", Duration.ofSeconds(2));

        repair(" --yes").exits(0);
        assertThat(rows()).hasSize(1);
    }

    @Test
    void damagedObjectAffectsOnlyItsSegmentAndNeedsADecision() {
        upload(segment(0, 99));
        write(object(orders, upload(segment(100, 199)), "rsm-manifest"), new byte[] {'{'}, MONTH_AGO);
        upload(segment(200, 299), "indexes", "rsm-manifest");
        upload(segment(300, 399), "log");
        upload(at(Shell.NOW.plusSeconds(3600), segment(400, 499)));

        assertThat(repair(" --yes").exits(1).err())
                .contains("3 x DAMAGED_SEGMENT", "1 x GAP", LOSE)
                .doesNotContain(SKIP);
        assertThat(rows()).map(SegmentRecord::startOffset).containsExactly(0L, 400L);
        assertThat(state()).isEqualTo(ClusterState.RECOVERING);

        repair(" --yes --accept-data-loss another").exits(2);
        repair(" --yes" + LOSE).exits(0);
        assertThat(clean("").exits(0).err()).as("the last copies").contains("would delete 0");
    }

    @Test
    void unprovedCoverageKeepsTheCataloguePaused() {
        upload(segment(0, 99));
        localStart(150);
        assertThat(repair(" --yes").exits(1).err()).contains("1 x GAP", "rather than a copy", LOSE);

        localStart(100);
        upload(AuditFixture.of(shell.store(), "secret", 0), segment(0, 99));
        shell.brokers.hidden.add("secret");
        assertThat(repair(" --yes").exits(1).err()).contains("remains paused", "hide topics from this login (secret)");
        assertThat(state()).isEqualTo(ClusterState.RECOVERING);
    }

    @Test
    void lostRowsMustBeNamedBeforeTheCatalogueOpens() {
        shell.registered(ClusterState.RECOVERING);
        SegmentRecord lost = row(segment(0, 99));
        whole(segment(100, 199));

        assertThat(repair(" --yes" + LOSE).exits(1).err()).contains("--retire orders", "remains paused");
        repair(" --yes --retire orders").exits(0);
        assertThat(state(lost)).isEqualTo(DELETE_SEGMENT_FINISHED);
    }

    @Test
    void brokersThatLostTheirLogsAreKeptFromDeletingTheSegments() {
        shell.registered(ClusterState.RECOVERING);
        SegmentRecord known = whole(segment(0, 99));
        upload(segment(100, 199));
        shell.logStart(TOPIC, 7, 0, 3);

        assertThat(repair(" --yes").exits(1).err()).contains("1 x EARLIER_LOG", "1 x OUTSIDE_LOG");
        assertThat(state()).isEqualTo(ClusterState.RECOVERING);
        repair(" --yes --retire orders --include EARLIER_LOG" + LOSE).exits(0);
        assertThat(rows()).map(SegmentRecord::state).containsExactly(DELETE_SEGMENT_FINISHED);
        assertThat(clean("").exits(0).err()).contains("would delete 0");

        shell.logStart(TOPIC, 7, 0, 2);
        repair(" --yes").exits(0);
        assertThat(state(known)).isEqualTo(COPY_SEGMENT_FINISHED);
    }

    @Test
    void anUploadIsFinishedUnlessReadableSegmentsHaveAllItsRecords() {
        shell.registered(ClusterState.RECOVERING);
        SegmentRecord replaced = whole(in(COPY_SEGMENT_STARTED, segment(0, 99)));
        upload(segment(0, 149));
        SegmentRecord overlapping = whole(in(COPY_SEGMENT_STARTED, segment(100, 199)));
        row(upload(segment(200, 299), "log"));
        SegmentRecord onlyCopy = whole(in(COPY_SEGMENT_STARTED, segment(200, 299)));
        SegmentRecord deleting = whole(in(DELETE_SEGMENT_STARTED, segment(300, 399)));
        SegmentRecord deleted = whole(in(DELETE_SEGMENT_FINISHED, segment(400, 499)));

        repair(" --yes --retire orders").exits(0);

        assertThat(Stream.of(replaced, overlapping, onlyCopy, deleting, deleted).map(this::state))
                .containsExactly(
                        COPY_SEGMENT_STARTED,
                        COPY_SEGMENT_FINISHED,
                        COPY_SEGMENT_FINISHED,
                        DELETE_SEGMENT_STARTED,
                        DELETE_SEGMENT_FINISHED);
    }

    @Test
    void expiredSegmentsGetNoRowAndAnEpochMayBeginInsideASegment() {
        shell.topic(orders.key().topicId(), TOPIC, Duration.ofDays(90).toMillis());
        upload(segment(0, 99));
        SegmentRecord across = upload(SegmentRecord.builder(UUID.randomUUID(), 100, 199, LeaderEpochs.of(2, 150))
                .build());
        shell.logStart(TOPIC, 7, 199, 2);

        repair(" --yes").exits(0);

        assertThat(rows()).map(SegmentRecord::leaderEpochs).containsExactly(across.leaderEpochs());
        assertThat(kinds()).containsExactly("ORPHAN");
    }

    @Test
    void aLaterRunFillsInCustomMetadata() {
        upload(segment(0, 99));
        assertThat(repair(" --yes").exits(0).err()).contains("warning: the added rows have no custom metadata");

        String fields = " --aiven-custom-metadata REMOTE_SIZE,OBJECT_KEY";
        assertThat(withoutPausing(() -> repair(" --yes" + fields)).exits(0).err())
                .contains("1 x INCOMPLETE_ROW");
        check(fields + " --compare").exits(0);

        upload(segment(100, 199));
        repair(" --yes").exits(0);
        assertThat(rows()).as("by the example of the first").hasSize(2).allMatch(row -> row.customMetadata() != null);
    }

    @Test
    void withoutBrokersTopicsMustBeConfirmedAndTheCatalogueStaysPaused() {
        upload(segment(0, 99));
        shell.registered("other");
        AuditFixture theirs =
                new AuditFixture(shell.store(), new PartitionKey("other", UUID.randomUUID(), 0), "theirs");
        theirs.put(upload(theirs, segment(0, 99)));
        offline("repair --yes --cluster " + Shell.CLUSTER).exits(1);

        assertThat(offline("repair --yes --unknown-topics --cluster " + Shell.CLUSTER)
                        .exits(0)
                        .err())
                .contains("repaired 1", "remains paused");

        assertThat(orders.summary().topicName()).isEqualTo(TOPIC);
        assertThat(shell.store().cluster(Shell.CLUSTER).orElseThrow())
                .returns(ClusterState.RECOVERING, ClusterRecord::state)
                .returns(CatalogueCondition.RECOVERED, ClusterRecord::condition);
    }

    @Test
    void noBucketCheckStillComparesTheLogs() {
        shell.registered();
        brokerRefuses();
        localStart(100);
        assertThat(shell.runConfigured("repair --yes" + BROKERS).exits(1).err())
                .contains("needs --bootstrap-server and --bucket");
        assertThat(shell.runConfigured("repair --yes --no-bucket-check" + BROKERS)
                        .exits(1)
                        .err())
                .contains("x GAP");
        assertThat(shell.store().coordination(Shell.CLUSTER).orElseThrow().catalogueId())
                .isEqualTo("found");

        row(segment(0, 99));
        shell.runConfigured("repair --yes --no-bucket-check" + BROKERS).exits(0);
        shell.runConfigured("check").exits(0);
    }

    @Test
    void aClusterThatIsBeingMigratedIsLeftAlone() {
        shell.registered(ClusterState.IMPORTING);
        upload(segment(0, 99));

        assertThat(repair(" --yes").exits(1).err()).contains("is importing");
        assertThat(rows()).isEmpty();
    }

    @Test
    void brokersThatMayStillUseKafkasTopicKeepTheCataloguePaused() {
        upload(segment(0, 99));
        shell.brokers.write(0, new byte[1]);

        assertThat(repair(" --yes --trust-bucket" + LOSE).exits(1).err())
                .contains("remains paused", "shelfmark migrate");
        assertThat(rows()).isEmpty();
    }

    @Test
    void aClusterThatAnotherHasReplacedNeverOpens() {
        shell.registered(ClusterState.RECOVERING);
        shell.registered("successor");
        new AuditFixture(
                        shell.store(),
                        new PartitionKey("successor", orders.key().topicId(), 7),
                        TOPIC)
                .put(whole(segment(0, 99)));

        assertThat(repair(" --yes" + LOSE).exits(1).err()).contains("cluster successor also has the topic orders");
        assertThat(shell.runConfigured(SET_READY + BROKERS).exits(1).err())
                .contains("cluster successor also has the topic");

        // A restore ends with deleting the replaced cluster's rows.
        shell.provider.administration().deleteCluster(Shell.CLUSTER, deleted -> {});
        assertThat(repair(" --yes" + LOSE).exits(1).err()).contains("cluster successor also has the topic orders");
    }

    /** Adds a tiered topic whose only replica is down, with one segment in the bucket. */
    private AuditFixture leaderless(String name) {
        AuditFixture partition = AuditFixture.of(shell.store(), name, 0);
        shell.topic(partition.key().topicId(), name, -1);
        shell.localStart(partition.key().topicId(), name, 0, 100);
        shell.brokers.leaderless.add(name);
        upload(partition, segment(0, 99));
        return partition;
    }

    private boolean isQuarantined(AuditFixture partition) {
        return !ClusterStatus.read(shell.provider.administration(), Shell.CLUSTER, Shell.NOW)
                .quarantines()
                .readQuarantines(shell.store().listing(), partition.key())
                .isEmpty();
    }

    @Test
    void aPartitionWithoutALeaderStaysQuarantinedAndAllOthersOpen() {
        shell.writeCutoverMarker();
        shell.registered();
        brokerRefuses();
        SegmentRecord lost = upload(segment(0, 99));
        localStart(100);
        AuditFixture scratch = leaderless("scratch");
        shell.provider.beforeRecord = next -> {
            if (next.state() == ClusterState.READY) {
                assertThat(isQuarantined(scratch)).as("before brokers can open").isTrue();
            }
        };
        assertThat(repair("").exits(1).err()).endsWith("scratch-0 stays quarantined: " + CheckSummary.NO_LEADER + "\n");

        assertThat(repair(" --yes").exits(1).err()).contains("is ready", "scratch-0", "no leader");
        assertThat(state()).isEqualTo(ClusterState.READY);
        assertThat(state(lost)).isEqualTo(COPY_SEGMENT_FINISHED);
        assertThat(isQuarantined(orders)).isFalse();
        repair(" --yes").exits(1);
        assertThat(isQuarantined(scratch)).isTrue();

        shell.brokers.leaderless.clear();
        assertThat(repair(" --yes").exits(0).err()).contains("verified 1 partition");
        assertThat(isQuarantined(scratch)).isFalse();
        assertThat(scratch.summary().liveSegments()).isEqualTo(1);
    }

    @Test
    void acceptingALossDoesNotOpenUnexaminedPartitions() {
        upload(segment(0, 99));
        AuditFixture scratch = leaderless("scratch");

        repair(" --yes" + LOSE).exits(1);

        assertThat(state()).isEqualTo(ClusterState.READY);
        assertThat(isQuarantined(scratch)).isTrue();
    }

    @Test
    void aRecoveryThatDiesAfterTheNewIdCannotBeOpenedByHand() {
        shell.registered(ClusterState.RECOVERING);
        brokerRefuses();
        upload(segment(0, 99));
        leaderless("scratch");
        shell.provider.onProgress = () -> {
            if (!shell.store()
                    .coordination(Shell.CLUSTER)
                    .orElseThrow()
                    .replaces()
                    .isEmpty()) {
                throw new StoreException.AccessDenied("the right is gone", null);
            }
        };
        repair(" --yes").exits(3);
        shell.provider.onProgress = () -> {};

        assertThat(shell.runConfigured(SET_READY + " --no-broker-check")
                        .exits(1)
                        .err())
                .contains("has not finished");
    }

    @Test
    void moreLeaderlessPartitionsThanTheRepairLockHoldsKeepTheCataloguePaused() {
        upload(segment(0, 99));
        AuditFixture scratch = leaderless("scratch");
        for (int partition = 0; partition <= QuarantineNotice.MAX_NAMED; partition++) {
            shell.localStart(scratch.key().topicId(), "scratch", partition, 0);
        }

        assertThat(repair(" --yes" + LOSE).exits(1).err())
                .contains("remains paused", "1,001 partitions have no leader");
        assertThat(state()).isEqualTo(ClusterState.RECOVERING);
    }

    @Test
    void aManifestWithImpossibleEpochsGetsNoRow() {
        upload(SegmentRecord.builder(UUID.randomUUID(), 100, 199, LeaderEpochs.of(2, 0))
                .build());

        assertThat(repair(" --yes").err()).contains("1 x DAMAGED_SEGMENT");
        assertThat(rows()).isEmpty();
    }

    @Test
    void aClusterWhoseBrokersWaitForARecoveryIsNotDeleted() {
        shell.registered(ClusterState.RECOVERING);
        whole(segment(0, 99));
        brokerRefuses();
        String delete = "state delete --yes " + Shell.CLUSTER;

        assertThat(shell.runConfigured(delete).exits(1).err()).contains("may still be running");
        assertThat(state()).isEqualTo(ClusterState.RECOVERING);
        assertThat(rows()).hasSize(1);

        shell.runConfigured(delete + " --brokers-are-gone").exits(0);
        assertThat(state()).isNull();
        assertThat(rows()).isEmpty();
    }

    private Recovery begin(Duration renewal) {
        ClusterRecords records = new ClusterRecords(shell.provider.administration(), Clock.systemUTC(), "ada");
        return new Recovery(
                shell.provider.administration(),
                records,
                Shell.CLUSTER,
                () -> records.claim(Shell.CLUSTER, ClusterState.RECOVERING, notice -> {}, () -> {}),
                renewal);
    }

    private LoadClaim rival() {
        return shell.provider
                .administration()
                .claimLoad(Shell.CLUSTER, ClusterState.RECOVERING, "eve", Duration.ofHours(1));
    }

    @Test
    void theClaimIsRenewedWhileNothingIsWritten() {
        try (Recovery recovery = begin(Duration.ofMillis(5))) {
            Instant first = ((LoadClaim.Held) rival()).until();
            Awaitility.await().until(() -> ((LoadClaim.Held) rival()).until().isAfter(first));
            recovery.check();
        }
        assertThat(rival()).isInstanceOf(LoadClaim.Granted.class);
    }

    @Test
    void aRecoveryThatHasLostItsClaimWritesNothingMore() {
        try (Recovery paused = begin(Duration.ofDays(1))) {
            shell.provider.ahead = Duration.ofMinutes(2);
            assertThat(rival()).isInstanceOf(LoadClaim.Granted.class);
            assertThatThrownBy(paused::check).hasMessageContaining("took over");
        }
    }
}
