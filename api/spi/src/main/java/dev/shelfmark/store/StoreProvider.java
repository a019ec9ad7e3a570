package dev.shelfmark.store;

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
     * Opens a store with the privileges of the configured login. Returns at once and connects on the first call.
     *
     * @throws org.apache.kafka.common.config.ConfigException if settings contradict each other
     */
    CatalogueStore open(StoreContext context);
}
