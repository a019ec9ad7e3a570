package dev.shelfmark.tool.support.listing;

import dev.shelfmark.audit.Catalogue;
import dev.shelfmark.audit.Filter;
import dev.shelfmark.audit.UnreadableRow;
import dev.shelfmark.audit.internal.CatalogueRows;
import dev.shelfmark.audit.internal.ListingCatalogue;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/** Reads the catalogue for a command: shows progress, fails when the command is stopped, and names and counts unreadable rows. */
public final class CatalogueReader {

    private final CatalogueRows rows;
    private final ToolContext context;
    private final ProgressDisplay progress;
    private long requests;
    private long unreadableRows;

    /** Creates a reader of a listing. */
    public CatalogueReader(CatalogueListing listing, ToolContext context, ProgressDisplay progress) {
        this.rows = new CatalogueRows(listing, this::countRequest, this::countUnreadable);
        this.context = context;
        this.progress = progress;
    }

    /** Returns the listing, for reads that must fail at an unreadable row. */
    public CatalogueListing listing() {
        return rows.listing();
    }

    /** Returns the audit API on top of this reader. The command closes the store, so the caller closes nothing. */
    Catalogue catalogue(CatalogueStore store) {
        return new ListingCatalogue(store, rows, context.clock());
    }

    /** Returns how many rows were left out so far because they cannot be read. */
    public long unreadableRows() {
        return unreadableRows;
    }

    /** Returns a selection as the API's filter, after checking that its cluster is registered. */
    public Filter filter(PartitionFilter selection) {
        selection.clusters(listing());
        Filter filter = Filter.all().partitions(selection.partitions());
        filter = selection.cluster() == null ? filter : filter.cluster(selection.cluster());
        return selection.topic() == null ? filter : filter.topic(selection.topic());
    }

    /**
     * Returns the selected partitions by topic and number.
     *
     * @param others partitions to include if the catalogue does not list them
     * @throws CommandException if there are partitions, but none matches
     */
    public List<ListedPartition> partitions(PartitionFilter selection, Collection<ListedPartition> others) {
        Map<PartitionKey, ListedPartition> selected = new HashMap<>();
        rows.partitions(filter(selection)).forEach(partition -> selected.put(partition.key(), partition));
        others.stream()
                .filter(partition -> selection.selects(partition.key(), partition.topicName()))
                .forEach(partition -> selected.putIfAbsent(partition.key(), partition));
        if (selected.isEmpty()) {
            explainEmptyResult(selection);
        }
        return selected.values().stream().sorted(CatalogueRows.ORDER).toList();
    }

    /**
     * Fails if a result is empty because the selection matches none of the catalogue's partitions. Only then are all
     * partitions listed, to suggest the topic that was meant.
     */
    public void explainEmptyResult(PartitionFilter selection) {
        if (selection.topic() == null && selection.partitions().isEmpty()) {
            return;
        }
        // An unreadable summary may be that of the wanted partition. The command's own listing reports it.
        List<UnreadableRow> unreadable = new ArrayList<>();
        CatalogueRows quiet = new CatalogueRows(listing(), this::countRequest, unreadable::add);
        if (!quiet.partitions(filter(selection)).isEmpty() || !unreadable.isEmpty()) {
            return;
        }
        Set<String> names = quiet.partitions(filter(new PartitionFilter(selection.cluster(), null, Set.of()))).stream()
                .map(ListedPartition::topicName)
                .collect(Collectors.toSet());
        if (!names.isEmpty()) {
            throw selection.noMatch(names);
        }
    }

    /** Passes on each partition, in the given order, with its live segments. */
    public void readLiveSegments(
            List<ListedPartition> partitions, BiConsumer<ListedPartition, Iterator<SegmentRecord>> each) {
        rows.segments(partitions, false)
                .forEachRemaining(
                        found -> each.accept(found.partition(), found.segments().iterator()));
    }

    private void countUnreadable(UnreadableRow row) {
        unreadableRows++;
        progress.warning(row.toString());
    }

    private void countRequest() {
        context.requireRunning();
        requests++;
        progress.showStatus(() -> "read " + Formats.count(requests, "page"));
    }
}
