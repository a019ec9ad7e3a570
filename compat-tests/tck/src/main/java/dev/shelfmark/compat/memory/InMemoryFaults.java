package dev.shelfmark.compat.memory;

import dev.shelfmark.compat.harness.Faults;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Set;

/** Simulates network faults for a store that has no network. Each call counts as one request. */
final class InMemoryFaults extends Faults {

    private static final Set<String> LOCAL = Set.of(
            "maxSegmentsPerCommit",
            "address",
            "connectionWarning",
            "listing",
            "close",
            "serverChanges",
            "toString",
            "hashCode",
            "equals");
    private static final Set<String> WRITES =
            Set.of("commit", "heartbeat", "begin", "putBrokerRecord", "putRegistration");

    private final CatalogueStore store;
    private final Duration callLimit;
    private volatile boolean refusing;
    private volatile boolean closed;

    InMemoryFaults(CatalogueStore store, Duration callLimit) {
        this.store = store;
        this.callLimit = callLimit;
    }

    /** Returns the store with the faults in front of it. */
    CatalogueStore store() {
        Class<?>[] interfaces = {CatalogueStore.class};
        return (CatalogueStore) Proxy.newProxyInstance(getClass().getClassLoader(), interfaces, this::call);
    }

    private Object call(Object unusedProxy, Method method, Object[] arguments) throws Throwable {
        closed |= method.getName().equals("close");
        try {
            return LOCAL.contains(method.getName()) ? method.invoke(store, arguments) : request(method, arguments);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StoreException.Unavailable(method.getName() + ": interrupted", e);
        }
    }

    private Object request(Method method, Object[] arguments)
            throws ReflectiveOperationException, InterruptedException {
        String what = method.getName() + (arguments == null ? "" : " of " + arguments[0]);
        Single fault = requestBegins();
        if (refusing || fault == Single.CUT_BEFORE) {
            throw new StoreException.Unavailable(
                    what + (refusing ? ": connection refused" : ": connection lost"), null);
        }
        if (letPass(true, callLimit, () -> closed)) {
            Object answer = method.invoke(store, arguments);
            if (fault != Single.SWALLOW_ANSWER) {
                return answer;
            }
        }
        throw WRITES.contains(method.getName())
                ? new StoreException.OutcomeUnknown(what + ": no answer", null)
                : new StoreException.Unavailable(what + ": no answer", null);
    }

    @Override
    public void close() {
        closed = true;
    }

    @Override
    public void refuse() {
        refusing = true;
    }

    @Override
    public void cut() {
        // A call has no connection that outlives it.
    }

    @Override
    public void heal() {
        refusing = false;
        super.heal();
    }
}
