package dev.shelfmark.tool.migrate.switchover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.migrate.MigratingCluster;
import dev.shelfmark.tool.support.kafka.FetchProbe;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Broker 2 has a late replica. */
class ReplicaGuardTest extends MigratingCluster {
    private static final String RESTART = "all replicas are in sync, so restart the next broker";
    private static final String REMOVE = "remove the plugin's settings";

    private final TopicPartition late;

    ReplicaGuardTest(@TempDir Path directory) throws IOException {
        super(directory);
        late = history.partitions().get(0).topicPartition();
        shell.brokers.replicas().makeLate(late, 2);
    }

    private List<String> adviceWhileBroker3LacksThePlugin(String... options) {
        brokers.time = Shell.NOW;
        brokers.modes.remove(3);
        shell.brokers.settings.put(3, Map.of("remote.log.metadata.manager.class.name", "kafka.OwnManager"));
        minutes = "0";
        return migrate(options).exits(1).nextSteps();
    }

    @Test
    void migrateAdvisesARestartOnlyOnceTheReplicaIsCured() {
        assertThat(adviceWhileBroker3LacksThePlugin())
                .singleElement()
                .asString()
                .contains("do not restart", "shelfmark replicas --cure", "--accept-late-replicas " + late);

        shell.brokers.replicas().makeWhole(late, 2);
        assertThat(adviceWhileBroker3LacksThePlugin())
                .singleElement()
                .asString()
                .contains(RESTART);
    }

    @Test
    void theDryRunOfAMigrationWarnsOfIt() {
        assertThat(migrate("--dry-run", "--output=json").exits(0).values("kind"))
                .contains("LATE_REPLICAS");
    }

    @Test
    void migrateGoesOnIfThePartitionIsAccepted() {
        assertThat(adviceWhileBroker3LacksThePlugin("--accept-late-replicas", late.toString()))
                .singleElement()
                .asString()
                .contains(RESTART);
    }

    /** The topic's last upload is too old to look like that of a second cluster. */
    @Test
    void aTopicThatAnAclHidesCountsUnlessItIsAccepted() {
        shell.brokers.hidden.add(late.topic());
        String advice = adviceWhileBroker3LacksThePlugin().get(0);
        assertThat(advice).contains("do not restart", "may not describe " + late.topic());

        assertThat(adviceWhileBroker3LacksThePlugin(advice.substring(advice.indexOf("--accept"))
                        .replace("'", "")
                        .split(" ")))
                .singleElement()
                .asString()
                .contains(RESTART);
    }

    @Test
    void theLeftoversOfADeletedTopicDoNotCount() {
        shell.brokers.topics.remove(history.partitions().get(0).topicId());

        assertThat(adviceWhileBroker3LacksThePlugin())
                .singleElement()
                .asString()
                .contains(RESTART);
    }

    @Test
    void aRollbackSwitchesButAdvisesThePluginsRemovalOnlyOnceTheReplicaIsCured() {
        migrate().exits(0);

        for (Result stopped : List.of(rollback().exits(1), rollback().exits(1))) {
            assertThat(stopped.nextSteps()).isEmpty();
            assertThat(stopped.err()).contains(late + " on broker 2");
            String advice = stopped.err().substring(stopped.err().lastIndexOf("replicas --cure"));
            assertThat(shell.run(advice.strip().split(" ")).terminal()).contains(late.topic(), "--yes");
        }
        assertThat(now().state()).isEqualTo(ClusterState.BRIDGED);
        assertThat(rollback("--accept-late-replicas", late.toString()).exits(0).err())
                .contains(REMOVE);

        shell.brokers.replicas().makeWhole(late, 2);
        assertThat(rollback().exits(0).err()).contains(REMOVE);
    }

    @Test
    void aDryRunOfTheRollbackFailsLikeTheRollbackItself() {
        migrate().exits(0);

        assertThat(rollback("--dry-run", "--output=json").exits(1).values("kind"))
                .contains("LATE_REPLICAS");
        rollback("--dry-run", "--accept-late-replicas", late.toString()).exits(0);

        shell.brokers.replicas().makeWhole(late, 2);
        rollback("--dry-run").exits(0);
    }

    @Test
    void aReplicaThatDoesNotAnswerCountsUnlessItsBrokerIsAbsent() {
        migrate("--import-only").exits(0);
        shell.brokers.replicas().silent.add(2);

        assertThat(rollback().exits(1).err()).contains("broker 2 does not answer", "--absent");
        assertThat(rollback("--absent", "2").exits(0).err()).contains(REMOVE);
    }

    @Test
    void besideABrokerThatIsGoneTheAdviceLeadsToItsReassignment() {
        migrate("--import-only").exits(0);
        shell.brokers.replicas().assign(late, 1, 2, 3);
        brokers.modes.remove(3);
        shell.brokers.replicas().reassigner().stop(3);
        shell.brokers.fetchResults = offset -> FetchProbe.Result.SERVED;

        String error = rollback("--absent", "3").exits(1).err();
        String cure = error.substring(error.lastIndexOf("replicas --cure")).strip();

        assertThat(error).contains("Start broker 3", "reassign");
        assertThat(shell.run(cure.split(" ")).err()).contains("kafka-reassign-partitions.sh");
        shell.brokers.replicas().assign(late, 1, 2);
        shell.run((cure + " --yes").split(" ")).exits(0);
        assertThat(rollback("--absent", "3").exits(0).err()).contains(REMOVE);
    }

    @Test
    void aPartitionWhoseOnlyBrokerIsAbsentDoesNotHoldUpTheRemoval() {
        migrate("--import-only").exits(0);
        shell.brokers.replicas().makeWhole(late, 2);
        shell.localStart(UUID.randomUUID(), "single", 0, 10);
        shell.brokers.leaderless.add("single");

        assertThat(rollback("--absent", "3").exits(0).err()).contains(REMOVE);
    }

    @Test
    void aTopicWithoutItsPartitionIsAUsageError() {
        assertThat(migrate("--accept-late-replicas", "orders").exits(2).err()).contains("orders-0");
    }
}
