package dev.shelfmark.tool.support.cluster;

import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.tool.support.console.Formats;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The notice that read-only commands print when the catalogue is not the brokers' source of truth, so that its rows may
 * be outdated.
 */
public final class SourceOfTruthNotice {

    private SourceOfTruthNotice() {}

    /**
     * Returns the notice as whole sentences; empty if the catalogue is the cluster's source of truth.
     *
     * @param record empty if the cluster is not registered
     */
    public static Optional<String> of(String clusterId, Optional<ClusterRecord> record, Instant now) {
        if (record.isEmpty()) {
            return Optional.of(
                    "Cluster " + clusterId + " is not registered in this catalogue. Unless it has used"
                            + " Shelfmark before, Kafka's metadata topic is the source of truth, and the catalogue has no copy.");
        }
        Instant changedAt = record.get().changedAt();
        String since = Formats.time(changedAt);
        String age = Formats.duration(
                1000 * Math.max(1, Duration.between(changedAt, now).toSeconds()));
        String topicIsSource = "Kafka's metadata topic is the source of truth of cluster " + clusterId + ". ";
        return switch (record.get().state()) {
            case READY, DRAINING_TO_BRIDGED -> Optional.empty();
            case IMPORTING ->
                Optional.of(topicIsSource + "The catalogue has a copy from the last 'shelfmark migrate' since " + since
                        + ", which is up to " + age + " old and only complete if that import finished.");
            case DRAINING_TO_READY ->
                Optional.of(topicIsSource + "The catalogue has a copy from the cutover that began at " + since
                        + ", which is about " + age + " old.");
            case BRIDGED ->
                Optional.of(topicIsSource + "The catalogue has a copy from the rollback at " + since + ", which is "
                        + age + " old.");
            case RECOVERING ->
                Optional.of("Cluster " + clusterId + " has been in the state recovering since " + since
                        + ". No broker uses the catalogue, and its rows may be incomplete.");
        };
    }

    /**
     * Returns the notices for registered clusters.
     *
     * @param only the id of the only cluster to consider, or null for all
     */
    public static List<String> ofAll(List<ClusterRecord> clusters, @Nullable String only, Instant now) {
        return clusters.stream()
                .filter(cluster -> only == null || only.equals(cluster.clusterId()))
                .flatMap(cluster -> of(cluster.clusterId(), Optional.of(cluster), now).stream())
                .toList();
    }
}
