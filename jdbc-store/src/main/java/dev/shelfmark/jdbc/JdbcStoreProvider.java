package dev.shelfmark.jdbc;

import dev.shelfmark.jdbc.connection.JdbcStoreConfig;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreProvider;
import org.apache.kafka.common.config.ConfigDef;

/** Provides the PostgreSQL store under the name {@code jdbc}. */
public final class JdbcStoreProvider implements StoreProvider {

    @Override
    public String name() {
        return "jdbc";
    }

    @Override
    public ConfigDef configDef() {
        return JdbcStoreConfig.definition();
    }

    @Override
    public CatalogueStore open(StoreContext context) {
        return new JdbcCatalogueStore(context);
    }
}
