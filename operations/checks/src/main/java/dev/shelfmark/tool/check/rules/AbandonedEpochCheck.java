package dev.shelfmark.tool.check.rules;

import com.google.common.collect.Maps;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentRecord.EpochRange;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.Sources;
import dev.shelfmark.tool.check.snapshot.Topics;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import dev.shelfmark.tool.support.log.LeaderLog;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds offsets that exist only in the segments of an abandoned leader epoch.
 *
 * <p>Suppose that offsets 0 to 99 were tiered in epoch 0, and an unclean election then let epoch 1 begin at offset 88.
 * If the next upload starts at 100, the rows seem to have no gap. However, brokers look for offsets 88 to 99 in epoch
 * 1, and find nothing. Only the leader knows where an epoch really ended, unless a segment holds both that epoch and a
 * later one. So while the partitions are read, this check collects the epochs whose end is uncertain, and afterwards
 * asks the leaders about all of them together.
 *
 * <p>The answer proves no unclean election, because replicas can also disagree about the epoch of offsets that
 * compaction has emptied.
 */
public final class AbandonedEpochCheck {

    /**
     * An epoch whose end the leader must confirm. According to the rows, it lasts until just before {@code end}.
     *
     * @param end the offset after the epoch's last tiered record, or the first offset in a later epoch's segment or on
     *     the leader's disk, whichever is lowest
     * @param isFollowed whether a later epoch's segment starts no later than the leader's disk
     */
    private record UnprovedEnd(
            Finding.Place place, TopicPartition partition, int epoch, long end, boolean isFollowed) {}

    private final Sources sources;
    private final Topics topics;
    private final List<UnprovedEnd> doubts = new ArrayList<>();

    /** Creates a check for sources that have brokers. */
    public AbandonedEpochCheck(Sources sources, Topics topics) {
        this.topics = topics;
        this.sources = sources;
    }

    /**
     * Collects the partition's epochs whose end is uncertain. The snapshot must contain all of the partition's rows.
     */
    public void add(PartitionSnapshot snapshot) {
        TieredOffsets tiered = snapshot.leaderOffsets();
        if (tiered == null || snapshot.isPaused()) {
            return;
        }
        Map<Integer, Long> starts = new HashMap<>();
        NavigableMap<Integer, Long> ends = new TreeMap<>();
        Set<Integer> provedEnds = new HashSet<>();
        for (SegmentRecord row : snapshot.rows().in(SegmentState.COPY_SEGMENT_FINISHED)) {
            if (snapshot.whyAbandoned(row).isPresent()) {
                continue;
            }
            for (EpochRange range : row.epochRanges()) {
                starts.merge(range.epoch(), range.start(), Math::min);
                ends.merge(range.epoch(), range.endExclusive(), Math::max);
                if (range.epoch() != row.leaderEpochs().lastEpoch()) {
                    provedEnds.add(range.epoch());
                }
            }
        }
        long laterRecordsStart = tiered.localStart();
        long localStart = laterRecordsStart;
        boolean isFollowed = false;
        for (Map.Entry<Integer, Long> epoch : ends.descendingMap().entrySet()) {
            long end = Math.min(epoch.getValue(), laterRecordsStart);
            if (!provedEnds.contains(epoch.getKey()) && end > snapshot.goneBefore()) {
                doubts.add(new UnprovedEnd(
                        snapshot.place(), snapshot.partition().topicPartition(), epoch.getKey(), end, isFollowed));
            }
            laterRecordsStart = Math.min(laterRecordsStart, Objects.requireNonNull(starts.get(epoch.getKey())));
            isFollowed |= Objects.requireNonNull(starts.get(epoch.getKey())) <= localStart;
        }
    }

    /** Asks the leaders where the epochs really ended, and reports each gap to the consumer. */
    public void finish(Consumer<List<Finding>> found) {
        Map<TopicPartition, Answer<LeaderLog>> answers = LeaderLog.ask(
                Objects.requireNonNull(sources.leaders()),
                doubts.stream().map(UnprovedEnd::partition).collect(Collectors.toSet()));
        // The run itself reports the partitions whose leader has fallen silent.
        Map<TopicPartition, LeaderLog> logs =
                Answer.required(LeaderLog.ACTION, Maps.filterKeys(answers, name -> !sources.isUnanswered(name)));
        for (UnprovedEnd doubt : doubts) {
            LeaderLog log = logs.get(doubt.partition());
            // We have asked by name, which a new topic may have taken since the rows were read.
            if (log != null
                    && log.endsBefore(doubt.epoch(), doubt.end())
                    && !topics.wasDeletedSince(doubt.place().key().topicId())) {
                found.accept(List.of(gap(doubt, log)));
            }
        }
    }

    private static Finding gap(UnprovedEnd doubt, LeaderLog log) {
        long start = log.endOf(doubt.epoch());
        long end = doubt.end() - 1;
        String detail = "no readable segment holds offsets " + start + " to " + end
                + ". They are only in segments of leader epoch " + doubt.epoch()
                + ", but the leader says that this epoch ends before offset " + start
                + ". If the topic was once compacted, these offsets may simply be empty";
        FindingCause cause = doubt.isFollowed() && start > log.start() ? FindingCause.INNER_GAP : FindingCause.GAP;
        return Finding.of(cause, doubt.place(), detail)
                .withOffsets(start, end, null)
                .withAction(new Finding.MoveConsumers());
    }

    public static String whyNotExamined(CommandException failure) {
        return "records may be missing after an unclean election: " + failure.getMessage();
    }
}
