package dev.shelfmark.dynamodb;

import dev.shelfmark.dynamodb.connection.DynamoDbClients;
import dev.shelfmark.dynamodb.connection.DynamoDbStoreConfig;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.store.admin.StoreAdministration;
import org.apache.kafka.common.config.ConfigDef;

/** Provides the DynamoDB store under the name {@code dynamodb}. */
public final class DynamoDbStoreProvider implements StoreProvider {

    /** Called by {@link java.util.ServiceLoader}. */
    public DynamoDbStoreProvider() {}

    @Override
    public String name() {
        return "dynamodb";
    }

    @Override
    public ConfigDef configDef() {
        return DynamoDbStoreConfig.DEFINITION;
    }

    @Override
    public CatalogueStore open(StoreContext context) {
        DynamoDbStoreConfig config = new DynamoDbStoreConfig(context.config());
        return DynamoDbCatalogueStore.open(config, context, DynamoDbClients.of(config, context.applicationName()));
    }

    @Override
    public StoreAdministration administration(StoreContext context) {
        DynamoDbStoreConfig config = new DynamoDbStoreConfig(context.config());
        return DynamoDbAdministration.open(config, context, DynamoDbClients.of(config, context.applicationName()));
    }
}
