package dev.shelfmark.dynamodb;

import dev.shelfmark.dynamodb.connection.DynamoDbStoreConfig;
import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreProvider;
import java.net.URLClassLoader;
import org.apache.kafka.common.config.ConfigDef;

/** Provides the DynamoDB store under the name {@code dynamodb}. */
public final class DynamoDbStoreProvider implements StoreProvider {

    private static final ClassLoader STORE_LOADER = storeLoader();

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
        if (STORE_LOADER != getClass().getClassLoader()) {
            return providerOf(STORE_LOADER).open(context);
        }
        return new DynamoDbCatalogueStore(new DynamoDbTable(context), context.retention());
    }

    /**
     * Returns the class loader that isolates the store from the AWS SDKs of other plugins. If the plugin is on the
     * JVM's own class path, we cannot create such a loader, and rely on the relocated packages of the single jar
     * instead.
     */
    private static ClassLoader storeLoader() {
        ClassLoader own = DynamoDbStoreProvider.class.getClassLoader();
        // Compare names instead of using instanceof, because each loader has its own copy of StoreClassLoader.
        boolean isolated = StoreClassLoader.NAME.equals(own.getName());
        return own instanceof URLClassLoader plugin && !isolated ? new StoreClassLoader(plugin) : own;
    }

    private static StoreProvider providerOf(ClassLoader loader) {
        try {
            return loader.loadClass(DynamoDbStoreProvider.class.getName())
                    .asSubclass(StoreProvider.class)
                    .getConstructor()
                    .newInstance();
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot load the store from the plugin's jars", e);
        }
    }
}
