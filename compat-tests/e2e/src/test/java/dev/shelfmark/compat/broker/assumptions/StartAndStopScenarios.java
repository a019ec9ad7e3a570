package dev.shelfmark.compat.broker.assumptions;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static dev.shelfmark.compat.broker.retention.StaleLeaderBrokerTest.IN_TOUCH;
import static dev.shelfmark.compat.versions.NotTested.prepare;
import static dev.shelfmark.compat.versions.NotTested.prepared;
import static dev.shelfmark.compat.versions.Reasons.explained;
import static dev.shelfmark.plugin.broker.ControllerMetricsReader.ANSWERS;
import static dev.shelfmark.plugin.broker.ControllerMetricsReader.LOG_END;
import static dev.shelfmark.plugin.broker.ControllerMetricsReader.OFFSET;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.SingleBroker;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.assumptions.Call.Kind;
import dev.shelfmark.compat.broker.retention.StaleLeaderBrokerTest;
import dev.shelfmark.compat.versions.NotTested;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** What Kafka tells the plugin when a broker or its controller starts and stops. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
abstract class StartAndStopScenarios extends KafkaScenarios {
    /** Long, so that the original has time to answer the replacement's questions on a busy machine. */
    private static final Duration POLL = Duration.ofSeconds(3);

    StartAndStopScenarios(ClusterUnderTest shared) {
        super(shared);
    }

    /** A new key keeps the cluster from starting, so we look at what the plugin has said before we give up. */
    @Test
    void passesNoNewKey() {
        try {
            shared.cluster();
        } catch (NotTested e) {
            if (configurations().isEmpty()) {
                throw e;
            }
        }

        assertThat(configurations()).as("the calls of configure").isNotEmpty();
        assertThat(configurations().stream()
                        .map(Call::detail)
                        .filter(objection -> !objection.isEmpty())
                        .distinct())
                .as("the plugin's objections to the settings that Kafka has passed")
                .isEmpty();
    }

    private List<Call> configurations() {
        return shared.calls(CallLog.NO_TOPIC).of(Kind.CONFIGURE);
    }

    /** The journal forgets the uploads of a stopped partition, so a restarted broker would not notice their loss. */
    @Test
    @Order(1)
    void stopsNoPartitionAtShutdown() {
        List<TieredTopic> topics = List.of(
                tiered("alone", 2),
                tiered("led", 2, 1),
                inThreeEpochs("followed"),
                uploading("uploading-alone", 2),
                uploading("uploading", 2, 1),
                readOnly(),
                outOfSync());
        topics.forEach(topic -> awaitCall(topic, 2, Kind.ANNOUNCE));

        stop(broker(2));
        // The next process catches up with the changes that the shutdown has caused.
        shared.withAllBrokers();
        topics.forEach(topic -> awaitCall(topic, 2, Kind.ANNOUNCE));

        assertThat(topics)
                .filteredOn(topic -> !calls(topic).of(Kind.STOP).isEmpty())
                .extracting(TieredTopic::name)
                .as("the topics for which Kafka has called onStopPartitions during a restart")
                .isEmpty();
    }

    private TieredTopic uploading(String name, Integer... replicas) {
        TieredTopic topic = shared.create(TopicSpec.named(name, replicas));
        calls(topic).hold(Kind.COPY_SEGMENT_FINISHED);
        write(topic, 100);
        awaitCall(topic, 2, Kind.COPY_SEGMENT_FINISHED);
        return topic;
    }

    private TieredTopic readOnly() {
        TieredTopic topic = tiered("read-only", 2, 1);
        disableCopying(topic);
        return topic;
    }

    /** Returns a topic that broker 2 is trying to join. */
    private TieredTopic outOfSync() {
        TieredTopic topic = tiered("out-of-sync", 1);
        calls(topic).refuse(Kind.LOOKUP);
        var move = Map.of(topic.partition(0), Optional.of(new NewPartitionReassignment(List.of(1, 2))));
        prepare(
                "add a replica",
                () -> Kafka.answer(
                        shared.cluster()
                                .admin()
                                .alterPartitionReassignments(move)
                                .all(),
                        "reassigning"));
        return topic;
    }

    @Test
    @Order(2)
    void showsWhetherTheControllerAnswers() {
        restartWithoutJmxReporter(broker(2));
        shared.create(TopicSpec.named("unreported", 2));
        TieredTopic topic = shared.create(TopicSpec.named("unattended", 1));
        Broker controller = shared.cluster().controller().orElseThrow();
        for (String metric : List.of(OFFSET, LOG_END, ANSWERS)) {
            eventually(
                    metric + " to keep changing",
                    () -> assertThat(recentValues(metric)).hasSizeGreaterThan(3));
        }
        awaitBothReports(IN_TOUCH);
        try (Ledger ledger = new Ledger(topic, 0)) {
            write(ledger, RECORDS);
            shared.awaitTiered(topic);
            Set<String> uploaded = topic.remoteSegments(0);

            controller.kill();
            try {
                awaitBothReports("has lost touch with its controller");
                write(ledger, RECORDS);
                ledger.verify();
                SingleBroker.stays(
                        "uploads to wait",
                        () -> assertThat(topic.remoteSegments(0)).isEqualTo(uploaded));
                for (String metric : List.of(LOG_END, ANSWERS)) {
                    eventually(
                            metric + " to stand still",
                            () -> assertThat(recentValues(metric)).hasSize(1));
                }
            } finally {
                controller.start();
            }
        }
        explained("Kafka does not repeat an upload that had to wait for the controller", () -> topic.awaitTiered(0));
    }

    private void restartWithoutJmxReporter(Broker broker) {
        stop(broker);
        broker.configure("metric.reporters", "");
        // Before 4.0, Kafka adds that reporter by itself.
        broker.configure("auto.include.jmx.reporter", "false");
        shared.withAllBrokers();
    }

    private void awaitBothReports(String text) {
        List.of(broker(1), broker(2)).forEach(broker -> StaleLeaderBrokerTest.awaitReport(broker, text));
    }

    /** Returns the different values among the last ten readings of a metric, one from each retention cycle. */
    private Set<String> recentValues(String metric) {
        Broker reliesOnIt = broker(metric.equals(LOG_END) ? 2 : 1);
        List<Call> readings = shared.calls(metric).of(reliesOnIt, Kind.METRICS);
        return readings.stream()
                .skip(Math.max(0, readings.size() - 10))
                .map(Call::detail)
                .collect(Collectors.toSet());
    }

    /** As when an orchestrator starts a broker's successor too early. It comes last, since the original stays stopped. */
    @Test
    void tellsAReplacementFromACopy() {
        TieredTopic topic = tiered("replaced", 1, 2);
        Broker original = broker(2);
        Broker replacement = prepared("format a disk", () -> shared.cluster().replacementOf(original));
        replacement.configure("initial.broker.registration.timeout.ms", "600000");
        replacement.configure("rlmm.config.cluster.state.poll.ms", Long.toString(POLL.toMillis()));
        replacement.start();
        try {
            prepare("let a replacement take over", () -> {
                runSideBySide(replacement);
                original.stop();
                shared.cluster().awaitUp(replacement);
                topic.lead(0, 2, List.of(2, 1));
            });
            write(topic, 200);

            explained(
                    "a broker that was started while its predecessor still ran uploads nothing after taking over, as happens when the plugin takes it for a copy",
                    () -> topic.await(0, "tiered", now -> now.latestTiered() > RECORDS));
        } finally {
            replacement.kill();
            shared.keepLog(replacement);
        }
    }

    /** Leaves Kafka time to announce partitions to the replacement, and the plugin three more polls to take it for a copy. */
    private static void runSideBySide(Broker replacement) {
        Awaitility.await("the replacement to find the original")
                .atMost(Duration.ofMinutes(3))
                .until(() -> !replacement
                        .logLines("another process is running as broker")
                        .isEmpty());
        Awaitility.await("the replacement to keep waiting")
                .during(POLL.multipliedBy(7))
                .atMost(Duration.ofMinutes(1))
                .until(replacement::alive);
    }
}
