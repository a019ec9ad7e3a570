package dev.shelfmark.tool.repair;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.tool.check.CheckSession;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.snapshot.Topics;
import dev.shelfmark.tool.support.cluster.ClusterIdentity;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.ReadProbe;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;

/**
 * Recognises brokers that work with another catalogue, as those of a copy do. A repair would add their uploads to this
 * catalogue, whose own brokers would then take those offsets for tiered, and delete their local records.
 *
 * <p>A broker that has acknowledged a lock or a pause fails every tiered read of the affected partitions. If a leader with
 * that broker's id still reads a tiered record, it must be another process. No other answer proves anything, so none stops
 * a repair, but the brokers must answer.
 */
final class CopyProbe {

    /** Any leader can reveal a copy. We try several partitions, because a read can also fail for other reasons. */
    private static final int MAX_PROBES = 5;

    private final CheckSession session;
    private final ConsistencyChecker checker;
    private final Brokers brokers;

    CopyProbe(CheckSession session, ConsistencyChecker checker, Brokers brokers) {
        this.session = session;
        this.checker = checker;
        this.brokers = brokers;
    }

    /**
     * Returns the reason to suspect that the brokers use another catalogue, with advice; empty if there is none.
     *
     * @param stopped partitions that are locked or paused
     * @param acknowledged the brokers that have acknowledged this in the catalogue
     */
    Optional<String> evidence(Collection<PartitionKey> stopped, Set<Integer> acknowledged) {
        try {
            return probe(logsOf(stopped), acknowledged)
                    .map(read -> "these brokers use another catalogue than this command: broker " + read.leader()
                            + " still reads the tiered records of " + read.partition() + ", although the catalogue's"
                            + " broker with that id has stopped doing so. " + ClusterIdentity.ADVICE);
        } catch (CommandException e) {
            return session.trustsBucket()
                    ? Optional.empty()
                    : Optional.of("the command cannot tell these brokers from those of a clone: " + e.getMessage()
                            + ". If that lasts, " + ClusterIdentity.CHECK_FIRST + ", and add --trust-bucket");
        }
    }

    private List<Answer<PartitionLog>> logsOf(Collection<PartitionKey> keys) {
        Topics topics = checker.topics();
        List<TopicIdPartition> partitions = keys.stream()
                .filter(key -> topics.topic(key.topicId(), Optional::empty).info() != null)
                .map(topics::partition)
                .toList();
        var logs = brokers.logs(partitions.stream().map(TopicIdPartition::topic).collect(Collectors.toSet()));
        return partitions.stream().map(logs::get).filter(Objects::nonNull).toList();
    }

    private Optional<ReadProbe> probe(List<Answer<PartitionLog>> logs, Set<Integer> acknowledged) {
        List<PartitionLog> candidates = logs.stream()
                .flatMap(log -> log.known().stream())
                .filter(log -> log.hasRemoteOnlyRecords() && acknowledged.contains(log.leader()))
                .limit(MAX_PROBES)
                .toList();
        boolean isAnyRefused = false;
        for (PartitionLog log : candidates) {
            ReadProbe probe = brokers.reads().probe(log.partition(), ReadProbe.FIRST, Set.of());
            // The leader may have changed in the meantime.
            if (probe.result() == ReadProbe.Result.READ && acknowledged.contains(probe.leader())) {
                return Optional.of(probe);
            }
            if (probe.mayOccupyLeader()) {
                break;
            }
            isAnyRefused |= probe.isError();
        }
        if (!logs.isEmpty() && !isAnyRefused) {
            session.progress()
                    .warning("the command cannot tell these brokers from those of a clone: no leader was seen"
                            + " to stop its tiered reads for this repair");
        }
        return Optional.empty();
    }
}
