package dev.shelfmark.compat.broker.assumptions;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static dev.shelfmark.compat.versions.NotTested.prepare;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.assumptions.Call.Kind;
import dev.shelfmark.compat.remote.StorageControl;
import dev.shelfmark.compat.remote.StoragePoint;
import dev.shelfmark.plugin.broker.BrokerThread;
import dev.shelfmark.store.SegmentState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartitionReplica;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Which of Kafka's threads makes which call. */
abstract class ThreadScenarios extends KafkaScenarios {
    private static final Kind[] CHANGES = {
        Kind.COPY_SEGMENT_STARTED, Kind.COPY_SEGMENT_FINISHED, Kind.DELETE_SEGMENT_STARTED, Kind.DELETE_SEGMENT_FINISHED
    };

    /** Older versions ignore this setting. */
    private static final String SKIP_TIERED_RECORDS = "follower.fetch.last.tiered.offset.enable";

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
        assertThat(callsByTask.values())
                .withFailMessage("one of Kafka's tasks has never called the plugin")
                .noneMatch(List::isEmpty);
        assertThat(callsByTask.entrySet().stream()
                        .flatMap(task -> task.getValue().stream()
                                .filter(call -> call.threadKind() != task.getKey())
                                .limit(1)
                                .map(Call::toString)))
                .as("the calls whose task the plugin does not recognise by the thread's name")
                .isEmpty();
    }

    @Test
    void startsAReplicaOnAnotherThread() {
        TieredTopic topic = tiered("joined", 1);

        addReplicaOnBroker2(topic);

        assertStartsOnAnotherThread(topic, "a new replica");
    }

    /** Kafka has three more occasions to start a log from the remote tier. They share a test because each needs a restart. */
    @Test
    void rebuildsAReplicaOnAnotherThread() throws IOException {
        TieredTopic behind = inThreeEpochs("behind");
        TieredTopic moved = tiered("other-disk", 2);
        TieredTopic shortcut = tiered("shortcut", 1);
        Broker broker = broker(2);
        stop(broker);
        write(behind, 200);
        shared.awaitTiered(behind);
        Path disk = formattedLike(broker.data());
        broker.configure("log.dirs", broker.data() + "," + disk);
        broker.configure(SKIP_TIERED_RECORDS, "true");
        try {
            shared.withAllBrokers();
            prepare("let a replica catch up", () -> behind.awaitInSync(0, Set.of(1, 2)));
            assertStartsOnAnotherThread(behind, "a replica that had fallen behind");

            addReplicaOnBroker2(shortcut);
            assertStartsOnAnotherThread(shortcut, "a new replica with " + SKIP_TIERED_RECORDS);

            var move = Map.of(new TopicPartitionReplica(moved.name(), 0, 2), disk.toString());
            prepare("move a log to another disk", () -> {
                Kafka.answer(shared.cluster().admin().alterReplicaLogDirs(move).all(), "moving a log");
                eventually(
                        "the log to arrive",
                        () -> assertThat(disk.resolve(moved.partition(0).toString()))
                                .exists());
            });
            assertStartsOnAnotherThread(moved, "a replica in another log directory");
        } finally {
            broker.configure("log.dirs", broker.data().toString());
            broker.unset(SKIP_TIERED_RECORDS);
            stop(broker);
        }
    }

    private void assertStartsOnAnotherThread(TieredTopic topic, String replica) {
        List<Call> lookups = calls(topic).of(broker(2), Kind.LOOKUP);
        assertThat(lookups)
                .withFailMessage("Kafka has started %s without looking up a segment", replica)
                .isNotEmpty();
        assertThat(distinct(lookups.stream().filter(call -> call.threadKind() != BrokerThread.OTHER)))
                .as("the calls that start %s on a thread that the plugin knows from another task", replica)
                .isEmpty();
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
        TieredTopic topic = inThreeEpochs(keptOnDisk("ended-" + ending, 1, 2));
        addFailedUploads(SegmentState.COPY_SEGMENT_STARTED, topic);
        StorageControl storage = broker(1).storage().of(topic.name());
        storage.pauseAt(StoragePoint.AFTER_COPY);
        try {
            write(topic, 100);
            awaitHeldUp("an upload", storage, StoragePoint.AFTER_COPY);

            ending.bringAbout(topic);

            awaitNoSegments(topic);
        } finally {
            storage.release(StoragePoint.AFTER_COPY);
        }
        Set<String> announcers = announcers(topic);
        assertThat(calls(topic).of(broker(1), Kind.ANNOUNCE).stream()
                        .map(Call::thread)
                        .distinct()
                        .count())
                .as("the number of a broker's threads that announce leaderships")
                .isOne();
        assertThat(distinct(calls(topic).of(Kind.DELETE_SEGMENT_STARTED, Kind.DELETE_SEGMENT_FINISHED).stream()
                        .filter(call -> !announcers.contains(call.thread()))))
                .as("the calls that delete a partition on a thread that does not announce leaderships")
                .isEmpty();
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
                    () -> assertThat(calls(topic).of(Kind.COPY_SEGMENT_STARTED).size())
                            .isGreaterThan(uploads + 1));
            elect(2, topic);
            awaitCall(topic, 2, Kind.COPY_SEGMENT_FINISHED);
            topic.moveTo(0, List.of(2));
            topic.configure("retention.ms", "1");
            awaitCall(topic, 2, Kind.DELETE_SEGMENT_FINISHED);
        });

        assertChangesNothingWhereItAnnounces(topic);
    }

    /** The ways in which the announcing thread cancels a leader's tasks, while the segments are to stay. */
    enum Interruption {
        ELECTION,
        REASSIGNMENT,
        COPYING_DISABLED,
        SHUTDOWN
    }

    /** An upload and a deletion are under way, which the old leader might abort, or the new one clear away. */
    @ParameterizedTest
    @EnumSource
    void abortsNothingWhereItAnnounces(Interruption interruption) {
        TieredTopic topic = tiered("busy-" + interruption, 1, 2);
        StorageControl storage = broker(1).storage().of(topic.name());
        List<StoragePoint> points = List.of(StoragePoint.AFTER_COPY, StoragePoint.BEFORE_DELETE);
        points.forEach(storage::pauseAt);
        Runnable release = () -> points.forEach(storage::release);
        try {
            write(topic, 100);
            deleteRecordsBefore(200, topic);
            awaitHeldUp("an upload", storage, StoragePoint.AFTER_COPY);
            awaitHeldUp("a deletion", storage, StoragePoint.BEFORE_DELETE);

            prepare("interrupt a leader's tasks", () -> interrupt(interruption, topic, release));
        } finally {
            release.run();
            // If the announcing thread has got stuck in the paused storage, this is the reason to report.
            assertChangesNothingWhereItAnnounces(topic);
        }

        // The interrupted upload may have finished after all, but broker 1 should find an unfinished one when it
        // returns.
        add(SegmentState.COPY_SEGMENT_STARTED, copyOf(segmentAt(400, topic)).brokerId(1), topic);
        uploadMore(topic);
        shared.withAllBrokers();
        elect(1, topic);
        uploadMore(topic);
        assertChangesNothingWhereItAnnounces(topic);
    }

    private static void awaitHeldUp(String work, StorageControl storage, StoragePoint point) {
        prepare(
                "hold up " + work,
                () -> eventually(
                        work + " to begin",
                        () -> assertThat(storage.reached(point))
                                .withFailMessage("Kafka has not called the remote storage")
                                .isTrue()));
    }

    /** Returns once broker 1 has acted on the interruption. */
    private void interrupt(Interruption interruption, TieredTopic topic, Runnable releaseStorage) {
        switch (interruption) {
            case ELECTION -> {
                elect(2, topic);
                awaitMetadataOnBroker1(topic);
            }
            case REASSIGNMENT -> {
                topic.moveTo(0, List.of(2));
                awaitMetadataOnBroker1(topic);
            }
            case COPYING_DISABLED -> {
                disableCopying(topic);
                awaitMetadataOnBroker1(topic);
                topic.configure("remote.log.copy.disable", "false");
            }
            case SHUTDOWN -> {
                Future<?> shutdown = inBackground(broker(1)::stop);
                awaitCall(topic, 2, Kind.COPY_SEGMENT_FINISHED);
                // The broker would otherwise wait for its paused threads.
                releaseStorage.run();
                Kafka.answer(shutdown, "stopping broker 1");
            }
        }
    }

    /** A broker applies changes in their order, so it has applied all earlier ones when it announces a new topic. */
    private void awaitMetadataOnBroker1(TieredTopic changed) {
        awaitCall(shared.create(TopicSpec.named("after-" + changed.name(), 1)), 1, Kind.ANNOUNCE);
    }

    private Set<String> announcers(TieredTopic topic) {
        return calls(topic).of(Kind.ANNOUNCE).stream().map(Call::thread).collect(Collectors.toSet());
    }

    private void assertChangesNothingWhereItAnnounces(TieredTopic topic) {
        Set<String> announcers = announcers(topic);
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
