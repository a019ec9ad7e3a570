package dev.shelfmark.tool.monitor;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.FetchProbe;
import dev.shelfmark.tool.support.kafka.LogRange;
import dev.shelfmark.tool.support.kafka.ReadProbe;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import org.apache.kafka.common.TopicIdPartition;

/**
 * Makes a leader read one particular segment. We ask for the segment's newest timestamp, which needs no permission to
 * read the topic. Only if timestamps are out of order, so that the answer comes from elsewhere, do we fetch the offset.
 */
final class AimedReads {

    /** A fetch shows nothing if the login lacks Read, or if the bucket hangs. More fetches would help in neither case. */
    private static final Duration PAUSE_AFTER_UNKNOWN = Duration.ofHours(1);

    private final Log log;
    private Instant nextFetchAt = Instant.MIN;

    AimedReads(Log log) {
        this.log = log;
    }

    ReadProbe read(Brokers brokers, Probes.Target target, StandingGroups.Aim aim, Set<Integer> spared, Instant now) {
        // A negative timestamp would ask Kafka for something else.
        ReadProbe probe = brokers.reads().probe(aim.partition(), Math.max(aim.newestMs(), ReadProbe.FIRST), spared);
        boolean missed = probe.result() == ReadProbe.Result.NOT_FOUND
                || (probe.result() == ReadProbe.Result.READ && probe.offset() < aim.startOffset());
        if (!missed || now.isBefore(nextFetchAt)) {
            return probe;
        }
        long offset = Math.max(aim.committed(), aim.startOffset());
        FetchProbe fetch = brokers.reads()
                .fetch(
                        new TopicIdPartition(
                                KafkaMapping.uuid(target.place().key().topicId()), aim.partition()),
                        offset);
        if (fetch.result() == FetchProbe.Result.UNKNOWN) {
            nextFetchAt = now.plus(PAUSE_AFTER_UNKNOWN);
            log.note("cannot tell whether the group " + aim.group() + " can read on in "
                    + aim.partition().topic()
                    + ". No timestamp leads to its segment, and a fetch shows nothing because " + fetch.detail());
        } else if (fetch.result() == FetchProbe.Result.FAILED || fetch.result() == FetchProbe.Result.OUT_OF_RANGE) {
            // A leader gives the same answer for an offset that has just expired.
            LogRange range = brokers.logRanges(Set.of(aim.partition())).get(aim.partition());
            if (range != null && offset >= range.start()) {
                return ReadProbe.of(aim.partition(), probe.sinceMs(), probe.leader(), ReadProbe.Result.FAILED);
            }
        }
        return probe;
    }
}
