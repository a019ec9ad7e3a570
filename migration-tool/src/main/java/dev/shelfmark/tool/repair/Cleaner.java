package dev.shelfmark.tool.repair;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.bucket.Bucket;
import dev.shelfmark.tool.bucket.SegmentName;
import dev.shelfmark.tool.cli.console.Human;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.cluster.Refusals;
import dev.shelfmark.tool.cluster.StateMeaning;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/** Deletes the objects of a plan. Right before, it looks again at the clusters, at each segment's rows and at its objects. */
final class Cleaner {

    private final Survey.Sources sources;
    private final Bucket bucket;
    private final Requests requests;
    private final AtomicLong objects = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong kept = new AtomicLong();

    Cleaner(Survey.Sources sources, Bucket bucket, Requests requests) {
        this.sources = sources;
        this.bucket = bucket;
        this.requests = requests;
    }

    /** Fails unless the catalogue can say for each of its clusters which topics it has. */
    void requireWholeCatalogue() {
        for (String cluster : readyClusters()) {
            sources.listing()
                    .partitions(cluster)
                    .onUnreadable(row -> {
                        throw untrusted(cluster, "has the unreadable partition " + row.id());
                    })
                    .forEach(readable -> {});
        }
    }

    private List<String> readyClusters() {
        List<ClusterRecord> clusters = sources.listing().clusters();
        for (ClusterRecord cluster : clusters) {
            if (cluster.state() != ClusterState.READY) {
                throw untrusted(cluster.clusterId(), "is " + StateMeaning.name(cluster.state()));
            } else if (!Refusals.of(sources.administration(), cluster).isEmpty()) {
                throw untrusted(cluster.clusterId(), "has brokers that refuse the catalogue");
            }
        }
        return clusters.stream().map(ClusterRecord::clusterId).toList();
    }

    private static ToolFailure untrusted(String cluster, String why) {
        return ToolFailure.refused(
                "cluster " + cluster + " " + why + ", so the catalogue may not know every object that it"
                        + " needs, and nothing more is deleted; 'shelfmark check' names the next step");
    }

    void delete(List<CleanPlan.Item> batch) {
        List<String> clusters = readyClusters();
        for (CleanPlan.Item item : batch) {
            String key = item.objects().get(0).key();
            SegmentName name = bucket.name(key).orElseThrow().segment();
            if (clusters.stream().anyMatch(cluster -> hasLiveRow(cluster, name))) {
                kept.incrementAndGet();
            } else {
                requests.start(() -> deleteUnchanged(key, item));
            }
        }
        requests.finish();
    }

    private boolean hasLiveRow(String cluster, SegmentName name) {
        AtomicBoolean live = new AtomicBoolean();
        sources.listing()
                .read(
                        new PartitionKey(cluster, name.topicId(), name.partition()),
                        new Selection.ById(Set.of(name.segmentId())),
                        row -> live.set(row.state().live()));
        return live.get();
    }

    /** A new or rewritten object means that somebody is uploading or restoring the segment. */
    private void deleteUnchanged(String key, CleanPlan.Item item) {
        List<CleanPlan.Entry> now = CleanPlan.Entry.of(bucket.segmentOf(key));
        if (!item.objects().containsAll(now)) {
            kept.incrementAndGet();
            return;
        }
        for (CleanPlan.Entry object : now) {
            bucket.delete(object.key());
            objects.incrementAndGet();
            bytes.addAndGet(object.size());
        }
    }

    /** Whether segments had changed since they were judged. */
    boolean keptSome() {
        return kept.get() > 0;
    }

    @Override
    public String toString() {
        return "deleted " + Human.count(objects.get()) + " objects of " + Human.bytes(bytes.get())
                + (keptSome()
                        ? "; " + Human.count(kept.get()) + " segments had changed and were left: plan again"
                        : "");
    }
}
