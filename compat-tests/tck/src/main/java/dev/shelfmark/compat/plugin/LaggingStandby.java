package dev.shelfmark.compat.plugin;

import dev.shelfmark.compat.harness.StoreHarness;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreListener;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Makes one real database the standby of another, for any store: it gets the same writes until replication stops, and
 * then takes over at the same address. The stores do not notice the switch, as behind a pooler.
 */
final class LaggingStandby {

    private static final Set<String> WRITES =
            Set.of("commit", "heartbeat", "initCatalogueId", "putBrokerRecord", "putRegistration");

    private final StoreHarness primary;
    private final StoreHarness standby;

    private boolean isReplicating = true;
    private boolean isPromoted;

    LaggingStandby(StoreHarness primary, StoreHarness standby) {
        this.primary = primary;
        this.standby = standby;
    }

    /** Opens a store that leads to the primary until the promotion. */
    CatalogueStore open(Retention retention, StoreListener listener) {
        CatalogueStore onPrimary = primary.open(retention, listener);
        CatalogueStore onStandby = standby.open(retention, StoreListener.NONE);

        return (CatalogueStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {CatalogueStore.class}, (proxy, method, arguments) -> {
                    try {
                        return route(onPrimary, onStandby, method, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getTargetException();
                    }
                });
    }

    private synchronized @Nullable Object route(
            CatalogueStore onPrimary, CatalogueStore onStandby, Method method, Object[] arguments)
            throws ReflectiveOperationException {
        String name = method.getName();

        if (name.equals("close") || (isReplicating && WRITES.contains(name))) {
            method.invoke(onStandby, arguments);
            return method.invoke(onPrimary, arguments);
        }
        return method.invoke(isPromoted && !name.equals("address") ? onStandby : onPrimary, arguments);
    }

    /** From now on the standby misses every write. */
    synchronized void stopReplication() {
        isReplicating = false;
    }

    /** From now on every request goes to the standby. */
    synchronized void promote() {
        isPromoted = true;
    }
}
