package dev.shelfmark.tool.clean;

import com.google.common.collect.Lists;
import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.audit.status.QuarantineStatus;
import dev.shelfmark.audit.status.StateMeaning;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.check.CheckSession;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.storage.bucket.Bucket;
import dev.shelfmark.tool.storage.bucket.SegmentName;
import dev.shelfmark.tool.storage.bucket.StoredObject;
import dev.shelfmark.tool.support.cli.Workers;
import dev.shelfmark.tool.support.console.Shell;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Deletes the objects in a plan, after checking again that it is safe to do so.
 *
 * <p>Once for each batch of up to 200 segments, we check the clusters' states, and read their
 * quarantines. For each segment, we then check that no cluster has a live row for it or had quarantined its partition
 * when the batch began, and finally that its objects have not changed.
 */
final class ObjectDeleter {

    /** The number of segments between two checks of the clusters' states. */
    private static final int BATCH = 200;

    private final CheckSession session;
    private final CleanScope scope;
    private final Bucket bucket;
    private final Workers requests;

    ObjectDeleter(CheckSession session, CleanScope scope, Bucket bucket, Workers requests) {
        this.session = session;
        this.scope = scope;
        this.bucket = bucket;
        this.requests = requests;
    }

    /**
     * Returns the quarantines of every cluster in the catalogue, by cluster id. Fails if our own cluster is not in
     * the scope's state, if another one is not ready, or if brokers refuse the catalogue.
     *
     * <p>Another cluster may also be bridged. Its rows are outdated then, but it has no objects under this cluster's
     * topic ids, unless the catalogue lists such a topic under both clusters, in which case the rules spare its objects.
     *
     * @param hasUnknownTopics whether objects of unknown topics are to go, which a bridged cluster may have created
     */
    static Map<String, QuarantineStatus> requireTrustedClusters(
            CheckSession session, CleanScope scope, boolean hasUnknownTopics) {
        String own = Objects.requireNonNull(session.brokers()).clusterId();

        Map<String, QuarantineStatus> statuses = new HashMap<>();
        for (ClusterRecord cluster : session.listing().clusters()) {
            String id = cluster.clusterId();
            ClusterStatus status = session.store().status(id);
            boolean isBeside = status.state() == ClusterState.BRIDGED && !id.equals(own);
            ClusterState expected = id.equals(own) ? scope.state() : ClusterState.READY;
            if (status.state() == ClusterState.RECOVERING && cluster.condition() == CatalogueCondition.REPLACED) {
                throw replaced(id);
            } else if (isBeside && hasUnknownTopics) {
                throw CommandException.refused(
                        "cluster " + id + " is bridged, so the objects of unknown topics may be its"
                                + " own, and nothing more is deleted. Make a plan without --include "
                                + FindingType.OBJECT_OF_UNKNOWN_TOPIC);
            } else if (status.state() != expected && !isBeside) {
                throw untrusted(
                        id,
                        expected == ClusterState.BRIDGED
                                ? "is no longer bridged"
                                : "is " + StateMeaning.name(status.state()));
            } else if (status.refusals().isCatalogueRefused()) {
                throw untrusted(id, "has brokers that refuse the catalogue");
            }
            statuses.put(id, status.quarantines());
        }
        return statuses;
    }

    private static CommandException untrusted(String cluster, String why) {
        return CommandException.refused("cluster " + cluster + " " + why
                + ", so the catalogue may be missing the rows of objects that are still needed, and"
                + " nothing more is deleted. To see the next step, run: shelfmark state --cluster="
                + Shell.quote(cluster));
    }

    private static CommandException replaced(String cluster) {
        return CommandException.refused("the catalogue still has cluster " + cluster
                        + ", which a restore has replaced, so nothing more is deleted")
                .withSteps(List.of("Once 'shelfmark restore finish' has succeeded, remove that cluster's rows, and then"
                        + " run this command again:\nshelfmark state delete -- " + Shell.quote(cluster)));
    }

    /**
     * Deletes the objects of these findings, skipping any segment that has changed since the plan was made.
     *
     * @param deleted receives each finding whose objects were deleted
     */
    void delete(List<Finding> findings, Consumer<Finding> deleted) {
        for (List<Finding> batch : Lists.partition(findings, BATCH)) {
            Map<String, QuarantineStatus> clusters = requireTrustedClusters(
                    session,
                    scope,
                    batch.stream().anyMatch(finding -> finding.kind() == FindingType.OBJECT_OF_UNKNOWN_TOPIC));
            for (Finding finding : batch) {
                SegmentName name = finding.objects().name();
                if (clusters.entrySet().stream()
                        .noneMatch(cluster -> mayNeed(cluster.getKey(), cluster.getValue(), name))) {
                    requests.start(() -> deleteUnchanged(finding), done -> done.ifPresent(deleted));
                }
            }
            requests.finish();
        }
    }

    /** Whether a cluster has a live row for a segment, or may have lost that row, as a quarantine would suggest. */
    private boolean mayNeed(String cluster, QuarantineStatus quarantineStatus, SegmentName name) {
        PartitionKey key = new PartitionKey(cluster, name.topicId(), name.partition());
        AtomicBoolean live = new AtomicBoolean();
        scope.listing()
                .read(
                        key,
                        new Selection.ById(Set.of(name.segmentId())),
                        row -> live.set(row.state().live()));
        // A quarantine ends at a version of the catalogue, which a copy of the metadata topic does not know.
        return live.get()
                || !quarantineStatus.readQuarantines(session.listing(), key).isEmpty();
    }

    /**
     * Deletes a segment's objects, unless one of them is new or has been rewritten, which means that somebody is
     * uploading the segment or rebuilding its row.
     */
    private Optional<Finding> deleteUnchanged(Finding finding) {
        List<StoredObject> planned = CleanPlan.entries(finding.objects());
        List<StoredObject> current =
                CleanPlan.entries(bucket.segmentOf(planned.get(0).key()));
        if (!planned.containsAll(current)) {
            return Optional.empty();
        }
        current.forEach(object -> bucket.delete(object.key()));
        return Optional.of(finding);
    }
}
