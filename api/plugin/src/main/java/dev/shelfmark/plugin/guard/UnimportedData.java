package dev.shelfmark.plugin.guard;

import dev.shelfmark.plugin.broker.LogDirectories;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.ClusterState.SourceOfTruth;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Notices that {@code init} was run in the place of {@code migrate}: the catalogue was registered as new, and a broker
 * that has never used it has tiered data already. Such a broker keeps tiered storage paused, so that the catalogue stays empty and can
 * still be imported.
 */
final class UnimportedData {

    private final BrokerIdentity broker;
    private final LogDirectories logDirectories;

    UnimportedData(BrokerIdentity broker, LogDirectories logDirectories) {
        this.broker = broker;
        this.logDirectories = logDirectories;
    }

    /**
     * Returns why the broker must not use the catalogue, or empty if it may.
     *
     * @param seen the broker's checkpoint, or null if it has none
     */
    Optional<String> objection(@Nullable CatalogueCheckpoint seen, Observation now) {
        if (!now.cluster().registeredAsNew() || hasUsedCatalogue(seen, now)) {
            return Optional.empty();
        }
        return evidence(seen)
                .map(evidence ->
                        "cluster " + broker.clusterId() + " was registered as new and never imported, but " + evidence
                                + "; if this is the right database, run 'shelfmark migrate'. If that refuses, set the cluster to"
                                + " restoring and recover it: docs/guides/migration.md#metadata-is-missing");
    }

    /** The registration answers for a broker that has lost its checkpoint. */
    private boolean hasUsedCatalogue(@Nullable CatalogueCheckpoint seen, Observation now) {
        return (seen != null && seen.authoritative())
                || now.coordination().broker(broker.brokerId()).registration().state() != BrokerRegistration.State.NONE;
    }

    private Optional<String> evidence(@Nullable CatalogueCheckpoint seen) {
        if (seen != null && seen.source() == SourceOfTruth.TOPIC) {
            return Optional.of("this broker was using Kafka's metadata topic until now");
        }
        try {
            int tiered = logDirectories.countTieredLogs();
            return tiered == 0 ? Optional.empty() : Optional.of(tiered + " logs of this broker have tiered data");
        } catch (IOException | RuntimeException e) {
            // Kafka may be deleting a log. The next poll looks again.
            return Optional.of("the logs of this broker cannot be read (" + e + ")");
        }
    }
}
