package dev.shelfmark.store;

import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import org.apache.kafka.common.config.ConfigDef;

/** The entry point of a back end, found by {@link java.util.ServiceLoader}. Stateless. */
public interface StoreProvider {

    /** Returns the name by which {@code rlmm.config.store} selects the store, for example {@code jdbc}. */
    String name();

    /**
     * Returns the store's settings. Every name has the prefix {@code name() + "."}, and secrets have the type PASSWORD.
     */
    ConfigDef configDef();

    /**
     * Opens a store with the rights of a broker. Returns at once and connects at the first call.
     *
     * @throws org.apache.kafka.common.config.ConfigException if settings contradict each other
     */
    CatalogueStore open(StoreContext context);

    /** Opens the operations that need the rights of the schema's owner. Returns at once, like {@link #open}. */
    StoreAdministration administration(StoreContext context);

    /** Opens the listings that need the rights of an auditor. Returns at once, like {@link #open}. */
    default CatalogueListing listing(StoreContext context) {
        return open(context).listing();
    }
}
