package dev.shelfmark.compat.broker;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static dev.shelfmark.compat.versions.NotTested.prepare;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Call.Kind;
import dev.shelfmark.compat.remote.StorageControl;
import dev.shelfmark.compat.remote.StoragePoint;
import dev.shelfmark.plugin.broker.BrokerThread;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Which of Kafka's threads makes which call. */
abstract class ThreadScenarios extends KafkaScenarios {
    private static final Kind[] CHANGES = {
        Kind.COPY_SEGMENT_STARTED, Kind.COPY_SEGMENT_FINISHED, Kind.DELETE_SEGMENT_STARTED, Kind.DELETE_SEGMENT_FINISHED
    };

    ThreadScenarios(ClusterUnderTest shared) {
        super(shared);
    }

    @Test
    void namesItsThreads() {
        TieredTopic topic = afterEveryTask("threads");

        Map<BrokerThread, List<Call>> callsByTask = Map.of(
                BrokerThread.COPY, calls(topic).of(Kind.COPY_SEGMENT_STARTED, Kind.COPY_SEGMENT_FINISHED),
                BrokerThread.RETENTION, calls(topic).of(Kind.DELETE_SEGMENT_STARTED, Kind.DELETE_SEGMENT_FINISHED),
                BrokerThread.REMOTE_READER, calls(topic).of(broker(1), Kind.LOOKUP),
                BrokerThread.FOLLOWER, calls(topic).of(broker(2), Kind.HIGHEST_OFFSET),
                BrokerThread.METADATA, calls(topic).of(Kind.ANNOUNCE));
        assertThat(callsByTask.values()).noneMatch(List::isEmpty);
        assertThat(callsByTask.entrySet().stream()
                        .flatMap(task -> task.getValue().stream()
                                .filter(call -> call.threadKind() != task.getKey())
                                .limit(1)
                                .map(call -> call + " counts as " + call.threadKind() + ", not as " + task.getKey())))
                .as("the calls whose task the plugin does not recognise by the thread's name")
                .isEmpty();
    }

    @Test
    void startsAReplicaOnAnotherThread() {
        TieredTopic topic = tiered("joined", 1);

        addReplicaOnBroker2(topic);

        assertThat(calls(topic).of(broker(2), Kind.LOOKUP))
                .as("the lookups of a new replica, for which BrokerThread.mayStartAReplica must hold")
                .isNotEmpty()
                .allMatch(call -> call.threadKind() == BrokerThread.OTHER, "on a thread whose name we do not know");
    }

    @Test
    void keepsThreadsForFollowers() {
        TieredTopic topic = afterEveryTask("polled");

        assertThat(distinct(calls(topic).of(broker(2), Kind.HIGHEST_OFFSET).stream()
                        .filter(call -> !isOnAFollowersThread(call))))
                .as("a follower's polls on threads with another name")
                .isEmpty();
        assertThat(distinct(calls(topic).of(broker(1), Kind.values()).stream()
                        .filter(ThreadScenarios::isOnAFollowersThread)))
                .as("a leader's calls on the followers' threads")
                .isEmpty();
        assertThat(distinct(shared.callsAboutAllTopics().stream()
                        .filter(ThreadScenarios::isOnAFollowersThread)
                        .filter(call -> call.kind() != Kind.IS_READY && call.kind() != Kind.HIGHEST_OFFSET)))
                .as("the calls on the followers' threads that are no polls")
                .isEmpty();
    }

    private static boolean isOnAFollowersThread(Call call) {
        return call.threadKind() == BrokerThread.FOLLOWER;
    }

    @ParameterizedTest
    @EnumSource
    void deletesPartitionsWhereItAnnounces(Ending ending) {
        TieredTopic topic = tiered("ended-" + ending, 1);

        ending.bringAbout(topic);

        for (Kind update : List.of(Kind.DELETE_SEGMENT_STARTED, Kind.DELETE_SEGMENT_FINISHED)) {
            awaitCall(topic, 1, update);
            assertThat(calls(topic).of(Kind.ANNOUNCE, update).stream()
                            .map(Call::thread)
                            .distinct())
                    .as("the threads that announce leaderships and report a deleted partition's segments as %s", update)
                    .hasSize(1);
        }
    }

    @Test
    void changesNothingElseWhereItAnnounces() {
        TieredTopic topic = afterEveryTask("changed");
        StorageControl storage = broker(1).storage().of(topic.name());
        int uploads = calls(topic).of(Kind.COPY_SEGMENT_STARTED).size();
        prepare("make uploads fail, and move a partition", () -> {
            storage.failAt(StoragePoint.AFTER_COPY);
            write(topic, 200);
            eventually(
                    "a second attempt",
                    () -> assertThat(calls(topic).of(Kind.COPY_SEGMENT_STARTED)).hasSizeGreaterThan(uploads + 1));
            elect(2, topic);
            awaitCall(topic, 2, Kind.COPY_SEGMENT_FINISHED);
            topic.moveTo(0, List.of(2));
            topic.configure("retention.ms", "1");
            awaitCall(topic, 2, Kind.DELETE_SEGMENT_FINISHED);
        });

        Set<String> announcers =
                calls(topic).of(Kind.ANNOUNCE).stream().map(Call::thread).collect(Collectors.toSet());
        assertThat(distinct(calls(topic).of(CHANGES).stream()
                        .filter(call ->
                                announcers.contains(call.thread()) || call.threadKind() == BrokerThread.METADATA)))
                .as("the changes of single segments that the plugin would take for a partition's deletion")
                .isEmpty();
    }

    /** Returns a topic that broker 1 has copied, served and shortened, and that broker 2 has joined and polled. */
    private TieredTopic afterEveryTask(String name) {
        TieredTopic topic = shared.create(TopicSpec.named(name, 1));
        try (Ledger ledger = new Ledger(topic, 0)) {
            write(ledger, RECORDS);
            shared.awaitTiered(topic);
            prepare("read tiered records", ledger::verify);
        }
        prepare("search by time", () -> firstOffsetByTime(topic));
        addReplicaOnBroker2(topic);
        awaitCall(topic, 2, Kind.HIGHEST_OFFSET);
        deleteRecordsBefore(200, topic);
        awaitCall(topic, 1, Kind.DELETE_SEGMENT_FINISHED);
        return topic;
    }

    private static List<String> distinct(Stream<Call> calls) {
        return calls.map(Call::toString).distinct().toList();
    }
}
