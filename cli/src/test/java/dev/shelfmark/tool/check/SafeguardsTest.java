package dev.shelfmark.tool.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Safeguard;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.support.cluster.ClusterRecords;
import dev.shelfmark.tool.support.cluster.CutoverMarker;
import dev.shelfmark.tool.support.cluster.MarkerStatus;
import dev.shelfmark.tool.support.cluster.Statuses;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.LogRange;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Every safeguard that can be off shows in {@code check} and in {@code state}, for as long as it is off. A new
 * {@link Safeguard} does not compile here until it has a row.
 */
final class SafeguardsTest extends TieredCluster {

    private static final String REASON = "the cause and the cure";

    private String brokers = BROKERS;
    private int beats;

    /**
     * A safeguard, and how the commands show that it is off.
     *
     * @param finding null if it is only a note, which leaves the exit code alone
     * @param words what both commands must say
     */
    private record Row(
            String name,
            @Nullable FindingCause finding,
            String words,
            Consumer<SafeguardsTest> switchOff,
            Consumer<SafeguardsTest> switchOn) {
        @Override
        public String toString() {
            return name;
        }
    }

    SafeguardsTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.brokers.denied.clear();
        cutOver();
        shell.store().initCatalogueId(Shell.CLUSTER, "catalogue");
        whole(segment(0, 99));
        localStart(100);
        report(1, Shell.NOW, Map.of());
    }

    /** Leaves what a cutover leaves: a marker and a position for each metadata partition. */
    private void cutOver() {
        shell.cluster(new ClusterRecord(Shell.CLUSTER, ClusterState.IMPORTING, 1, MONTH_AGO, "bob", ""));
        CutoverMarker.put(shell.brokers, shell.brokers.upTo(0), () -> {});
        try (BulkLoader loader = new ClusterRecords(shell.provider.administration(), Clock.systemUTC(), "bob")
                .claim(Shell.CLUSTER, ClusterState.IMPORTING, line -> {}, () -> {})) {
            for (int partition = 0; partition < 3; partition++) {
                assertThat(loader.setPosition(
                                partition,
                                new BulkLoader.ImportPosition(
                                        shell.brokers.upTo(0).id().toString(), 1)))
                        .isEqualTo(BulkLoader.LoadResult.LOADED);
            }
        }
        shell.cluster(new ClusterRecord(Shell.CLUSTER, ClusterState.READY, 2, MONTH_AGO, "bob", ""));
    }

    /** A rollback writes the catalogue behind the markers, and then deletes them. */
    private void rollBackTheTopic() {
        for (int partition = 0; partition < 3; partition++) {
            shell.brokers.write(partition, new byte[] {1});
            shell.brokers.truncate(partition, 1);
        }
    }

    private ClusterRecord record() {
        return shell.store().cluster(Shell.CLUSTER).orElseThrow();
    }

    static Stream<Row> safeguards() {
        return Stream.concat(Stream.of(Safeguard.values()).map(SafeguardsTest::ofBroker), ofMarker());
    }

    private static Stream<Row> ofMarker() {
        FindingCause missing = FindingCause.MISSING_CUTOVER_MARKER;
        Consumer<SafeguardsTest> repair = test -> {
            test.letBrokerPoll();
            test.repair(" --yes").exits(0);
            test.shell.brokers.onRegistered = () -> {};
        };
        return Stream.of(
                new Row(
                        "the metadata topic is deleted",
                        missing,
                        "was deleted",
                        test -> test.shell.brokers.deleteMetadataTopic(),
                        repair),
                new Row(
                        "a marker has expired",
                        missing,
                        "in 1 partition of",
                        test -> test.shell.brokers.truncate(2, 1),
                        repair),
                new Row(
                        "a rollback has replaced the markers",
                        missing,
                        "in 3 partitions of",
                        SafeguardsTest::rollBackTheTopic,
                        repair),
                new Row(
                        "a marker has expired, and the login may not read",
                        missing,
                        "in 1 partition of",
                        test -> {
                            test.shell.brokers.denied.add(AclOperation.READ);
                            test.shell.brokers.truncate(2, 1);
                        },
                        repair),
                new Row(
                        "retention will delete the marker",
                        FindingCause.EXPIRING_CUTOVER_MARKER,
                        "retention.ms=604800000",
                        test -> test.shell.brokers.retentionMs = 604_800_000,
                        test -> test.shell.brokers.retentionMs = -1),
                new Row(
                        "retention will delete the marker, and the login may not read",
                        FindingCause.EXPIRING_CUTOVER_MARKER,
                        "retention.ms=604800000",
                        test -> {
                            test.shell.brokers.denied.add(AclOperation.READ);
                            test.shell.brokers.retentionMs = 604_800_000;
                        },
                        test -> test.shell.brokers.retentionMs = -1),
                new Row(
                        "the metadata topic has no leader",
                        FindingCause.NOT_EXAMINED,
                        "has no leader",
                        test -> test.shell.brokers.metadataLeader = null,
                        test -> test.shell.brokers.metadataLeader = 1),
                new Row(
                        "the login may not read the metadata topic",
                        null,
                        "lacks Read",
                        test -> test.shell.brokers.denied.add(AclOperation.READ),
                        test -> test.shell.brokers.denied.clear()),
                new Row(
                        "no brokers are configured",
                        null,
                        "cutover marker was not examined",
                        test -> test.brokers = "",
                        test -> test.brokers = BROKERS));
    }

    private static Row ofBroker(Safeguard safeguard) {
        FindingCause finding = switch (safeguard) {
            case JOURNAL, CHECKPOINT, LEADER_EPOCHS -> FindingCause.UNPROTECTED_BROKER;
            case LOG_COMPARISON, THREAD_NAMES, RETENTION, DURABLE_COMMITS, STATEMENT_TIMEOUT, JOIN_NOTES, UNKNOWN ->
                FindingCause.DEGRADED_BROKER;
            case PERSISTENT_STATE, TESTED_KAFKA, LEAST_PRIVILEGE, RETENTION_PROTECTION, CONTROLLER_CONTACT -> null;
        };
        return new Row(
                safeguard.name(),
                finding,
                "broker 1: " + REASON,
                test -> test.report(1, Shell.NOW, Map.of(safeguard, REASON)),
                test -> test.report(1, Shell.NOW, Map.of()));
    }

    @ParameterizedTest
    @MethodSource("safeguards")
    void bothCommandsShowItForAsLongAsItIsOff(Row row) {
        assertNeitherShows(row.words());

        row.switchOff().accept(this);

        FindingCause cause = row.finding();
        boolean isNote = cause == null;
        if (cause == null) {
            assertThat(check().exits(0).err().lines())
                    .anySatisfy(line -> assertThat(line).startsWith("note:").contains(row.words()));
        } else {
            assertThat(check().exits(1).out().lines())
                    .anySatisfy(line -> assertThat(line)
                            .startsWith(cause.kind() + ",")
                            .contains("," + cause.severity().name().toLowerCase(Locale.ROOT) + ",", row.words()));
        }
        assertThat(warningsOfState().lines())
                .anySatisfy(line -> assertThat(line)
                        .startsWith(isNote ? "note: " : "warning: ")
                        .contains(row.words()));

        row.switchOn().accept(this);

        assertNeitherShows(row.words());
    }

    @ParameterizedTest
    @EnumSource
    void theListOfBrokersSaysTheSameAsState(Safeguard safeguard) {
        report(1, Shell.NOW, Map.of(safeguard, REASON));

        assertThat(shell.runConfigured("state --brokers").exits(0).err())
                .contains("broker 1: " + REASON)
                .isEqualTo(warningsOfState());
    }

    @Test
    void brokersWithTheSameReasonShareALineUnlessTheyAreGone() {
        Map<Safeguard, String> off = Map.of(Safeguard.JOURNAL, REASON);
        Stream.of(1, 2, 3).forEach(broker -> report(broker, Shell.NOW, off));
        report(4, MONTH_AGO, off);
        shell.store().putRegistration(Shell.CLUSTER, 3, BrokerRegistration.stopped(""));

        assertThat(warningsOfState()).containsOnlyOnce(REASON).contains("brokers 1, 2: " + REASON);
    }

    @Test
    void theSafeguardOfANewerReleaseIsShownToo() {
        report(1, Shell.NOW, Safeguard.fromLines(List.of("NEW_ONE: " + REASON)));

        assertThat(check().exits(1).out()).contains("broker 1: NEW_ONE: " + REASON);
    }

    @Test
    void checkNamesThePartsThatWereNotConfigured() {
        assertThat(check().exits(0).notes()).isEmpty();
        assertThat(shell.runConfigured("check" + BROKERS).exits(0).err()).contains("no bucket is configured");
        assertThat(offline("check").exits(0).err()).contains("no brokers are configured");
        assertThat(shell.runConfigured("check --bucket none --bootstrap-server none")
                        .exits(0)
                        .notes())
                .satisfiesExactly(
                        note -> assertThat(note).contains("the cutover marker was not examined"),
                        note -> assertThat(note).endsWith("the bucket is set to 'none' (--bucket)"),
                        note -> assertThat(note).endsWith("the brokers are set to 'none' (--bootstrap-server)"));
    }

    @Test
    void checkMentionsAPendingUpgradeOfTheSchema() {
        shell.provider.schemaVersion = 1;

        assertThat(check().exits(0).notes())
                .singleElement()
                .asString()
                .contains("'shelfmark upgrade-schema'", "V2 audit views");

        shell.runConfigured("upgrade-schema").exits(0);
        assertThat(check().exits(0).notes()).isEmpty();
    }

    @Test
    void stateWorksWhileTheBrokersAreAway() {
        shell.brokers.away = true;

        assertThat(warningsOfState())
                .contains("the cutover marker could not be examined", "no answer", "[NOT_EXAMINED]");
    }

    @Test
    void aDryRunAnnouncesTheMarkerAndWritesNothing() {
        shell.brokers.deleteMetadataTopic();

        assertThat(repair("").exits(0).err()).contains("would put the cutover marker back");
        assertThat(shell.brokers.metadataTopic().exists()).isFalse();
        assertThat(record().revision()).isEqualTo(2);
    }

    /** The metadata topic was on the same disks as the log. */
    @Test
    void aRepairPutsTheMarkerBackAndKeepsAnEarlierLog() {
        letBrokerPoll();
        List<SegmentRecord> earlier = List.copyOf(rows());
        shell.brokers.logRanges.put(new TopicPartition(TOPIC, 7), new LogRange(0, 5, 0));
        shell.brokers.deleteMetadataTopic();
        assertThat(kinds()).containsExactlyInAnyOrder("SAFEGUARD_OFF", "EARLIER_LOG");

        repair(" --yes");

        assertThat(kinds()).containsExactly("EARLIER_LOG");
        assertThat(rows()).isEqualTo(earlier).allMatch(SegmentRecord::finished);
    }

    /** A client can make the brokers create the deleted topic again, with their default retention. */
    @Test
    void aRepairWarnsIfRetentionWillDeleteTheMarker() {
        letBrokerPoll();
        shell.brokers.truncate(2, 1);
        shell.brokers.retentionMs = 604_800_000;

        for (String options : List.of("", " --yes")) {
            assertThat(repair(options).exits(0).err())
                    .contains("warning: the cutover marker will not last", "retention.ms=604800000", "Set both to -1");
        }
        assertThat(CutoverMarker.count(
                        shell.brokers, shell.brokers.metadataTopic().describe().orElseThrow()))
                .isEqualTo(3);
    }

    @Test
    void aRepairWithoutTheRightsNamesTheCommand() {
        letBrokerPoll();
        shell.brokers.denied.addAll(List.of(AclOperation.WRITE, AclOperation.CREATE));
        rollBackTheTopic();
        assertThat(repair(" --yes").exits(1).err())
                .contains("lacks Write", Acls.ADVICE, "'shelfmark repair --yes' again");

        shell.brokers.deleteMetadataTopic();
        assertThat(repair(" --yes").exits(1).err()).contains("create the topic", "'shelfmark repair --yes' again");
    }

    /** The cluster may have been rolled back, and this database may be an older copy. */
    @Test
    void noMarkerIsWrittenWhileABrokerMayUseTheTopic() {
        rollBackTheTopic();
        letBrokerPoll();
        shell.brokers.registered.put(2, true);

        assertThat(repair(" --yes").exits(1).err()).contains("the brokers [2] have not confirmed");
        assertThat(shell.brokers.records()).noneMatch(CutoverMarker::is);
    }

    /** In a copy of the database from just before a rollback, every broker has a recent heartbeat. */
    @Test
    void aHeartbeatFromBeforeTheRepairIsNoConfirmation() {
        rollBackTheTopic();

        assertThat(repair(" --yes").exits(1).err()).contains("the brokers [1] have not confirmed");
        assertThat(record().revision())
                .as("brokers recognise an older copy by its revision")
                .isEqualTo(2);
        assertThat(shell.brokers.records()).noneMatch(CutoverMarker::is);
    }

    @Test
    void aRepairFailsIfItCannotExamineTheMarker() {
        shell.brokers.metadataLeader = null;

        assertThat(repair("").exits(1).err()).contains("could not be examined");
        assertThat(repair(" --yes").exits(1).err()).contains("could not be examined");
    }

    @Test
    void aClusterThatHasTieredNothingOnlyGetsANote() {
        assertThat(statusWithoutImport().kind()).isEqualTo(MarkerStatus.Kind.NEVER_WRITTEN);
    }

    /** A cluster that began with the catalogue has no positions of an import, and a broker's login cannot read any. */
    @Test
    void aClusterThatWasNeverImportedNeedsTheMarkerOnceItHasSegments() {
        new AuditFixture(shell.store(), new PartitionKey("new", UUID.randomUUID(), 0), TOPIC).put(segment(0, 99));

        assertThat(statusWithoutImport().kind()).isEqualTo(MarkerStatus.Kind.MISSING);
    }

    private MarkerStatus statusWithoutImport() {
        shell.registered("new");
        shell.brokers.deleteMetadataTopic();
        return MarkerStatus.readInAnyState(
                shell.provider.administration(), shell.store().listing(), "new", shell.brokers);
    }

    /** After a rollback a restarted broker does not register, so its registration still says that it has shut down. */
    @Test
    void theSafeguardsOfABrokerOnTheBridgeAreShownAfterARestart() {
        shell.cluster(new ClusterRecord(Shell.CLUSTER, ClusterState.BRIDGED, 3, MONTH_AGO, "bob", ""));
        shell.store().putRegistration(Shell.CLUSTER, 1, BrokerRegistration.stopped(""));

        report(1, Shell.NOW, Map.of(Safeguard.JOURNAL, REASON));

        assertThat(warningsOfState()).contains("broker 1: " + REASON);
    }

    @Test
    void aBrokerThatWasRemovedAfterARollbackIsNotForeign() {
        shell.cluster(new ClusterRecord(Shell.CLUSTER, ClusterState.BRIDGED, 3, MONTH_AGO, "bob", ""));
        report(9, Shell.NOW, Map.of());
        assertThat(Statuses.read(shell.provider.administration(), Shell.CLUSTER, shell.brokers, Shell.NOW)
                        .foreignBrokers())
                .containsExactly(9);

        shell.store().putRegistration(Shell.CLUSTER, 9, BrokerRegistration.stopped(""));

        assertThat(Statuses.read(shell.provider.administration(), Shell.CLUSTER, shell.brokers, Shell.NOW)
                        .foreignBrokers())
                .isEmpty();
    }

    @Test
    void aRollbackIsLeftAlone() {
        rollBackTheTopic();
        shell.cluster(new ClusterRecord(
                Shell.CLUSTER, ClusterState.READY, 3, MONTH_AGO, "bob", "", CatalogueCondition.PREPARING_ROLLBACK));
        report(1, Shell.NOW, Map.of());

        assertThat(kinds()).containsExactly("UNFINISHED_ROLLBACK");
        repair(" --yes").exits(0);
        assertThat(shell.brokers.records()).noneMatch(CutoverMarker::is);
    }

    /** As after a failover that has lost the end of a rollback. */
    @Test
    void aRecoveryEndsWithTheMarker() {
        rollBackTheTopic();
        shell.cluster(new ClusterRecord(Shell.CLUSTER, ClusterState.RECOVERING, 3, MONTH_AGO, "bob", ""));
        letBrokerPoll();

        assertThat(repair("").err()).contains("would put the cutover marker back");
        repair(" --yes").exits(0);

        assertNeitherShows("cutover marker");
    }

    /** Makes the broker send new heartbeats. */
    private void letBrokerPoll() {
        shell.brokers.onRegistered = () -> report(1, Shell.NOW, Map.of());
    }

    private Shell.Result check() {
        return offline("check --output csv" + brokers);
    }

    private void assertNeitherShows(String words) {
        assertThat(check().exits(0).err()).doesNotContain(words);
        Shell.Result state = shell.runConfigured("state" + brokers).exits(0);
        assertThat(state.err()).doesNotContain(words);
        assertThat(state.warnings()).isEmpty();
    }

    private String warningsOfState() {
        return shell.runConfigured("state" + brokers).exits(0).err();
    }

    private void report(int broker, Instant at, Map<Safeguard, String> off) {
        shell.store()
                .heartbeat(new BrokerHeartbeat(
                        Shell.CLUSTER,
                        broker,
                        "a start",
                        ++beats,
                        record().state() == ClusterState.BRIDGED
                                ? BrokerHeartbeat.Mode.BRIDGE
                                : BrokerHeartbeat.Mode.CATALOGUE,
                        "1.0",
                        record().state(),
                        record().revision(),
                        Duration.ofSeconds(30),
                        at,
                        "",
                        TopicManagerStatus.NOT_REPORTED,
                        off));
    }
}
