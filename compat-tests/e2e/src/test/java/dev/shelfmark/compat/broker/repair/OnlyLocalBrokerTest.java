package dev.shelfmark.compat.broker.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.ShelfmarkCommand.Result;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.TwoBrokers;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.remote.StorageControl;
import dev.shelfmark.compat.remote.StoragePoint;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A real leader counts records as tiered that only its disk has, and the commands say so while the records exist. */
@Tag("long-commands")
@Timeout(600)
final class OnlyLocalBrokerTest {

    /** The option of kafka-consumer-groups.sh that moves consumers past a gap. */
    private static final String SKIP = "--reset-offsets";

    @TempDir
    private Path directory;

    @Test
    void localOnlySegmentsAreUploadedAgainAfterLostUploadsOrDisabledTiering() {
        SkippedBackEnds.abortIfNamed("postgres");
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .catalogue(catalogue.brokerProperties())
                        .startAsNew(catalogue)) {
            ShelfmarkCommand.in(directory, catalogue.ownerSettings(), cluster.bootstrapServers());
            TieredTopic topic = cluster.create(TopicSpec.named("orders", 1).with("local.retention.bytes", "-2"));
            try (Ledger ledger = new Ledger(topic, 0)) {
                loseTheLastUploads(catalogue, topic, ledger);
                uploadAgainAfterTieringWasTurnedOff(topic);
                failToDeleteWhenTieringIsTurnedOff(topic);
                turnTieringOnAgain(topic);
                assertThat(ledger.verify().records()).isEqualTo(400);
            }
        }
    }

    private void loseTheLastUploads(JdbcCatalogue catalogue, TieredTopic topic, Ledger ledger) {
        long known = writeAndAwaitUploads(topic, ledger);
        RecoveryBrokerTest.copy(catalogue.server(), JdbcCatalogue.DATABASE, "backup");
        long latest = writeAndAwaitUploads(topic, ledger);
        // A broker would replay its journal. So pause the cluster first, and hide the backup until it is paused too.
        Broker leader = topic.leader(0);
        pause(topic.cluster());
        TwoBrokers.eventually(
                "the broker to pause",
                () -> assertThat(leader.logLines("is being recovered")).isNotEmpty());
        leader.pause();
        RecoveryBrokerTest.copy(catalogue.server(), "backup", JdbcCatalogue.DATABASE);
        pause(topic.cluster());
        leader.resume();

        assertThat(run(topic, "repair --yes --no-bucket-check").exits(1).output())
                .contains("ONLY_LOCAL", "offsets " + (known + 1) + " to " + latest, "remains paused");

        assertThat(run(topic, "repair --yes" + bucket(topic)).exits(0).output())
                .contains("x OUTDATED_ROWS", "is ready");
        TwoBrokers.eventually(
                "a healthy catalogue",
                () -> assertThat(run(topic, "check" + bucket(topic)).output()).contains("no findings"));
        TwoBrokers.eventually(
                "the broker to resume",
                () -> assertThat(run(topic, "explain orders --output json").output())
                        .contains("\"next\" : \"\"")
                        .doesNotContainPattern("\"next\" : \"[^\"]"));
    }

    private void pause(TestCluster cluster) {
        String line = "state set " + cluster.clusterId() + " recovering --yes --note backup --config "
                + directory.resolve(ShelfmarkCommand.CONFIG);
        ShelfmarkCommand.inProcess(Clock.systemUTC(), line.split(" ", -1)).exits(0);
    }

    /** Kafka has deleted every segment, so the catalogue no longer counts their offsets as tiered. */
    private void uploadAgainAfterTieringWasTurnedOff(TieredTopic topic) {
        int segments = topic.remoteSegments(0).size();
        turnTieringOff(topic);
        TwoBrokers.eventually(
                "the deletion", () -> assertThat(topic.remoteSegments(0)).isEmpty());

        topic.configure("remote.storage.enable", "true");

        TwoBrokers.eventually(
                "the uploads", () -> assertThat(topic.remoteSegments(0)).hasSize(segments));
        TwoBrokers.eventually(
                "a healthy catalogue",
                () -> assertThat(run(topic, "check" + bucket(topic)).output()).contains("no findings"));
    }

    private static void turnTieringOff(TieredTopic topic) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic.name());
        List<AlterConfigOp> off =
                List.of(set("remote.storage.enable", "false"), set("remote.log.delete.on.disable", "true"));
        Kafka.answer(
                topic.cluster()
                        .admin()
                        .incrementalAlterConfigs(Map.of(resource, off))
                        .all(),
                "turning tiering off");
    }

    private void failToDeleteWhenTieringIsTurnedOff(TieredTopic topic) {
        StorageControl storage = topic.leader(0).storage();
        storage.failAt(StoragePoint.BEFORE_DELETE);
        turnTieringOff(topic);
        TwoBrokers.eventually(
                "the failed deletion",
                () -> assertThat(topic.leader(0).logLines("Error while stopping the partition"))
                        .isNotEmpty());
        storage.release(StoragePoint.BEFORE_DELETE);

        String options = " --age 0s" + bucket(topic);
        String plan = " --plan " + directory.resolve("plan.jsonl");
        // The deletion is dated by its generation, which is ahead of the clock if several began within a few seconds.
        TwoBrokers.eventually(
                "the deletion to be older than --age",
                () -> assertThat(run(topic, "check" + options).output()).contains("x LEFTOVER_SEGMENT"));
        run(topic, "check" + options).exits(1);
        run(topic, "repair --yes --retire orders" + options).exits(0);
        run(topic, "clean" + plan + options).exits(0);
        run(topic, "clean --yes" + plan + options).exits(0);
        assertThat(topic.remoteSegments(0)).isEmpty();
    }

    private void turnTieringOnAgain(TieredTopic topic) {
        topic.leader(0).storage().failAt(StoragePoint.BEFORE_COPY);
        topic.configure("remote.storage.enable", "true");

        TwoBrokers.eventually(
                "the finding",
                () -> assertThat(run(topic, "check" + bucket(topic)).output())
                        .contains("x ONLY_LOCAL", "holds offsets 0 to ")
                        .doesNotContain(SKIP));
        assertThat(run(topic, "explain orders").exits(0).output()).contains("ONLY_LOCAL");
    }

    private static AlterConfigOp set(String key, String value) {
        return new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
    }

    private static long writeAndAwaitUploads(TieredTopic topic, Ledger ledger) {
        ledger.write(200);
        long activeSegment = Collections.max(topic.leader(0).baseOffsets(topic.partition(0)));
        return topic.await(0, "tiered", now -> now.latestTiered() + 1 == activeSegment)
                .latestTiered();
    }

    private static String bucket(TieredTopic topic) {
        return " --bucket " + topic.cluster().remoteTier().toAbsolutePath();
    }

    private Result run(TieredTopic topic, String command) {
        String line = command + " --config " + directory.resolve(ShelfmarkCommand.CONFIG) + " --bootstrap-server "
                + topic.cluster().bootstrapServers();
        Result result = ShelfmarkCommand.inProcess(Clock.systemUTC(), line.split(" ", -1));
        System.out.println("$ shelfmark " + command + "\n" + result.output());
        return result;
    }
}
