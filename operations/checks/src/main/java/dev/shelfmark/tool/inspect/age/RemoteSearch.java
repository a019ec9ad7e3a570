package dev.shelfmark.tool.inspect.age;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.storage.bucket.StoredSegment;
import dev.shelfmark.tool.storage.bucket.UnreadableSegmentException;
import dev.shelfmark.tool.storage.reader.BatchReader;
import dev.shelfmark.tool.storage.reader.RemoteStorage;
import dev.shelfmark.tool.storage.reader.SegmentFault;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cli.Workers;
import dev.shelfmark.tool.support.kafka.DatedOffset;
import dev.shelfmark.tool.support.log.GivenUpGaps;
import dev.shelfmark.tool.support.log.LeaderLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.CloseableIterator;
import org.jspecify.annotations.Nullable;

/**
 * Looks for an old record in a partition's remote segments. A row knows only its segment's newest record, so it can prove that
 * old records exist, but never that they are gone. Every segment with objects is therefore read from its first byte, whatever its
 * state, its leader epochs and the log start offset are.
 */
final class RemoteSearch {
    private static final int READERS = 4;

    /** An upload that is younger than this may still be writing its objects. */
    private static final Duration UPLOAD = Duration.ofHours(1);

    /**
     * A segment to read.
     *
     * @param listed null if the segment was uploaded after the bucket had been listed
     */
    private record Candidate(SegmentRecord row, BucketContents.@Nullable Entry listed) {}

    private final ListedPartition partition;
    private final CatalogueListing listing;
    private final Evidence evidence;
    private final ToolContext context;
    private final Map<UUID, SegmentRecord> rows = new HashMap<>();
    private final PartitionSummary summary;
    private final RangeSet<Long> covered = TreeRangeSet.create();
    private volatile boolean hasFailed;

    /** Reads the partition's rows. Ask for its local log first, so that no segment can move unseen from there to the bucket. */
    RemoteSearch(ListedPartition partition, CatalogueListing listing, Evidence evidence, ToolContext context) {
        this.partition = partition;
        this.listing = listing;
        this.evidence = evidence;
        this.context = context;
        this.summary = listing.read(partition.key(), new Selection.All(), row -> rows.put(row.segmentId(), row));
        rows.replaceAll((id, row) -> DeletionMark.applyTo(row, summary));
    }

    /** Looks for a finished segment that is too old as a whole. */
    void judgeByRows() {
        finishedRows().forEach(this::judgeByTimestamp);
    }

    private List<SegmentRecord> finishedRows() {
        return rows.values().stream()
                .filter(SegmentRecord::finished)
                .sorted(Comparator.comparingLong(SegmentRecord::startOffset))
                .toList();
    }

    private void judgeByTimestamp(SegmentRecord row) {
        evidence.judge(row, () -> placeOf(row));
    }

    /**
     * Reads the segments until one has an old record, or cannot be read.
     *
     * @param localStart the offset from which the leader's local log is searched
     */
    void read(BucketContents objects, RemoteStorage storage, long localStart, Runnable step) {
        List<Candidate> candidates = candidates(objects, localStart);
        try (Workers readers = new Workers(READERS, 2 * READERS, () -> {
            step.run();
            return false;
        })) {
            for (Candidate candidate : candidates) {
                SegmentRecord row = candidate.row();
                covered.add(Range.closedOpen(row.startOffset(), row.endOffset() + 1));
                readers.start(
                        () -> search(row, storage), fault -> fault.ifPresent(why -> handle(why, candidate, objects)));
            }
            readers.finish();
        }
    }

    private List<Candidate> candidates(BucketContents objects, long localStart) {
        Map<UUID, BucketContents.Entry> unmatched = new HashMap<>();
        objects.of(partition.key()).forEach(entry -> unmatched.put(entry.segmentId(), entry));
        List<Candidate> candidates = new ArrayList<>();
        for (SegmentRecord row : finishedRows()) {
            BucketContents.Entry listed = unmatched.remove(row.segmentId());
            if (listed != null) {
                judgeByTimestamp(row);
            } else if (objects.shouldHave(row)) {
                evidence.doubt(objects.bucket() + " lacks the records " + placeOf(row)
                        + "; check --bucket and --prefix, or run 'shelfmark check'");
            }
            candidates.add(new Candidate(row, listed));
        }
        for (BucketContents.Entry entry : unmatched.values()) {
            if (!evidence.isProven() && !isBeingUploaded(rows.get(entry.segmentId()), localStart)) {
                objects.current(entry)
                        .flatMap(left -> rowOf(left, objects))
                        .ifPresent(row -> candidates.add(new Candidate(row, entry)));
            }
        }
        candidates.sort(Comparator.comparingLong(candidate -> candidate.row().startOffset()));
        return candidates;
    }

    /** The objects of such an upload are not complete yet, but the leader's local log has the same records. */
    private boolean isBeingUploaded(@Nullable SegmentRecord row, long localStart) {
        return row != null
                && row.state() == SegmentState.COPY_SEGMENT_STARTED
                && row.startOffset() >= localStart
                && row.eventTimestampMs() > context.now().minus(UPLOAD).toEpochMilli();
    }

    /** Describes objects that belong to no finished row, such as those of an unfinished deletion or of a retired row. */
    private Optional<SegmentRecord> rowOf(StoredSegment left, BucketContents objects) {
        try {
            SegmentRecord described = KafkaMapping.record(objects.describe(left));
            // The objects tell the time of the upload, whereas the row has that of the deletion.
            judgeByTimestamp(described);
            return Optional.of(rows.getOrDefault(described.segmentId(), described));
        } catch (UnreadableSegmentException e) {
            evidence.doubt("the bucket still has " + left.objects().get(0).key() + ", whose segment cannot be read: "
                    + e.getMessage() + "; run 'shelfmark check'");
            return Optional.empty();
        }
    }

    private Optional<SegmentFault> search(SegmentRecord row, RemoteStorage storage) {
        try (BatchReader batches = new BatchReader(storage, RemoteStorage.metadata(partition, row))) {
            RecordBatch batch;
            while (!evidence.isProven() && !hasFailed && (batch = batches.next()) != null) {
                if (!batch.isControlBatch()) {
                    search(batch, row);
                }
            }
            return Optional.empty();
        } catch (SegmentFault e) {
            return Optional.of(e);
        } catch (KafkaException e) {
            return Optional.of(new SegmentFault(
                    SegmentFault.Kind.DAMAGED_RECORDS, "a batch cannot be decoded: " + e.getMessage()));
        }
    }

    private void search(RecordBatch batch, SegmentRecord row) {
        try (CloseableIterator<Record> records = batch.streamingIterator(BufferSupplier.NO_CACHING)) {
            while (records.hasNext()) {
                Record record = records.next();
                if (evidence.judge(new DatedOffset(record.offset(), record.timestamp()), () -> placeOf(row))) {
                    return;
                }
            }
        }
    }

    /** A read also fails if retention has deleted the segment in the meantime, which leaves no doubt. */
    private void handle(SegmentFault fault, Candidate candidate, BucketContents objects) {
        SegmentRecord row = candidate.row();
        List<SegmentRecord> now = new ArrayList<>();
        listing.read(partition.key(), new Selection.ById(Set.of(row.segmentId())), now::add);
        boolean isGone = now.stream().noneMatch(SegmentRecord::finished)
                && candidate.listed() != null
                && objects.current(candidate.listed()).isEmpty();
        if (!isGone) {
            // If the storage is down, each further segment would cost several timeouts.
            if (fault.kind() == SegmentFault.Kind.NOT_READ) {
                hasFailed = true;
            }
            evidence.doubt(String.valueOf(
                    fault.toFailure(RemoteStorage.metadata(partition, row)).getMessage()));
        }
    }

    private String placeOf(SegmentRecord row) {
        SegmentRecord known = rows.get(row.segmentId());
        return "in segment " + TextualId.of(row.segmentId()) + " (offsets " + row.startOffset() + " to "
                + row.endOffset() + (known != null && known.finished() ? ")" : ", left behind in the bucket)");
    }

    /** Whether the segments that were read hold all of these offsets. */
    boolean hasRead(long start, long end) {
        return start >= end || covered.encloses(Range.closedOpen(start, end));
    }

    /**
     * Whether each offset of a log before {@code end} was either read or given up. Any objects that are left of the
     * latter have been read too.
     */
    boolean accountsFor(LeaderLog log, long end) {
        RangeSet<Long> known = GivenUpGaps.read(listing, partition.key()).offsetsIn(log);
        known.addAll(covered);
        return log.start() >= end || known.encloses(Range.closedOpen(log.start(), end));
    }

    /** Whether an upload has ended just before this offset, so that the leader's next segment began there. */
    boolean hasEndedBefore(long offset) {
        return summary.highestOffsets().containsValue(offset - 1);
    }
}
