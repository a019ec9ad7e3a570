package dev.shelfmark.plugin.guard;

import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.CoordinationState;
import java.time.Instant;

/**
 * What one poll read from the database.
 *
 * @param address the catalogue's address, according to this broker's settings
 * @param serverChanges the store's count of server changes during the read
 * @param at the time of the poll, by the store's clock
 */
record Observation(
        ClusterRecord cluster, CoordinationState coordination, String address, long serverChanges, Instant at) {}
