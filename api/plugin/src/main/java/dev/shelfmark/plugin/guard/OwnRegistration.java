package dev.shelfmark.plugin.guard;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.CoordinationState;

/**
 * The registration under this broker's id, as the current poll has read or written it. Several steps of one poll change
 * different parts of it, and each must build on the step before. Only the polling thread calls this class.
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

    /** Takes in a poll, before any step uses the registration. */
    void observe(CoordinationState coordination) {
        current = coordination.broker(broker.brokerId()).registration();
        serverId = coordination.server().id();
    }

    BrokerRegistration get() {
        return current;
    }

    /** Returns the id of the database server from which it was read. */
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
