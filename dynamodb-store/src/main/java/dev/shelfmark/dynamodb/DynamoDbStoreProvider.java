package dev.shelfmark.dynamodb;

import dev.shelfmark.dynamodb.connection.DynamoDbStoreConfig;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreProvider;
import org.apache.kafka.common.config.ConfigDef;

/** Provides the DynamoDB store under the name {@code dynamodb}. */
public final class DynamoDbStoreProvider implements StoreProvider {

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
        return new DynamoDbCatalogueStore(new DynamoDbTable(context), context.retention());
    }
}
