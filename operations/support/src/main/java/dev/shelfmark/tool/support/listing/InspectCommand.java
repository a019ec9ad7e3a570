package dev.shelfmark.tool.support.listing;

import dev.shelfmark.audit.Catalogue;
import dev.shelfmark.audit.status.Problem;
import dev.shelfmark.store.ZeroPadded;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.SelectionOptions;
import dev.shelfmark.tool.support.cli.StoreHandle;
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.cluster.Statuses;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;

/**
 * The base of the commands that read segments. It chooses the cluster and its source of truth, selects topics and
 * partitions, and limits the read rate. If rows may be missing, the command still prints, but exits with 1.
 */
public abstract class InspectCommand extends ToolCommand {

    @Mixin
    private final SelectionOptions selection = new SelectionOptions();

    @Mixin
    private final BrokerOptions brokerOptions = new BrokerOptions();

    private @Nullable Brokers brokers;
    private boolean mayLackRows;

    @Override
    protected boolean onlyReads() {
        return true;
    }

    @Override
    protected final void run() {
        selection.validate();
        brokers = chooseCluster(selection.cluster(), brokerOptions);
        if (canUseMetadataTopic()) {
            useSourceOfTruth(selection.cluster(), brokers);
        }
        CatalogueListing listing = selection.openListing(target());
        chosenClusters(selection.cluster()).forEach(id -> warnOfMissingRows(id, listing));
        CatalogueReader reader = new CatalogueReader(listing, context(), progress());
        run(reader);
        warnIfCopyIsIncomplete();
        if (reader.unreadableRows() > 0) {
            throw CommandException.refused("the result is incomplete, because "
                    + Formats.count(reader.unreadableRows(), "row") + " cannot be read; run 'shelfmark check'");
        }
    }

    /**
     * Whether Kafka's metadata topic has what the command needs. If not, the command gets the catalogue even if that is
     * outdated, which then counts as {@linkplain #mayLackRows missing rows}.
     */
    protected boolean canUseMetadataTopic() {
        return true;
    }

    private void warnOfMissingRows(String clusterId, CatalogueListing listing) {
        List<Problem> problems = target().status(clusterId)
                .whyRowsMayBeMissing(listing, (key, topic) -> topic.isEmpty() || filter().selects(key, topic));
        Statuses.print(
                clusterId,
                problems.stream()
                        .filter(problem -> !StoreHandle.isAlwaysShown(problem))
                        .toList(),
                err());
        if (!problems.isEmpty()) {
            noteMissingRows("until that is resolved, rows may be missing from the catalogue of cluster " + clusterId);
        }
        if (!canUseMetadataTopic()) {
            target().whyOutdated(clusterId, brokers)
                    .ifPresent(why -> noteMissingRows("the catalogue lacks the latest changes, because " + why));
        }
    }

    private void noteMissingRows(String warning) {
        mayLackRows = true;
        err().warning(warning);
        exitWith(ExitCode.REFUSED.code());
    }

    /** Whether the selected partitions may lack rows. The operator has been warned. */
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

    /** Returns the brokers, which the caller must not close; null if none of a chosen cluster are configured. */
    protected final @Nullable Brokers brokers() {
        return brokers;
    }

    protected final BrokerOptions brokerOptions() {
        return brokerOptions;
    }

    /** Whether the configured brokers, and so the rest of the configuration file, belong to a cluster that was not chosen. */
    protected final boolean isAboutAnotherCluster() {
        return selection.cluster().excludesBrokers();
    }

    /**
     * Returns a partition's version for scripts. JavaScript and jq 1.6 round numbers of this size, so it is a string, and its
     * fixed length makes it sort like the number.
     */
    public static String versionText(long version) {
        return ZeroPadded.of(version, ZeroPadded.LONG);
    }
}
