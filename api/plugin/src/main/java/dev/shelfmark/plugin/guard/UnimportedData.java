package dev.shelfmark.plugin.guard;

import dev.shelfmark.plugin.broker.LogDirectories;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.ClusterState.SourceOfTruth;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Detects that someone has run {@code init} instead of {@code migrate}. In that case the catalogue is registered as
 * new, although a broker that has never used it already has tiered data. Such a broker keeps tiered storage paused, so
 * that the catalogue stays empty and the import is still possible.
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
        if (seen != null && seen.source() == SourceOfTruth.TOPIC) {
            return Optional.of(neverImported("this broker was using Kafka's metadata topic until now"));
        }
        try {
            int tiered = logDirectories.countTieredLogs();
            return tiered == 0
                    ? Optional.empty()
                    : Optional.of(neverImported(tiered + " logs of this broker have tiered data"));
        } catch (IOException | RuntimeException e) {
            // Kafka may be in the middle of deleting a log, so stay paused and let the next poll look again.
            return Optional.of("cluster " + broker.clusterId() + " was registered as new, but this broker cannot check"
                    + " that it has no tiered data from before, because Kafka's files cannot be read (" + e + "). If a"
                    + " file's format stays unknown, use a Kafka that passes bin/test-kafka:"
                    + " docs/design/kafka-assumptions.md#test-your-kafka");
        }
    }

    private String neverImported(String evidence) {
        return "cluster " + broker.clusterId() + " was registered as new and never imported, but " + evidence
                + "; if this is the right database, run 'shelfmark migrate'. If that refuses, set the cluster to"
                + " recovering and recover it: docs/guides/blocked-migration.md#metadata-is-missing";
    }

    /** Even if the broker has lost its checkpoint, its registration still shows that it has used the catalogue. */
    private boolean hasUsedCatalogue(@Nullable CatalogueCheckpoint seen, Observation now) {
        return (seen != null && seen.authoritative())
                || now.coordination().broker(broker.brokerId()).registration().state() != BrokerRegistration.State.NONE;
    }
}
