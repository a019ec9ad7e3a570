package dev.shelfmark.tool.inspect;

import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.Pages;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.tool.cli.PartitionFilter;
import dev.shelfmark.tool.cli.SelectionOptions;
import dev.shelfmark.tool.cli.ToolCommand;
import dev.shelfmark.tool.cli.console.Formats;
import dev.shelfmark.tool.cli.failure.CommandException;
import dev.shelfmark.tool.cluster.SourceOfTruthNotice;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;

/**
 * The base of the commands that read the catalogue: opens the store's listings, selects clusters, topics and partitions, and limits the
 * read rate.
 */
public abstract class InspectCommand extends ToolCommand {

    @Mixin
    private final SelectionOptions selection = new SelectionOptions();

    private long requests;

    @Override
    protected final void run() {
        CatalogueListing listing = selection.openListing(target());
        sourceOfTruthNotices(listing).forEach(notice -> err().println("note: " + notice));
        run(listing);
    }

    /** Returns a notice for each selected cluster whose source of truth is not the catalogue. */
    protected final List<String> sourceOfTruthNotices(CatalogueListing listing) {
        String selected = filter().cluster();
        return listing.clusters().stream()
                .filter(cluster -> selected == null || selected.equals(cluster.clusterId()))
                .flatMap(cluster ->
                        SourceOfTruthNotice.of(
                                cluster.clusterId(),
                                Optional.of(cluster),
                                context().now())
                                .stream())
                .toList();
    }

    /** Does the work. */
    protected abstract void run(CatalogueListing listing);

    protected final PartitionFilter filter() {
        return selection.filter();
    }

    /**
     * Returns the selected partitions by topic and number.
     *
     * @throws CommandException if there are partitions, but none matches
     */
    protected final List<PartitionSummary> partitions(CatalogueListing listing) {
        List<PartitionSummary> selected = new ArrayList<>();
        Set<String> names = new TreeSet<>();
        PartitionFilter filter = filter();
        for (String id : filter.clusters(listing)) {
            for (PartitionSummary partition : watched(listing.partitions(id), "cluster " + id)) {
                names.add(partition.topicName());
                if (filter.passes(partition.key(), partition.topicName())) {
                    selected.add(partition);
                }
            }
        }
        if (selected.isEmpty() && !names.isEmpty()) {
            throw filter.noMatch(names);
        }
        selected.sort(Comparator.comparing(PartitionSummary::topicName)
                .thenComparing(partition ->
                        partition.key().clusterId() + partition.key().topicId())
                .thenComparing(partition -> partition.key().partition()));
        return selected;
    }

    /** Returns the readable rows. Warns about the others, shows progress, and fails when the command is stopped. */
    protected final <T> Pages<T> watched(Pages<T> pages, Object place) {
        Pages<T> readable = pages.onUnreadable(row ->
                progress().line("warning: row " + row.id() + " of " + place + " can't be read: " + row.reason()));
        return readable.beforeEachPage(() -> {
            context().requireRunning();
            requests++;
            progress().soFar(() -> "read " + Formats.count(requests) + " pages, now of " + place);
        });
    }

    /** Converts a timestamp of Kafka, which is negative if it is not known. */
    static @Nullable Instant instant(long ms) {
        return ms < 0 ? null : Instant.ofEpochMilli(ms);
    }
}
