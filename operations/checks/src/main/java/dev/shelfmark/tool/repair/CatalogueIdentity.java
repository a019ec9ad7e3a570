package dev.shelfmark.tool.repair;

import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.DatabaseServer;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Tracks which catalogue a recovery is working on: the catalogue's id, and the database server that receives the
 * recovery's writes.
 */
final class CatalogueIdentity {

    private final StoreAdministration administration;
    private final String clusterId;
    private final DatabaseServer server;

    /** Remembers the current server, and gives the catalogue an id if it has none. */
    CatalogueIdentity(StoreAdministration administration, String clusterId) {
        this.administration = administration;
        this.clusterId = clusterId;
        if (administration.coordination(clusterId).isEmpty()) {
            // The server is only reported once the catalogue has an id. It does not matter if a broker creates it
            // first.
            administration.replaceCatalogueId(clusterId, Optional.empty(), TextualId.of(UUID.randomUUID()), Set.of());
        }
        this.server = read().server();
    }

    /** Fails if the database has failed over since the recovery began. */
    void requireSameServer() {
        if (server.differsFrom(read().server())) {
            throw failedOver();
        }
    }

    /**
     * Gives the catalogue a new id, which tells brokers to forget what they have seen under the old one.
     *
     * @param expectedByBrokers additional ids that the new one replaces, for example the id of a lost database
     * @return false if somebody else has changed the id in the meantime
     */
    boolean replaceId(Collection<String> expectedByBrokers) {
        CoordinationState coordination = read();
        Set<String> replaced = new TreeSet<>(expectedByBrokers);
        replaced.add(coordination.catalogueId());
        replaced.addAll(coordination.replaces());
        return administration.replaceCatalogueId(
                clusterId, Optional.of(coordination.catalogueId()), TextualId.of(UUID.randomUUID()), replaced);
    }

    private CoordinationState read() {
        return administration.coordination(clusterId).orElseThrow(CatalogueIdentity::failedOver);
    }

    private static CommandException failedOver() {
        return CommandException.refused(
                "tiered storage remains paused, because the database has failed over during the repair;"
                        + " run this again");
    }
}
