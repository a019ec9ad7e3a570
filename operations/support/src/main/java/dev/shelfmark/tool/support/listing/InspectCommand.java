package dev.shelfmark.tool.support.listing;

import dev.shelfmark.audit.Catalogue;
import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.audit.status.Problem;
import dev.shelfmark.store.ZeroPadded;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.SelectionOptions;
import dev.shelfmark.tool.support.cli.StoreHandle;
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.cluster.SourceOfTruthNotice;
import dev.shelfmark.tool.support.cluster.Statuses;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;

/**
 * The base of the commands that read the catalogue: opens the store's listings, selects clusters, topics and
 * partitions, and limits the read rate.
 */
public abstract class InspectCommand extends ToolCommand {

    @Mixin
    private final SelectionOptions selection = new SelectionOptions();

    private boolean mayLackRows;

    @Override
    protected boolean onlyReads() {
        return true;
    }

    @Override
    protected final void run() {
        chooseSource();
        CatalogueListing listing = selection.openListing(target());
        SourceOfTruthNotice.ofAll(
                        listing.clusters(), filter().cluster(), context().now())
                .forEach(err()::note);
        listing.clusters().stream()
                .map(ClusterRecord::clusterId)
                .filter(id -> filter().cluster() == null || id.equals(filter().cluster()))
                .forEach(id -> warnOfMissingRows(id, listing));
        CatalogueReader reader = new CatalogueReader(listing, context(), progress());
        run(reader);
        warnIfCopyIsIncomplete();
        if (reader.unreadableRows() > 0) {
            throw CommandException.refused("the result is incomplete, because "
                    + Formats.count(reader.unreadableRows(), "row") + " cannot be read; run 'shelfmark check'");
        }
    }

    /** Runs first. A command that also works without a database calls {@link #useMetadataTopicIfNoStore} here. */
    protected void chooseSource() {}

    private void warnOfMissingRows(String clusterId, CatalogueListing listing) {
        List<Problem> problems = ClusterStatus.read(
                        target().administration(), clusterId, context().now())
                .whyRowsMayBeMissing(listing, (key, topic) -> topic.isEmpty() || filter().selects(key, topic));
        Statuses.print(
                clusterId,
                problems.stream()
                        .filter(problem -> !StoreHandle.isAlwaysShown(problem))
                        .toList(),
                err());
        if (!problems.isEmpty()) {
            mayLackRows = true;
            err().warning("until that is resolved, rows may be missing from the catalogue of cluster " + clusterId);
        }
    }

    /** Whether brokers doubt that the selected partitions have all their rows. The operator has been warned. */
    protected final boolean mayLackRows() {
        return mayLackRows;
    }

    /** Does the work. If the reader meets unreadable rows, the command fails afterwards. */
    protected abstract void run(CatalogueReader reader);

    /** Returns the audit API, which reads through this reader. */
    public final Catalogue catalogue(CatalogueReader reader) {
        return reader.catalogue(target().store());
    }

    /** Returns the filter that the options describe. */
    protected final PartitionFilter filter() {
        return selection.filter();
    }

    /** Prints and returns a notice if brokers are named and the catalogue does not know their cluster. */
    protected final Optional<String> noteIfUnregistered(@Nullable Brokers brokers) {
        if (brokers == null
                || target().administration().cluster(brokers.clusterId()).isPresent()) {
            return Optional.empty();
        }
        Optional<String> notice = SourceOfTruthNotice.of(
                brokers.clusterId(), Optional.empty(), context().now());
        notice.ifPresent(err()::note);
        return notice;
    }

    /**
     * Returns a partition's version for scripts. JavaScript and jq 1.6 round numbers of this size, so it is a string, and its
     * fixed length makes it sort like the number.
     */
    public static String versionText(long version) {
        return ZeroPadded.of(version, ZeroPadded.LONG);
    }
}
