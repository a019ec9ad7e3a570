package dev.shelfmark.tool.check.data;

import com.google.common.collect.Streams;
import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.storage.reader.RemoteStorage;
import dev.shelfmark.tool.storage.reader.SegmentFault;
import dev.shelfmark.tool.storage.reader.SegmentIndexes;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cli.Workers;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;

/** Reads the finished segments of partitions in parallel, and reports those that are not intact. Changes nothing. */
public final class DataCheck implements AutoCloseable {

    /**
     * If this many segments in a row cannot be read, we give up, because the storage or the plugin must be at fault.
     */
    private static final int MOST_FAILURES_IN_A_ROW = 25;

    /**
     * How many reads may be queued. Results are delivered in order, so a long queue keeps the other readers busy while
     * one of them works on a large segment.
     */
    private static final int BACKLOG = 1_000;

    /** How much of a segment is read. */
    enum Depth {
        NOTHING,
        ONE_INDEX,
        EVERYTHING
    }

    /** A segment that is damaged, or that could not be read. */
    public record Problem(ListedPartition partition, SegmentRecord row, SegmentFault fault) {}

    private final RemoteStorage storage;
    private final Function<UUID, Depth> depths;
    private final ToolContext context;
    private final ProgressDisplay progress;
    private final Workers workers;

    private long plannedBytes;
    private long intactBytes;
    private long intactSegments;
    private long openedSegments;
    private int failuresInARow;

    DataCheck(
            RemoteStorage storage,
            Function<UUID, Depth> depths,
            int readers,
            ToolContext context,
            ProgressDisplay progress) {
        this.storage = storage;
        this.depths = depths;
        this.context = context;
        this.progress = progress;
        // While the command's thread waits for results, it calls this several times a second, so we also use it to show
        // progress.
        this.workers = new Workers(readers, BACKLOG, () -> {
            progress.showStatus(this::progressText);
            return context.stopped().getAsBoolean();
        });
    }

    /**
     * Reads the selected segments of a cluster. Unreadable rows are left out, because other checks report them.
     *
     * @param found called once for each partition, with that partition's problems
     * @throws CommandException if the storage seems to be down, or the command is stopped
     */
    public void run(CatalogueListing listing, String clusterId, PartitionFilter filter, Consumer<List<Problem>> found) {
        List<ListedPartition> partitions = Streams.stream(
                        listing.partitions(clusterId).onUnreadable(row -> {}))
                .filter(partition -> filter.selects(partition.key(), partition.topicName()))
                .toList();
        plannedBytes += partitions.stream()
                .flatMap(partition -> selectedRows(listing, partition))
                .filter(row -> depths.apply(row.segmentId()) == Depth.EVERYTHING)
                .mapToLong(SegmentRecord::sizeInBytes)
                .sum();
        for (ListedPartition partition : partitions) {
            List<Problem> problems = new ArrayList<>();
            selectedRows(listing, partition)
                    .forEachOrdered(row -> workers.start(
                            () -> read(partition, row),
                            fault -> receive(listing, partition, row, fault).ifPresent(problems::add)));
            // Results are delivered in task order, so this task reports only after all of the partition's reads.
            workers.start(() -> problems, found);
        }
        workers.finish();
        progress.end();
    }

    private Stream<SegmentRecord> selectedRows(CatalogueListing listing, ListedPartition partition) {
        return Streams.stream(listing.segments(partition.key(), CatalogueListing.Kept.LIVE)
                        .onUnreadable(row -> {})
                        .beforeEachPage(context::requireRunning))
                .filter(row ->
                        row.finished() && !partition.isMarked() && depths.apply(row.segmentId()) != Depth.NOTHING);
    }

    private Optional<SegmentFault> read(ListedPartition partition, SegmentRecord row) {
        RemoteLogSegmentMetadata segment = RemoteStorage.metadata(partition, row);
        try {
            if (depths.apply(row.segmentId()) == Depth.EVERYTHING) {
                new SegmentVerifier(storage, segment).verify();
            } else {
                new SegmentIndexes(storage, segment).leaderEpochs();
            }
            return Optional.empty();
        } catch (SegmentFault e) {
            return Optional.of(e);
        }
    }

    private Optional<Problem> receive(
            CatalogueListing listing, ListedPartition partition, SegmentRecord row, Optional<SegmentFault> fault) {
        if (fault.isEmpty()) {
            countSuccess(row);
            return Optional.empty();
        }
        if (!isStillFinished(listing, partition.key(), row)) {
            return Optional.empty();
        }
        failuresInARow = fault.get().kind() == SegmentFault.Kind.NOT_READ ? failuresInARow + 1 : 0;
        if (failuresInARow == MOST_FAILURES_IN_A_ROW) {
            CommandException last = fault.get().toFailure(RemoteStorage.metadata(partition, row));
            throw CommandException.as(
                    last,
                    "gave up after " + failuresInARow + " segments in a row could not be read: " + last.getMessage());
        }
        return Optional.of(new Problem(partition, row, fault.get()));
    }

    private void countSuccess(SegmentRecord row) {
        failuresInARow = 0;
        if (depths.apply(row.segmentId()) == Depth.EVERYTHING) {
            intactSegments++;
            intactBytes += row.sizeInBytes();
        } else {
            openedSegments++;
        }
    }

    /**
     * Whether the segment is still finished. We read its row again, because retention may have deleted the segment
     * since it was listed.
     */
    private static boolean isStillFinished(CatalogueListing listing, PartitionKey key, SegmentRecord row) {
        List<SegmentRecord> current = new ArrayList<>();
        PartitionSummary summary = listing.read(key, new Selection.ById(Set.of(row.segmentId())), current::add);
        return !DeletionMark.isOn(summary) && current.stream().anyMatch(SegmentRecord::finished);
    }

    private String progressText() {
        return "read " + Formats.bytes(storage.bytesRead()) + " of " + Formats.bytes(plannedBytes) + ", "
                + Formats.count(intactSegments + openedSegments, "segment");
    }

    /** Returns a line for the operator that says how much has been verified so far. */
    public String summary() {
        return "read in full and intact: " + Formats.count(intactSegments, "segment") + ", "
                + Formats.bytes(intactBytes)
                + (openedSegments == 0 ? "" : "; only opened: " + Formats.count(openedSegments, "segment"));
    }

    @Override
    public void close() {
        workers.close();
        storage.close();
    }
}
