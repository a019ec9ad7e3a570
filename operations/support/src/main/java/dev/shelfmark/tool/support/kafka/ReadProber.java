package dev.shelfmark.tool.support.kafka;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.ReadProbe.Result;
import dev.shelfmark.tool.support.kafka.Unknown.Cause;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** Sends a {@linkplain ReadProbe probe}. We never repeat its read, because each attempt would tie up another broker thread. */
final class ReadProber {

    private final KafkaLeaders leaders;

    ReadProber(KafkaLeaders leaders) {
        this.leaders = leaders;
    }

    /** See {@link RecordReads#probe}. */
    ReadProbe probe(TopicPartition partition, long sinceMs, Set<Integer> spared) {
        int id = leaders.replicas.leaderOf(partition).id();
        Replica leader = new Replica(partition, id);
        // Ask for the local start first. It only ever rises, so a record below it cannot have been read from the disk.
        long localStart = id < 0 || spared.contains(id)
                ? -1
                : offset(leader, OffsetKind.LOCAL_START).orElse(-1L);
        if (localStart <= 0 || !startsBefore(leader, localStart)) {
            return ReadProbe.of(partition, sinceMs, id, Result.NOTHING_TO_READ);
        }
        if (lacksTimestamps(leader)) {
            return ReadProbe.of(partition, sinceMs, id, Result.NOT_FOUND);
        }
        Deadline slow = Deadline.in(ReadProbe.TIMEOUT.dividedBy(2));
        Answer<ListOffsetsResultInfo> answer = lookUp(leader, sinceMs, ReadProbe.TIMEOUT);
        ListOffsetsResultInfo found = answer.known().orElse(null);
        if (found == null) {
            // Both the broker and we can give up on a slow read, and a lost connection is as silent, so we go by the
            // time.
            Result result = slow.passed() ? afterTimeout(leader) : afterError(leader, !answer.is(Cause.FAILED));
            return ReadProbe.of(partition, sinceMs, id, result);
        }
        if (found.offset() >= 0 && found.offset() < localStart) {
            return new ReadProbe(partition, sinceMs, id, Result.READ, found.offset(), found.timestamp());
        }
        // Retention may just have deleted the last tiered records.
        return ReadProbe.of(
                partition, sinceMs, id, startsBefore(leader, localStart) ? Result.NOT_FOUND : Result.NOTHING_TO_READ);
    }

    /**
     * Whether the leader's disk has records, but none with a timestamp. The leader would then download a whole segment,
     * and search on in its local log. If it times out meanwhile, Kafka's interrupt can close a local segment's file.
     */
    private boolean lacksTimestamps(Replica leader) {
        return lookUp(leader, ListOffsetsRequest.MAX_TIMESTAMP, leaders.kafka.requestTimeout())
                .map(newest -> newest.offset() >= 0 && newest.timestamp() < 0)
                .orElse(false);
    }

    private boolean startsBefore(Replica leader, long offset) {
        return offset(leader, OffsetKind.START).orElse(offset) < offset;
    }

    private Result afterTimeout(Replica leader) {
        try {
            return stillTells(leader, OffsetKind.START).isPresent() ? Result.TIMED_OUT : Result.LEADER_LOST;
        } catch (CommandException e) {
            // The caller must learn that the read may still hold a thread. A lasting error also fails the next probe.
            return Result.LEADER_LOST;
        }
    }

    /** A leader that has just started fails every lookup until it has loaded the metadata of its tiered segments. */
    private Result afterError(Replica leader, boolean isRetriable) {
        Optional<Long> latestTiered = stillTells(leader, OffsetKind.LATEST_TIERED);
        if (latestTiered.isEmpty()) {
            return Result.NOTHING_TO_READ;
        }
        String topic = leader.partition().topic();
        boolean isLoading = latestTiered.get() < 0
                && leaders.kafka.settings(List.of(topic)).apply(topic).uploadsEnabled();
        return isLoading || isRetriable ? Result.NOT_READY : Result.FAILED;
    }

    /** Returns an offset if the broker answers, and still leads the partition. */
    private Optional<Long> stillTells(Replica leader, OffsetKind kind) {
        return offset(leader, kind)
                .known()
                .filter(known -> leaders.replicas.leaderOf(leader.partition()).id() == leader.broker());
    }

    /** Returns an offset that the leader knows without a remote read. */
    private Answer<Long> offset(Replica leader, OffsetKind kind) {
        return lookUp(leader, kind.timestamp, leaders.kafka.requestTimeout()).map(ListOffsetsResultInfo::offset);
    }

    private Answer<ListOffsetsResultInfo> lookUp(Replica leader, long timestamp, Duration timeout) {
        return Objects.requireNonNull(leaders.replicas
                .askAsConsumer(Set.of(leader), timestamp, IsolationLevel.READ_UNCOMMITTED, timeout)
                .get(leader));
    }
}
