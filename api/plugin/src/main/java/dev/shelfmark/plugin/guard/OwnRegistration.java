package dev.shelfmark.plugin.guard;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.CoordinationState;

/**
 * The current value of the registration under this broker's id. Several steps of a poll change different parts of the
 * registration, so they share this copy to avoid undoing each other's writes. Only the polling thread calls this class.
 */
final class OwnRegistration {

    private final CatalogueStore store;
    private final BrokerIdentity broker;
    private BrokerRegistration current = BrokerRegistration.NONE;
    private String serverId = "";

    OwnRegistration(CatalogueStore store, BrokerIdentity broker) {
        this.store = store;
        this.broker = broker;
    }

    /** Loads the registration from a poll. Call this before any step uses it. */
    void observe(CoordinationState coordination) {
        current = coordination.broker(broker.brokerId()).registration();
        serverId = coordination.server().id();
    }

    BrokerRegistration get() {
        return current;
    }

    /** Returns the id of the database server from which the registration was read. */
    String serverId() {
        return serverId;
    }

    void write(BrokerRegistration next) {
        if (!next.equals(current)) {
            store.putRegistration(broker.clusterId(), broker.brokerId(), next);
            current = next;
        }
    }
}
