package dev.shelfmark.tool.check;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.shelfmark.audit.Catalogue;
import dev.shelfmark.audit.Filter;
import dev.shelfmark.audit.status.NextSteps;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.plugin.guard.Verdict;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.store.cluster.Refusal;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.support.console.Json;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * For each way in which a broker can be paused, silent or refused, {@code check}, {@code explain}, {@code state} and the
 * audit API name the same cause and the same next step. The ways come from the plugin's own types, so a new state,
 * refusal, quarantine or verdict is tested, or fails here until it has a row.
 */
@Tag("integration")
final class StandstillTest extends TieredCluster {

    private static final String ID = "catalogue";
    private static final String REASON = "what the broker has found";
    private static final String READ_ONLY = "the database is read-only";
    private static final BrokerRegistration RUNNING = BrokerRegistration.running("1@kafka", "");
    private static final Instant SEVEN_MINUTES_AGO = Shell.NOW.minusSeconds(420);

    /**
     * A way in which tiering stands still.
     *
     * @param words what each command must say
     * @param trace leaves in the catalogue what brokers leave
     */
    private record Way(String name, FindingCause finding, String words, Consumer<StandstillTest> trace) {

        boolean mayLackRows() {
            return finding.remedy() == FindingCause.Remedy.RECOVER || words.equals(READ_ONLY);
        }

        int exitOfExplain() {
            return finding.remedy() == FindingCause.Remedy.RECOVER ? 1 : 0;
        }

        /** Only Kafka knows that a stopped broker runs again, or that a broker is not its own. */
        boolean needsKafka() {
            return words.contains("shut down") || finding == FindingCause.FOREIGN_BROKER;
        }

        @Override
        public String toString() {
            return name;
        }
    }

    StandstillTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.cluster(new ClusterRecord(Shell.CLUSTER, ClusterState.READY, 1, MONTH_AGO, "bob", ""));
        shell.store().initCatalogueId(Shell.CLUSTER, ID);
        register(RUNNING);
        whole(segment(0, 99));
        localStart(100);
        TopicPartition partition = new TopicPartition(TOPIC, 7);
        shell.brokers.logs.put(
                new TopicIdPartition(KafkaMapping.uuid(orders.key().topicId()), partition),
                new PartitionLog(
                        partition,
                        MemoryBrokers.tiered(TOPIC),
                        1,
                        0,
                        100,
                        110,
                        110,
                        OptionalLong.of(100),
                        OptionalLong.of(0)));
    }

    static Stream<Way> ways() {
        return Stream.of(
                        Stream.of(ClusterState.values()).flatMap(StandstillTest::ofState),
                        Stream.of(Refusal.Kind.values()).flatMap(StandstillTest::ofRefusal),
                        Stream.of(Quarantine.Cause.values()).map(StandstillTest::ofQuarantine),
                        Stream.of(Verdict.class.getPermittedSubclasses()).flatMap(StandstillTest::ofVerdict),
                        ofFailedPolls(),
                        ofOtherBrokers(),
                        ofDatabase())
                .flatMap(Function.identity());
    }

    private static Stream<Way> ofState(ClusterState state) {
        Consumer<StandstillTest> trace = test -> {
            test.shell.cluster(new ClusterRecord(Shell.CLUSTER, state, 2, MONTH_AGO, "bob", ""));
            test.heartbeat(1, 2);
            if (state.sourceOfTruth() == ClusterState.SourceOfTruth.TOPIC) {
                test.shell.brokers.denied.clear();
                test.shell.brokers.described = Optional.of(test.shell.brokers.upTo(0));
            }
        };
        return switch (state) {
            case READY, IMPORTING, BRIDGED -> Stream.empty();
            case RECOVERING -> Stream.of(new Way(state.name(), FindingCause.CLUSTER_PAUSED, "recovering", trace));
            case DRAINING_TO_READY, DRAINING_TO_BRIDGED ->
                Stream.of(new Way(state.name(), FindingCause.PAUSED_BROKER, "uploads pause", trace));
        };
    }

    private static Stream<Way> ofRefusal(Refusal.Kind kind) {
        Refusal refusal = new Refusal(kind, ID, Set.of(), REASON);
        return Stream.of(
                new Way(
                        "the leader stays closed: " + kind,
                        kind.blamesCatalogue() ? FindingCause.CLUSTER_PAUSED : FindingCause.PAUSED_BROKER,
                        REASON,
                        test -> test.register(RUNNING.withRefusal(new ProcessRefusal("1@kafka", Shell.NOW, refusal)))),
                new Way(
                        "another broker closes the cluster: " + kind,
                        FindingCause.CLUSTER_PAUSED,
                        REASON,
                        test -> test.report(2, BrokerStatus.of(ID).withPause(refusal))));
    }

    private static Way ofQuarantine(Quarantine.Cause cause) {
        Quarantine quarantine = new Quarantine(cause, Long.MAX_VALUE);
        return new Way("a quarantine: " + cause, FindingCause.QUARANTINED, quarantine.describe(), test -> {
            QuarantinedPartition partition = new QuarantinedPartition(test.orders.key(), TOPIC, quarantine);
            test.report(1, BrokerStatus.of(ID).withQuarantine(new QuarantineNotice(List.of(partition), 0, 0)));
        });
    }

    /** Whatever closes a broker without a refusal, such as a damaged checkpoint, shows in its heartbeat. */
    private static Stream<Way> ofVerdict(Class<?> verdict) {
        if (verdict == Verdict.Admitted.class) {
            return Stream.empty();
        }

        assertThat(verdict).isEqualTo(Verdict.Paused.class);
        return Stream.of(
                new Way(
                        "closed since a restart",
                        FindingCause.SILENT_BROKER,
                        "since it last shut down",
                        test -> test.register(BrokerRegistration.stopped(""))),
                new Way(
                        "closed during a migration",
                        FindingCause.PAUSED_BROKER,
                        REASON,
                        test -> test.bridgeHeartbeat(null, REASON)));
    }

    private static Stream<Way> ofFailedPolls() {
        return Stream.of(
                new Way(
                        "no broker reaches the database",
                        FindingCause.SILENT_BROKER,
                        "no heartbeat since",
                        test -> test.heartbeat(1, 1, SEVEN_MINUTES_AGO)),
                new Way(
                        "the leader has never reached it",
                        FindingCause.SILENT_BROKER,
                        "never written a heartbeat",
                        test -> {
                            test.shell.provider.administration().forgetBroker(Shell.CLUSTER, 1);
                            test.register(RUNNING);
                        }),
                new Way(
                        "a broker's row cannot be read",
                        FindingCause.CLUSTER_PAUSED,
                        "cannot be read",
                        test -> test.shell.provider.hasUnreadableCoordination = true));
    }

    private static Stream<Way> ofOtherBrokers() {
        return Stream.of(
                new Way("a follower has paused", FindingCause.PAUSED_BROKER, REASON, test -> {
                    test.shell.brokers.registered.put(2, true);
                    test.waitingHeartbeat(2, Shell.NOW);
                }),
                new Way("a staging process", FindingCause.PAUSED_BROKER, REASON, StandstillTest::stagingProcessRefuses),
                new Way(
                        "a broker of another cluster",
                        FindingCause.FOREIGN_BROKER,
                        "broker 9",
                        test -> test.heartbeat(9, 1)));
    }

    private static Stream<Way> ofDatabase() {
        return Stream.of(new Way("a full disk", FindingCause.PAUSED_BROKER, READ_ONLY, test -> {
            test.heartbeat(1, 1, SEVEN_MINUTES_AGO);
            test.shell.provider.isReadOnlyServer = true;
        }));
    }

    @ParameterizedTest
    @MethodSource("ways")
    void everyCommandNamesTheSameCauseAndNextStep(Way way) throws IOException {
        heartbeat(1, 1);
        assertAllIsWell();

        way.trace().accept(this);

        JsonNode statements = explain(way.exitOfExplain());
        FindingType kind = way.finding().kind();
        assertThat(statements.get(0).get("text").asText())
                .startsWith(kind + ": ")
                .contains(way.words());
        String next = statements.get(0).get("next").asText().replaceFirst("[.]$", "");
        assertThat(next).isNotEmpty();

        Shell.Result check = check("").exits(1);
        assertThat(check.out().lines())
                .anySatisfy(row -> assertThat(row).startsWith(kind + ",").contains(way.words()));
        assertThat(check.err()).contains("    " + next + ".\n");

        Shell.Result state = shell.runConfigured("state" + BROKERS).exits(0);
        assertThat(state.warnings())
                .anyMatch(warning -> warning.contains(way.words()) && warning.endsWith("[" + kind + "]"));
        assertThat(state.nextSteps()).first().asString().isEqualToIgnoringCase("next: " + Shell.CLUSTER + ": " + next);

        // The audit API warns only of what may keep rows out of its answers.
        if (way.mayLackRows()) {
            assertThat(auditWarnings()).singleElement().asString().contains(way.words(), next);
        }
        if (!way.needsKafka()) {
            assertThat(shell.runConfigured("state").exits(0).err()).contains(way.words());
            shell.runConfigured("check").exits(1);
        }
    }

    @ParameterizedTest
    @MethodSource("waysThatStopTheLeader")
    void explainDoesNotBlameTheActiveSegmentForAStandstill(Way way) throws IOException {
        heartbeat(1, 1);

        way.trace().accept(this);

        assertThat(explain(way.exitOfExplain()).findValuesAsText("situation")).doesNotContain("ACTIVE_SEGMENT");
    }

    static Stream<Way> waysThatStopTheLeader() {
        List<String> ofOthers = ofOtherBrokers().map(Way::name).toList();
        return ways().filter(way -> !ofOthers.contains(way.name()));
    }

    @Test
    void withoutKafkaAStagingProcessStillGetsItsOwnDatabase() {
        heartbeat(1, 1);
        stagingProcessRefuses();

        for (String command : List.of("state", "topics", "check", "check" + BROKERS, "repair" + BROKERS)) {
            assertThat(shell.runConfigured(command).nextSteps())
                    .as(command)
                    .singleElement()
                    .asString()
                    .contains("give that process its own database");
        }
        assertThat(auditWarnings()).singleElement().asString().contains("Give that process its own database");
    }

    @Test
    void aProcessThatOnlyLooksLikeAStrangerStillKeepsObjectsFromBeingDeleted() {
        heartbeat(1, 1);
        clean("").exits(0);
        stagingProcessRefuses();
        shell.brokers.registered.put(9, true);

        assertThat(kinds()).contains("CLUSTER_PAUSED");
        clean("").exits(1);
    }

    @Test
    void aBrokerThatShutDownLongAgoWhileItWasWaitingIsNoProblem() throws IOException {
        heartbeat(1, 1);
        waitingHeartbeat(2, MONTH_AGO);
        shell.store().putRegistration(Shell.CLUSTER, 2, BrokerRegistration.stopped(""));

        assertAllIsWell();
    }

    @Test
    void unreadableHeartbeatsAreAFindingAndStopARepair() {
        shell.provider.failureOfHeartbeats = new StoreException.Corrupt("a heartbeat cannot be read", null);

        assertThat(kinds()).containsExactly("NOT_EXAMINED");
        assertThat(repair(" --yes").exit()).isNotZero();
    }

    @Test
    void aClusterThatIsNotRegisteredIsNamedFirst() throws IOException {
        shell.provider.administration().deleteCluster(Shell.CLUSTER, partitions -> {});

        assertThat(kinds()).startsWith("CLUSTER_PAUSED");
        assertThat(explain(1).get(0).get("text").asText()).contains("not registered");
    }

    @Test
    void unlistedQuarantinesAreNotReportedAsHealthy() throws IOException {
        heartbeat(1, 1);
        report(1, BrokerStatus.of(ID).withQuarantine(new QuarantineNotice(List.of(), 1, 0)));

        assertThat(explain(1).findValuesAsText("kind")).startsWith("NOT_EXAMINED");
        assertThat(check(" --topic " + TOPIC).exits(1).out()).contains("NOT_EXAMINED", "any partition may be affected");
        assertThat(shell.runConfigured("state").err())
                .contains("brokers have quarantined at least 1 partition", "[NOT_EXAMINED]");
    }

    @Test
    void aDatabaseThatWasRestoredToBeforeTheCutoverGetsOneWarningAndOneNextStep() {
        shell.cluster(new ClusterRecord(Shell.CLUSTER, ClusterState.IMPORTING, 2, MONTH_AGO, "bob", ""));
        for (int broker = 1; broker <= 3; broker++) {
            report(
                    broker,
                    BrokerStatus.of(ID).withPause(new Refusal(Refusal.Kind.OLDER_CATALOGUE, ID, Set.of(), REASON)));
        }
        bridgeHeartbeat(null, "tiered storage to resume: " + REASON);

        assertThat(shell.runConfigured("state").err())
                .hasLineCount(2)
                .containsOnlyOnce(REASON)
                .contains("brokers 1, 2, 3 report")
                .endsWith(Shell.CLUSTER + ": " + NextSteps.AFTER_REFUSAL + "\n");
    }

    @Test
    void stateLeadsToTheGuidesFirstStepAfterARestore() throws IOException {
        QuarantinedPartition behind =
                new QuarantinedPartition(orders.key(), TOPIC, Quarantine.lostCommits(3_000_000_000L));
        report(1, BrokerStatus.of(ID).withQuarantine(new QuarantineNotice(List.of(behind), 0, 0)));

        assertThat(shell.runConfigured("state").err()).contains("docs/guides/recovery.md#pause-tiered-storage");
        assertThat(Path.of("../docs/guides/recovery.md"))
                .content()
                .containsSubsequence("## Pause tiered storage", "shelfmark state set CLUSTER recovering", "\n## ");
    }

    @Test
    void stoppedBrokersAndAJustOpenedClusterAreNoFinding() throws IOException {
        heartbeat(1, 1, SEVEN_MINUTES_AGO);
        heartbeat(2, 1, SEVEN_MINUTES_AGO);
        shell.store().putRegistration(Shell.CLUSTER, 2, BrokerRegistration.stopped(""));
        shell.brokers.registered.put(2, false);
        shell.cluster(new ClusterRecord(Shell.CLUSTER, ClusterState.READY, 2, Shell.NOW.minusSeconds(1), "bob", ""));

        assertAllIsWell();

        shell.cluster(new ClusterRecord(Shell.CLUSTER, ClusterState.READY, 3, MONTH_AGO, "bob", ""));
        heartbeat(1, 3);
        assertAllIsWell();
    }

    @Test
    void aBrokerThatWaitsOnlyForOtherPartitionsIsNotPaused() throws IOException {
        bridgeHeartbeat(ClusterState.READY, "a repair");

        check("").exits(0);
        assertThat(explain(0).findValuesAsText("situation")).startsWith("IDENTITY");
    }

    private void assertAllIsWell() throws IOException {
        check("").exits(0);
        shell.runConfigured("check").exits(0);
        assertThat(explain(0).findValuesAsText("situation"))
                .startsWith("IDENTITY")
                .contains("ACTIVE_SEGMENT");
        Shell.Result state = shell.runConfigured("state");
        assertThat(state.warnings()).isEmpty();
        assertThat(state.nextSteps()).isEmpty();
        assertThat(auditWarnings()).isEmpty();
    }

    private List<String> auditWarnings() {
        try (Catalogue api = shell.auditApi()) {
            return api.warnings(Filter.all());
        }
    }

    /** A process whose broker id is known neither to Kafka nor to the catalogue remembers another catalogue. */
    private void stagingProcessRefuses() {
        Refusal refusal = new Refusal(Refusal.Kind.OTHER_CATALOGUE, ID, Set.of("staging"), REASON);
        shell.store()
                .putRegistration(
                        Shell.CLUSTER,
                        9,
                        BrokerRegistration.NONE.withRefusal(new ProcessRefusal("9@staging", Shell.NOW, refusal)));
    }

    private void waitingHeartbeat(int broker, Instant at) {
        shell.store()
                .heartbeat(new BrokerHeartbeat(
                        Shell.CLUSTER,
                        broker,
                        "a start",
                        2,
                        BrokerHeartbeat.Mode.CATALOGUE,
                        "1",
                        null,
                        0,
                        Duration.ofSeconds(30),
                        at,
                        REASON));
    }

    private JsonNode explain(int exit) throws IOException {
        return Json.MAPPER.readTree(shell.runConfigured("explain orders --output json" + BROKERS)
                .exits(exit)
                .out());
    }

    private void register(BrokerRegistration registration) {
        shell.store().putRegistration(Shell.CLUSTER, 1, registration);
    }

    private void report(int broker, BrokerStatus status) {
        shell.store().putBrokerRecord(Shell.CLUSTER, new BrokerRecord(broker, 0, status));
    }

    private void bridgeHeartbeat(@Nullable ClusterState acknowledged, String waitingFor) {
        shell.store()
                .heartbeat(new BrokerHeartbeat(
                        Shell.CLUSTER,
                        1,
                        "a start",
                        2,
                        BrokerHeartbeat.Mode.BRIDGE,
                        "1",
                        acknowledged,
                        acknowledged == null ? 0 : 1,
                        Duration.ofSeconds(30),
                        Shell.NOW,
                        waitingFor));
    }
}
