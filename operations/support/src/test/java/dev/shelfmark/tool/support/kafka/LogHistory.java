package dev.shelfmark.tool.support.kafka;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;

/**
 * A random history of a partition whose truth is known: the epoch of every record, and what each upload has held. Its
 * elections may go back to any earlier log, and each leader closes its segments at offsets of its own.
 */
public final class LogHistory {

    public static final int RECORD_BYTES = 10;

    private final SplittableRandom random;

    /** The leader epoch of each record of the current leader's log, by offset. */
    private List<Integer> records = new ArrayList<>();

    private final List<List<Integer>> earlierLogs = new ArrayList<>();
    private final Map<SegmentRecord, List<Integer>> uploads = new LinkedHashMap<>();
    private final NavigableMap<Integer, Long> leadersEpochs = new TreeMap<>();
    private final int start;
    private final int epochsFrom;
    private int epoch;

    /** @param mayBeLate whether the last leader may lack the epochs of its oldest records */
    public LogHistory(long seed, boolean mayBeLate) {
        random = new SplittableRandom(seed);
        for (int elections = random.nextInt(7); elections >= 0; elections--) {
            records.addAll(Collections.nCopies(random.nextInt(4) == 0 ? 0 : random.nextInt(30), epoch));
            upload();
            if (elections > 0) {
                elect();
            }
        }
        start = random.nextBoolean() ? 0 : random.nextInt(records.size() / 2 + 1);
        epochsFrom = mayBeLate && random.nextInt(5) == 0 ? random.nextInt(start, records.size() + 1) : start;
        for (int offset = epochsFrom; offset < records.size(); offset++) {
            leadersEpochs.putIfAbsent(records.get(offset), (long) offset);
        }
        leadersEpochs.putIfAbsent(epoch, (long) records.size());
    }

    private void elect() {
        earlierLogs.add(records);
        boolean isClean = random.nextBoolean();
        List<Integer> log = isClean ? records : earlierLogs.get(random.nextInt(earlierLogs.size()));
        records = new ArrayList<>(log.subList(0, isClean ? log.size() : random.nextInt(log.size() + 1)));
        epoch += 1 + random.nextInt(2);
    }

    /** A leader begins anywhere, which leaves second copies, and sometimes gaps. */
    private void upload() {
        int first = random.nextInt(3) == 0 ? 0 : random.nextInt(records.size() + 1);
        for (int end = first + 1 + random.nextInt(12); end <= records.size(); end += 1 + random.nextInt(12)) {
            NavigableMap<Integer, Long> epochs = new TreeMap<>();
            for (int offset = first; offset < end; offset++) {
                epochs.putIfAbsent(records.get(offset), (long) offset);
            }
            SegmentRecord segment = SegmentRecord.builder(
                            new UUID(1, uploads.size()), first, end - 1, LeaderEpochs.of(epochs))
                    .state(SegmentState.COPY_SEGMENT_FINISHED)
                    .sizeInBytes((end - first) * RECORD_BYTES)
                    .maxTimestampMs(end - 1)
                    .build();
            uploads.put(segment, List.copyOf(records.subList(first, end)));
            first = end;
        }
    }

    public long start() {
        return start;
    }

    public long end() {
        return records.size();
    }

    public boolean isLate() {
        return epochsFrom > start;
    }

    /** Returns the leader's {@code leader-epoch-checkpoint}. */
    public NavigableMap<Integer, Long> leadersEpochs() {
        return leadersEpochs;
    }

    /** Returns every segment that any leader has uploaded. A record's timestamp is its offset. */
    public List<SegmentRecord> segments() {
        return List.copyOf(uploads.keySet());
    }

    /** Whether the log has a record with this epoch at this offset. */
    public boolean has(int recordsEpoch, long offset) {
        return start <= offset && offset < end() && records.get((int) offset) == recordsEpoch;
    }

    /** Returns the epoch of the record that a segment holds at an offset. */
    public int epochIn(SegmentRecord segment, long offset) {
        return Objects.requireNonNull(uploads.get(segment)).get((int) (offset - segment.startOffset()));
    }

    /** Whether a segment has not expired, and holds the log's records and no others. */
    public boolean isLive(SegmentRecord segment) {
        return segment.endOffset() >= start
                && LongStream.rangeClosed(Math.max(start, segment.startOffset()), segment.endOffset())
                        .allMatch(offset -> has(epochIn(segment, offset), offset));
    }

    /** Gives a topic of the stand-in one history in each partition, with the partition's number as the seed. */
    public static Map<TopicPartition, LogHistory> putInto(
            BrokerStandIn broker, String topic, int partitions, boolean mayBeLate) {
        Map<TopicPartition, LogHistory> histories = new LinkedHashMap<>();
        for (int number = 0; number < partitions; number++) {
            histories.put(new TopicPartition(topic, number), new LogHistory(number, mayBeLate));
        }
        broker.leaders.put(topic, Collections.nCopies(partitions, 1));
        broker.histories.putAll(histories);
        return histories;
    }
}
