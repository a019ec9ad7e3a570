package dev.shelfmark.tool.support.cli;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.audit.status.Problem;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.PacedListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.tool.support.cluster.ClusterRecords;
import dev.shelfmark.tool.support.cluster.OutdatedCatalogue;
import dev.shelfmark.tool.support.cluster.Statuses;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;

/**
 * The store that a configuration file names, or the {@link TopicCopy} that stands in for it. The store is opened on
 * first use and stays open until the command ends, so callers must not close anything. Not thread-safe.
 */
public final class StoreHandle {

    private final String name;
    private final Supplier<CatalogueStore> opener;
    private final @Nullable TopicCopy copy;
    private final Retention retention;
    private final ToolContext context;
    private final Messages err;
    private @Nullable CatalogueStore store;
    private @Nullable StoreHandle outdated;
    private boolean warned;

    /** @param outdated the store for which the copy stands in, which this handle then owns; null if there is none */
    StoreHandle(TopicCopy copy, @Nullable StoreHandle outdated, ToolContext context, Messages err) {
        this(MetadataTopic.NAME, copy::store, copy, Retention.NONE, context, err);
        this.outdated = outdated;
    }

    StoreHandle(
            String name,
            Supplier<CatalogueStore> opener,
            @Nullable TopicCopy copy,
            Retention retention,
            ToolContext context,
            Messages err) {
        this.name = name;
        this.opener = opener;
        this.copy = copy;
        this.retention = retention;
        this.context = context;
        this.err = err;
    }

    /** Returns the store's name, such as {@code jdbc}. */
    public String storeName() {
        return name;
    }

    /** Returns the administration of a store that may have no schema yet. */
    public StoreAdministration schemaAdministration() {
        return store().administration();
    }

    /** Returns the administration, whose changes need the schema owner's privileges, and warns of refusals. */
    public StoreAdministration administration() {
        warnOfRefusals();
        return schemaAdministration();
    }

    /**
     * Prints a warning for each cluster whose catalogue is refused by its brokers or read-only. Only the first call has any effect.
     */
    public void warnOfRefusals() {
        if (!warned) {
            for (ClusterStatus status : statuses()) {
                Statuses.print(
                        status.clusterId(),
                        status.problems().stream()
                                .filter(StoreHandle::isAlwaysShown)
                                .toList(),
                        err);
            }
        }
    }

    /** Whether every command that uses the store shows this problem. */
    public static boolean isAlwaysShown(Problem problem) {
        return problem.kind() == Problem.Kind.REFUSED || problem.kind() == Problem.Kind.READ_ONLY;
    }

    /**
     * Reads the status of each cluster. This turns off {@link #warnOfRefusals}, so the caller must show the problems.
     */
    public List<ClusterStatus> statuses() {
        warned = true;
        return ClusterStatus.readAll(schemaAdministration(), context.now());
    }

    /** Reads the status of one cluster, without asking Kafka. */
    public ClusterStatus status(String clusterId) {
        return ClusterStatus.read(administration(), clusterId, context.now());
    }

    /** Returns access to the cluster records, which stamps each change with the command's user and the time. */
    public ClusterRecords clusters() {
        return new ClusterRecords(administration(), context.clock(), context.user());
    }

    /**
     * Returns the store, whose commits need a broker's privileges. As on a broker, they keep deleted segments and
     * history for as long as the file's {@code deleted.segments.retention.ms} and {@code history.retention.ms} say.
     */
    public CatalogueStore store() {
        if (store == null) {
            try {
                store = opener.get();
                store.connectionWarning().ifPresent(err::warning);
            } catch (ConfigException e) {
                throw CommandException.usage("the store's settings are inconsistent: " + e.getMessage(), e);
            }
        }
        return store;
    }

    /** Returns how long deleted segments and history are kept, according to the file. */
    public Retention retention() {
        return retention;
    }

    /** Returns the listings, which need an auditor's privileges. */
    public CatalogueListing listing() {
        return copy == null ? store().listing() : copy;
    }

    /** Returns the listings, throttled to leave capacity for the brokers if they come from a database. */
    public CatalogueListing pacedListing() {
        return copy == null ? PacedListing.of(listing()) : copy;
    }

    /** Returns the copy of Kafka's metadata topic if the command reads that instead of a catalogue. */
    public Optional<TopicCopy> copy() {
        return Optional.ofNullable(copy);
    }

    /** Returns the store for which the {@link #copy} stands in. Its rows are outdated, but brokers still report to it. */
    public Optional<StoreHandle> outdated() {
        return Optional.ofNullable(outdated);
    }

    /** Returns why this store's rows of a cluster are outdated, as {@link OutdatedCatalogue#why} does. */
    public Optional<String> whyOutdated(String clusterId, @Nullable Brokers brokers) {
        Brokers own = brokers != null && brokers.clusterId().equals(clusterId) ? brokers : null;

        return OutdatedCatalogue.why(status(clusterId), administration(), listing(), own);
    }

    /** Closes the store. Only the code that created the handle should call this. */
    public void close() {
        copy().ifPresent(TopicCopy::close);
        outdated().ifPresent(StoreHandle::close);
        Optional.ofNullable(store).ifPresent(CatalogueStore::close);
    }
}
