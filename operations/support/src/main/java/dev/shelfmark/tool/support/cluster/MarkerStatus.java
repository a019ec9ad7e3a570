package dev.shelfmark.tool.support.cluster;

import dev.shelfmark.audit.status.Problem;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.BulkLoader.ImportPosition;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.ClusterLayout;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.TopicStatus.Presence;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;

/**
 * Says whether a cluster has the {@link CutoverMarker} that it needs, for commands such as {@code check} and
 * {@code repair}. Every ready cluster needs the marker. However, if there is no metadata topic, and the catalogue has
 * neither segments nor any trace of an import, nothing is at risk yet, and {@code init} may simply have run before the
 * first broker started. We report that case only as a note.
 *
 * @param text a sentence without a full stop, or empty if the marker is fine
 * @param whyExpires describes the retention that will delete a marker that may still be in place; otherwise null
 */
public record MarkerStatus(Kind kind, String text, @Nullable String whyExpires) {

    private MarkerStatus(Kind kind, String text) {
        this(kind, text, null);
    }

    /** What is known about the marker. */
    public enum Kind {
        /** The marker is in place, or is not needed. */
        FINE,
        /** The marker is missing, so a broker that starts with Kafka's own manager would delete tiered data. */
        MISSING,
        /** Reading the topic has failed. */
        UNREADABLE,
        /** There is no metadata topic, and nothing is tiered yet. {@code init} writes the marker. */
        NEVER_WRITTEN,
        /** We cannot tell, because the command lacks the brokers' address or a login that may read the topic. */
        NOT_CONFIGURED
    }

    private static final MarkerStatus FINE = new MarkerStatus(Kind.FINE, "");

    private static final MarkerStatus NO_TOPIC =
            missing("the topic " + MetadataTopic.NAME + " was deleted, or never created");

    private static final MarkerStatus NEVER_WRITTEN = new MarkerStatus(
            Kind.NEVER_WRITTEN,
            "there is no cutover marker, so a broker that starts without the plugin could delete tiered data. Run"
                    + " 'shelfmark init' to write the marker (docs/guides/migration.md#the-cutover-marker)");

    /**
     * Whether a cluster should have the marker. It is not expected during a rollback, which appends records after the
     * marker and finally deletes it.
     */
    public static boolean isExpected(ClusterRecord cluster) {
        return cluster.state() == ClusterState.READY && !cluster.preparingRollback();
    }

    /**
     * Examines a cluster's marker, or reports it as fine if none {@linkplain #isExpected is expected}.
     *
     * @param brokers null if none are configured, or if they belong to another cluster
     */
    public static MarkerStatus read(
            StoreAdministration administration,
            CatalogueListing listing,
            ClusterRecord cluster,
            @Nullable Brokers brokers) {
        if (!isExpected(cluster)) {
            return FINE;
        }
        MarkerStatus status = readInAnyState(administration, listing, cluster.clusterId(), brokers);
        // A rollback may have begun since the caller read the record.
        boolean isOutdated = status.kind == Kind.MISSING
                && administration
                        .cluster(cluster.clusterId())
                        .filter(MarkerStatus::isExpected)
                        .isEmpty();
        return isOutdated ? FINE : status;
    }

    /** Examines the marker as if the cluster were ready. */
    public static MarkerStatus readInAnyState(
            StoreAdministration administration, CatalogueListing listing, String clusterId, @Nullable Brokers brokers) {
        if (brokers == null) {
            return hasTiered(administration, listing, clusterId)
                    ? notConfigured("no brokers of this cluster are named")
                    : FINE;
        }
        try {
            ClusterLayout layout = brokers.layout();
            Optional<ClusterLayout.Topic> topic = layout.metadataTopic();
            if (topic.isPresent()) {
                return ofTopic(brokers, topic.get());
            }
            if (layout.metadataTopicPresence() != Presence.GONE) {
                return lacks("Describe");
            }
            return hasTiered(administration, listing, clusterId) ? NO_TOPIC : NEVER_WRITTEN;
        } catch (CommandException e) {
            return unreadable(String.valueOf(e.getMessage()));
        }
    }

    private static boolean hasTiered(StoreAdministration administration, CatalogueListing listing, String clusterId) {
        for (ListedPartition partition : listing.partitions(clusterId).onUnreadable(reportedByCheck -> {})) {
            if (partition.liveSegments() > 0) {
                return true;
            }
        }
        return !importedTopicIds(administration, clusterId).isEmpty();
    }

    /** Returns the ids of the metadata topics that imports have read. A broker's login sees none. */
    static Set<String> importedTopicIds(StoreAdministration administration, String clusterId) {
        try {
            return administration.importPositions(clusterId).values().stream()
                    .map(ImportPosition::sourceId)
                    .collect(Collectors.toSet());
        } catch (StoreException.AccessDenied e) {
            return Set.of();
        }
    }

    private static MarkerStatus ofTopic(Brokers brokers, ClusterLayout.Topic described) {
        if (described.settings() == null) {
            return lacks("DescribeConfigs");
        }
        if (!described.hasLeaders()) {
            return unreadable("a partition of " + MetadataTopic.NAME
                    + " has no leader (docs/guides/blocked-migration.md#replace-the-topic)");
        }
        MetadataTopic topic = brokers.metadataTopic().describe().orElse(null);
        if (topic == null) {
            return NO_TOPIC;
        }
        boolean mayRead = described.allowed().contains(AclOperation.READ);
        // Without Read, we can still spot empty partitions, as left by retention or by recreating the topic.
        long unmarked = mayRead
                ? topic.partitions().size() - CutoverMarker.count(brokers, topic)
                : topic.partitions().stream()
                        .filter(offsets -> offsets.start() == offsets.end())
                        .count();
        if (unmarked > 0) {
            return missing("it is not the last record in " + Formats.count(unmarked, "partition") + " of "
                    + MetadataTopic.NAME);
        }
        MarkerStatus status = mayRead ? FINE : lacks("Read");
        return new MarkerStatus(
                status.kind,
                status.text,
                MetadataTopic.whyRecordsExpire(topic.settings()).orElse(null));
    }

    /** Returns what an operator should know about the marker; empty if it is fine. */
    public Optional<Problem> problem() {
        if (whyExpires != null) {
            return Optional.of(Problem.of(
                    Problem.Kind.EXPIRING_MARKER,
                    "the cutover marker will expire, because " + whyExpires,
                    "set retention.ms and retention.bytes of " + MetadataTopic.NAME + " to -1"));
        }
        return switch (kind) {
            case FINE -> Optional.empty();
            case MISSING ->
                Optional.of(Problem.of(
                        Problem.Kind.MISSING_MARKER,
                        text,
                        "run 'shelfmark repair --yes', and do not start any broker with its old settings"));
            case UNREADABLE -> Optional.of(Problem.of(Problem.Kind.NOT_EXAMINED, text, ""));
            case NEVER_WRITTEN, NOT_CONFIGURED -> Optional.of(Problem.of(Problem.Kind.NOTE, text, ""));
        };
    }

    /** Returns the status of a marker that could not be examined because of a failure. */
    public static MarkerStatus unreadable(String why) {
        return new MarkerStatus(Kind.UNREADABLE, "the cutover marker could not be examined: " + why);
    }

    private static MarkerStatus missing(String why) {
        return new MarkerStatus(Kind.MISSING, "the cutover marker is missing: " + why);
    }

    private static MarkerStatus lacks(String acl) {
        return notConfigured("this login lacks " + acl + " on the topic " + MetadataTopic.NAME + ". " + Acls.ADVICE);
    }

    private static MarkerStatus notConfigured(String why) {
        return new MarkerStatus(Kind.NOT_CONFIGURED, "the cutover marker was not examined, because " + why);
    }
}
