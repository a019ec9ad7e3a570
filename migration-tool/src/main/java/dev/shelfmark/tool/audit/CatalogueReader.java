package dev.shelfmark.tool.audit;

import com.google.common.collect.Iterables;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.Pages;
import dev.shelfmark.store.admin.PartitionScan;
import dev.shelfmark.store.admin.RecordedChange;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cli.TopicCopy;
import dev.shelfmark.tool.support.cluster.DeletionMarks;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Reads rows for a command: shows progress, fails when the command is stopped, and names and counts unreadable rows. */
public final class CatalogueReader {

    private static final Comparator<ListedPartition> ORDER = Comparator.comparing(ListedPartition::topicName)
            .thenComparing(partition -> partition.key().clusterId())
            .thenComparing(partition -> partition.key().topicId())
            .thenComparingInt(partition -> partition.key().partition());

    private final CatalogueListing listing;
    private final ToolContext context;
    private final ProgressDisplay progress;
    private long requests;
    private long unreadableRows;

    /** Creates a reader of a listing. */
    public CatalogueReader(CatalogueListing listing, ToolContext context, ProgressDisplay progress) {
        this.listing = listing;
        this.context = context;
        this.progress = progress;
    }

    /** Returns the listing, for reads that must fail at an unreadable row. */
    public CatalogueListing listing() {
        return listing;
    }

    /** Returns how many rows were left out so far because they cannot be read. */
    public long unreadableRows() {
        return unreadableRows;
    }

    /**
     * Returns the selected partitions by topic and number.
     *
     * @param others partitions to include if the catalogue does not list them
     * @throws CommandException if there are partitions, but none matches
     */
    public List<ListedPartition> partitions(PartitionFilter filter, Collection<ListedPartition> others) {
        Map<PartitionKey, ListedPartition> selected = new LinkedHashMap<>();
        Set<String> names = new TreeSet<>();
        for (String id : filter.clusters(listing)) {
            for (ListedPartition partition :
                    skipUnreadable(listing.partitions(id), "cluster " + id).beforeEachPage(this::countRequest)) {
                names.add(partition.topicName());
                if (filter.selects(partition.key(), partition.topicName())) {
                    selected.put(partition.key(), partition);
                }
            }
        }
        others.stream()
                .filter(partition -> filter.selects(partition.key(), partition.topicName()))
                .forEach(partition -> selected.putIfAbsent(partition.key(), partition));
        if (selected.isEmpty() && !names.isEmpty() && unreadableRows == 0) {
            throw filter.noMatch(names);
        }
        return selected.values().stream().sorted(ORDER).toList();
    }

    List<ListedPartition> partitions(PartitionFilter filter) {
        return partitions(filter, List.of());
    }

    /**
     * Passes on each partition, in the given order, with its segments in some states. Live segments come first, so that
     * a segment that is deleted meanwhile is not missed.
     */
    public void readSegments(
            List<ListedPartition> partitions,
            Set<SegmentState> states,
            BiConsumer<ListedPartition, Iterable<SegmentRecord>> each) {
        Iterator<ListedPartition> summaries = partitions.iterator();
        List<PartitionKey> keys = partitions.stream().map(ListedPartition::key).toList();
        PartitionScan scan = new PartitionScan(listing, this::countRequest);
        boolean withDeleted = states.contains(SegmentState.DELETE_SEGMENT_FINISHED);
        if (withDeleted && listing instanceof TopicCopy) {
            throw CommandException.usage(
                    "--state DELETE_SEGMENT_FINISHED needs a store, because only Shelfmark's catalogue keeps"
                            + " deleted segments");
        }
        Consumer<PartitionScan.Partition> cycle = partition -> {
            ListedPartition summary = summaries.next();
            Iterable<SegmentRecord> live = Iterables.transform(
                    segments(partition, Kept.LIVE), segment -> DeletionMarks.applyTo(segment, summary));
            Iterable<SegmentRecord> all =
                    withDeleted ? Iterables.concat(live, segments(partition, Kept.DELETED)) : live;
            each.accept(summary, Iterables.filter(all, segment -> states.contains(segment.state())));
        };
        if (withDeleted) {
            scan.readSegments(keys, cycle);
        } else {
            scan.readLive(keys, cycle);
        }
    }

    private Iterable<SegmentRecord> segments(PartitionScan.Partition partition, Kept kept) {
        return skipUnreadable(partition.segments(kept), partition.key());
    }

    Pages<RecordedChange> history(PartitionKey key) {
        return skipUnreadable(listing.history(key), key).beforeEachPage(this::countRequest);
    }

    /** Returns the segments that the store still has. After an unreadable row, other segments may be missing too. */
    Map<UUID, SegmentRecord> segmentsById(PartitionKey key, Set<UUID> ids) {
        Map<UUID, SegmentRecord> segments = new HashMap<>();
        try {
            listing.read(key, new Selection.ById(ids), segment -> segments.put(segment.segmentId(), segment));
        } catch (StoreException.Corrupt e) {
            countUnreadable("a row of " + key, String.valueOf(e.getMessage()));
        }
        return segments;
    }

    private <T> Pages<T> skipUnreadable(Pages<T> pages, Object place) {
        return pages.onUnreadable(row -> countUnreadable("row " + row.id() + " of " + place, row.reason()));
    }

    private void countUnreadable(String row, String reason) {
        unreadableRows++;
        progress.line("warning: " + row + " cannot be read: " + reason);
    }

    private void countRequest() {
        context.requireRunning();
        requests++;
        progress.showStatus(() -> "read " + Formats.count(requests, "page"));
    }
}
