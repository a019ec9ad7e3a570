package dev.shelfmark.tool.support.cli;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Chooses the cluster that a command is about: the one that the operator names, or else that of the brokers. */
public final class ClusterOption {
    private static final String ALL = "all";

    @Option(
            names = "--cluster",
            converter = ClusterId.class,
            paramLabel = "ID",
            description = "The id of the Kafka cluster, or " + ALL + ". The default is the cluster of the configured"
                    + " brokers, and without brokers every cluster in the catalogue.")
    private @Nullable String named;

    private @Nullable String ofBrokers;

    /** Tells this option to which cluster the configured brokers belong. */
    public void defaultTo(String clusterOfBrokers) {
        ofBrokers = clusterOfBrokers;
    }

    /** Returns the id of the chosen cluster, or null for all clusters. */
    public @Nullable String id() {
        if (isAll()) {
            return null;
        }
        return named == null ? ofBrokers : named;
    }

    /** Whether the operator has asked for all clusters, whatever the brokers are. */
    public boolean isAll() {
        return ALL.equals(named);
    }

    public boolean includes(String clusterId) {
        return id() == null || clusterId.equals(id());
    }

    /** Whether brokers are configured, but belong to another cluster than the chosen one. */
    public boolean excludesBrokers() {
        return ofBrokers != null && !includes(ofBrokers);
    }
}
