package dev.shelfmark.tool.cli;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.cluster.ClusterRecords;
import dev.shelfmark.tool.cluster.Refusals;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;

/**
 * The store that a configuration file names. Each of its interfaces is opened at the first call, and
 * stays open until the command ends: callers close nothing. Not thread-safe.
 */
public final class Target {

    // The command never purges: brokers do, with their own retention. Zero means that it records no history.
    private static final Retention NO_PURGE = new Retention(Duration.ofDays(36_500), Duration.ZERO);

    private final StoreProvider provider;
    private final Map<String, Object> settings;
    private final Retention retention;
    private final ToolContext context;
    private final PrintWriter err;
    private @Nullable StoreAdministration administration;
    private @Nullable CatalogueStore store;
    private @Nullable CatalogueListing listing;
    private boolean recording;
    private boolean warned;

    Target(
            StoreProvider provider,
            Map<String, Object> settings,
            Retention retention,
            ToolContext context,
            PrintWriter err) {
        this.provider = provider;
        this.settings = settings;
        this.retention = retention;
        this.context = context;
        this.err = err;
    }

    /** Opens the administration of a store that may have no schema yet. */
    public StoreAdministration schemaAdministration() {
        if (administration == null) {
            administration = opened(provider::administration, NO_PURGE);
        }
        return administration;
    }

    /** Opens the administration, whose changes need the schema owner's rights, and warns of refusals. */
    public StoreAdministration administration() {
        warnOfRefusals();
        return schemaAdministration();
    }

    /** Says once in a command which catalogues their brokers refuse. */
    public void warnOfRefusals() {
        if (!warned) {
            warned = true;
            Refusals.warn(schemaAdministration(), err);
        }
    }

    public ClusterRecords clusters() {
        return new ClusterRecords(administration(), context.clock(), context.user());
    }

    /** Opens the store, which needs a broker's rights. Commits record no history. */
    public CatalogueStore store() {
        return store(false);
    }

    /**
     * Opens the store to change it as brokers do. Deleted segments and history are kept for the file's
     * {@code deleted.segments.retention.ms} and {@code history.retention.ms}, or their defaults.
     */
    public CatalogueStore recordingStore() {
        return store(true);
    }

    private CatalogueStore store(boolean withHistory) {
        if (store == null) {
            store = opened(provider::open, withHistory ? retention : NO_PURGE);
            recording = withHistory;
        } else if (recording != withHistory) {
            throw new IllegalStateException("a command opens the store either with history or without");
        }
        return store;
    }

    /** Opens the listings, which need an auditor's rights. They share the connections of a store that is open. */
    public CatalogueListing listing() {
        if (listing == null) {
            listing = store == null ? opened(provider::listing, NO_PURGE) : store.listing();
        }
        return listing;
    }

    private <T> T opened(Function<StoreContext, T> opening, Retention kept) {
        try {
            return opening.apply(new StoreContext(settings, kept, "shelfmark-command", StoreListener.NONE));
        } catch (ConfigException e) {
            throw ToolFailure.usage("the store's settings are inconsistent: " + e.getMessage(), e);
        }
    }

    void close() {
        Optional.ofNullable(listing).ifPresent(CatalogueListing::close);
        Optional.ofNullable(store).ifPresent(CatalogueStore::close);
        Optional.ofNullable(administration).ifPresent(StoreAdministration::close);
    }
}
