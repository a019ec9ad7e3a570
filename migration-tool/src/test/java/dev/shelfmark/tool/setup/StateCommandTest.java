package dev.shelfmark.tool.setup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.audit.status.StateMeaning;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.BridgedBrokers;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StateCommandTest {

    private final Shell shell;

    StateCommandTest(@TempDir Path directory) throws IOException {
        shell = new Shell(directory);
        shell.provider.schemaVersion = 2;
    }

    private void registered(ClusterState state) {
        shell.provider.database.putCluster(
                new ClusterRecord(Shell.CLUSTER, state, 1, Shell.NOW, "bob", "a note, with\nlines"));
    }

    private ClusterRecord now() {
        return shell.provider.database.clusters().get(0);
    }

    @Test
    void brokersThatWaitForNothingGetNoEmptyLabel() {
        shell.registered();
        try (BridgedBrokers brokers = new BridgedBrokers(shell.provider.database, 1, 2)) {
            brokers.beat();
            assertThat(shell.runConfigured("state --brokers").exits(0).out())
                    .contains("version: 1.0")
                    .doesNotContainPattern("(?m):( {2}| ?$)");
        }
    }

    @Test
    void aChangeWhoseAnswerIsLostIsReadBack() {
        registered(ClusterState.READY);
        shell.provider.losesNextAnswer = true;

        shell.runConfigured("state", "set", Shell.CLUSTER, "recovering", "--yes", "--note", "a backup")
                .exits(0);

        assertThat(now().state()).isEqualTo(ClusterState.RECOVERING);
        assertThat(now().revision()).isEqualTo(2);
    }

    @Test
    void noChangeOfTheStateEndsAnUnfinishedRepair() {
        shell.cluster(new ClusterRecord(
                Shell.CLUSTER,
                ClusterState.RECOVERING,
                1,
                Shell.NOW,
                "bob",
                "",
                CatalogueCondition.RECOVERY_UNFINISHED));
        for (String state : new String[] {"importing", "recovering"}) {
            shell.runConfigured(
                            "state",
                            "set",
                            Shell.CLUSTER,
                            state,
                            "--yes",
                            "--note",
                            "reconciled with the remote storage")
                    .exits(0);
        }

        assertThat(shell.runConfigured(
                                "state", "set", Shell.CLUSTER, "ready", "--yes", "--note", "x", "--no-broker-check")
                        .exits(1)
                        .err())
                .contains("'shelfmark repair' has not finished");
        assertThat(now().state()).isEqualTo(ClusterState.RECOVERING);
    }

    /** Whichever way led here: an empty table, a recovery that was killed, a wrong prefix. */
    @Test
    void catalogueThatLacksLocallyDeletedOffsetsIsNotOpened() {
        registered(ClusterState.RECOVERING);
        String[] open = {"state", "set", Shell.CLUSTER, "ready", "--yes", "--note", "restored"};
        assertThat(shell.runConfigured(open).exits(2).err()).contains("--bootstrap-server", "--no-broker-check");

        shell.localStart(UUID.randomUUID(), "orders", 2, 300);
        shell.localStart(UUID.randomUUID(), "payments", 0, 7);
        String[] asked = Stream.concat(Stream.of(open), Stream.of("--bootstrap-server", "broker:9092"))
                .toArray(String[]::new);
        assertThat(shell.runConfigured(asked).exits(1).err())
                .contains("and 1 more", "shelfmark repair", "--accept-data-loss " + Shell.CLUSTER);
        assertThat(now().state()).isEqualTo(ClusterState.RECOVERING);

        shell.brokers.localStarts.clear();
        shell.runConfigured(asked).exits(0);
        assertThat(now().state()).isEqualTo(ClusterState.READY);
    }

    @Test
    void showsATable() {
        registered(ClusterState.READY);

        assertThat(shell.runConfigured("state").exits(0).out().lines())
                .containsExactly(
                        "CLUSTER                 STATE  REVISION  CHANGED AT (UTC)     CHANGED BY",
                        "MkU3OEVBNTcwNTJENDM2Qg  ready         1  2026-05-03 10:15:30  bob",
                        "    note: a note, with lines");
    }

    @Test
    void showsJsonAndCsv() {
        registered(ClusterState.IMPORTING);

        assertThat(shell.runConfigured("state", "--output", "json").out())
                .contains("\"state\" : \"importing\"", "\"revision\" : 1", "\"note\" : \"a note, with\\nlines\"");
        assertThat(shell.runConfigured("state", "--output", "csv").out())
                .isEqualTo(String.join(
                        "\r\n",
                        "cluster,state,revision,changedAt,changedBy,note",
                        "MkU3OEVBNTcwNTJENDM2Qg,importing,1,2026-05-03T10:15:30.000Z,bob,\"a note, with\nlines\"",
                        ""));
    }

    /** Brokers that refuse a restored catalogue stay closed without the first of the two. */
    @Test
    void aRestoreEndsWithTwoSteps() {
        registered(ClusterState.RECOVERING);

        assertThat(shell.runConfigured("state").err())
                .contains("docs/guides/recovery.md")
                .hasLineCount(2);
    }

    @Test
    void emptyStorePrintsTheNextStep() {
        assertThat(shell.runConfigured("state").out())
                .contains("the catalogue has no cluster", "shelfmark init", "shelfmark migrate");
        assertThat(shell.runConfigured("state", "--output", "json").out().strip())
                .isEqualTo("[ ]");
    }

    @Test
    void anAcceptedLossCostsTheGroupsOnlyTheMissingRecords() {
        registered(ClusterState.RECOVERING);
        shell.localStart(UUID.randomUUID(), "orders", 2, 300);
        TopicPartition orders = new TopicPartition("orders", 2);
        shell.brokers.groups.commit("billing", orders, 100);
        shell.brokers.groups.running.add("billing");
        String open = "state set " + Shell.CLUSTER + " ready --yes --note x --bootstrap-server broker:9092"
                + " --accept-data-loss " + Shell.CLUSTER;

        assertThat(shell.runConfigured(open).exits(1).err()).contains("Stop billing");
        assertThat(now().state()).isEqualTo(ClusterState.RECOVERING);

        shell.brokers.groups.running.clear();
        shell.runConfigured(open).exits(0);
        assertThat(shell.brokers.groups.offset("billing", orders)).isEqualTo(300);
    }

    @Test
    void aCatalogueThatBrokersHaveUsedIsNotLeftForTheTopicByHand() {
        registered(ClusterState.RECOVERING);
        shell.store().initCatalogueId(Shell.CLUSTER, "used");
        shell.store().putRegistration(Shell.CLUSTER, 1, BrokerRegistration.stopped(""));
        String command = "state set " + Shell.CLUSTER + " importing --note x --yes";

        assertThat(shell.runConfigured(command).exits(1).err()).contains("brokers have used", "shelfmark rollback");
        shell.runConfigured(command + " --accept-data-loss " + Shell.CLUSTER).exits(0);
    }

    @ParameterizedTest
    @CsvSource({"RECOVERING,READY", "RECOVERING,IMPORTING", "READY,RECOVERING"})
    void dangerousChangesNeedAYes(ClusterState from, ClusterState to) {
        registered(from);

        Result refused = shell.runConfigured("state set " + Shell.CLUSTER + " " + to.name() + " --note x")
                .exits(1);
        assertThat(refused.err()).contains("dangerous", "--yes");
        assertThat(now().state()).isEqualTo(from);

        Result done = shell.runConfigured(
                        "state set " + Shell.CLUSTER + " " + to.name() + " --note x --yes --no-broker-check")
                .exits(0);
        assertThat(done.out()).contains(StateMeaning.forBrokers(to));
        assertThat(now()).isEqualTo(new ClusterRecord(Shell.CLUSTER, to, 2, Shell.NOW, "ada", "x"));
    }

    @ParameterizedTest
    @CsvSource({
        "IMPORTING,READY",
        "DRAINING_TO_READY,READY",
        "DRAINING_TO_READY,IMPORTING",
        "READY,IMPORTING",
        "DRAINING_TO_BRIDGED,READY",
        "BRIDGED,READY",
        "RECOVERING,BRIDGED"
    })
    void noStepOfAMigrationIsTakenByHand(ClusterState from, ClusterState to) {
        registered(from);

        Result refused =
                shell.runConfigured("state set " + Shell.CLUSTER + " " + to + " --note x --yes --no-broker-check");

        assertThat(refused.exits(1).err()).contains("manually, because", "shelfmark migrate");
        assertThat(now().state()).isEqualTo(from);
    }

    @Test
    void harmlessChangesNeedNoConfirmation() {
        registered(ClusterState.IMPORTING);

        shell.runConfigured("state set " + Shell.CLUSTER + " recovering --note x")
                .exits(0);

        assertThat(now().state()).isEqualTo(ClusterState.RECOVERING);
    }

    @Test
    void theSameStateChangesNothing() {
        registered(ClusterState.READY);

        Result result = shell.runConfigured("state set " + Shell.CLUSTER + " ready --note x")
                .exits(0);

        assertThat(result.out()).contains("already ready");
        assertThat(now().revision()).isEqualTo(1);
    }

    @Test
    void anUnknownClusterIsRefused() {
        Result result =
                shell.runConfigured("state set nobody ready --note x --yes").exits(1);

        assertThat(result.err()).contains("cluster nobody is not registered", "shelfmark init", "shelfmark migrate");
    }
}
