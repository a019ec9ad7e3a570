package dev.shelfmark.tool.inspect.age;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TolerantLeaders;
import dev.shelfmark.tool.support.kafka.TopicStatus;
import dev.shelfmark.tool.support.kafka.Unknown;
import dev.shelfmark.tool.support.kafka.Unknown.Cause;
import dev.shelfmark.tool.support.log.LeaderLog;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** Looks for an old record on the disks of the partitions' leaders. Asks the brokers once for each topic. */
final class LocalSearch {
    private final Brokers brokers;
    private @Nullable Uuid topicId;
    private TopicStatus.Presence presence = TopicStatus.Presence.HIDDEN;
    private Map<TopicIdPartition, Answer<PartitionLog>> logs = Map.of();

    LocalSearch(Brokers brokers) {
        this.brokers = brokers;
    }

    /** Returns a partition's log; empty if its topic was deleted, or if the brokers do not tell, which is then a doubt. */
    Optional<PartitionLog> logOf(ListedPartition partition, Evidence evidence) {
        Uuid id = KafkaMapping.uuid(partition.key().topicId());
        String topic = partition.topicName();
        if (!id.equals(topicId)) {
            topicId = id;
            presence = topic.isEmpty()
                    ? TopicStatus.Presence.HIDDEN
                    : brokers.topicStatus(id, topic).presence();
            logs = presence == TopicStatus.Presence.PRESENT ? brokers.logs(List.of(topic)) : Map.of();
        }
        if (presence == TopicStatus.Presence.GONE) {
            return Optional.empty();
        }
        Answer<PartitionLog> log = logs.getOrDefault(
                new TopicIdPartition(id, partition.key().partition(), topic),
                new Unknown(Cause.FAILED, "the brokers do not show the partition to this login").answer());
        log.unknown().ifPresent(unknown -> evidence.doubt("the local log was not read, because " + unknown.why()));
        return log.known();
    }

    /** Reads the local log, and makes sure that it accounts for all records together with the remote segments. */
    void read(PartitionLog log, RemoteSearch remote, Evidence evidence, Runnable step) {
        // Retention may have deleted segments since we asked for the log.
        if (!remote.hasRead(log.start(), log.localStart())
                && !LeaderLog.ask(new TolerantLeaders(brokers), log.partition())
                        .map(current -> remote.accountsFor(current, log.localStart()))
                        .orElse(false)) {
            evidence.doubt(
                    "some offsets before " + log.localStart() + " are in no known segment; run 'shelfmark check'");
        }
        if (mayHideRecords(log, remote)) {
            evidence.doubt("the leader's first segment may still hold records below the log start offset " + log.start()
                    + ", which no client can read. Ask again once that segment has been tiered or deleted");
        }
        try {
            brokers.reads().scanUntil(log, record -> evidence.judge(record, () -> "on the leader's disk"), step);
        } catch (CommandException e) {
            if (e.exitCode() != ExitCode.KAFKA) {
                throw e;
            }
            evidence.doubt("the local log was not read: " + e.getMessage());
        }
    }

    /** Kafka deletes only whole segments, so delete-records can leave the log start offset in the middle of a local one. */
    private static boolean mayHideRecords(PartitionLog log, RemoteSearch remote) {
        long start = log.start();
        return start > 0
                && log.localStart() <= start
                && log.bytes().orElse(Long.MAX_VALUE) != 0
                && !remote.hasRead(start, start + 1)
                && !remote.hasEndedBefore(start);
    }
}
