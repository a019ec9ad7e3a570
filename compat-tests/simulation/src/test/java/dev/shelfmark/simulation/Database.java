package dev.shelfmark.simulation;

import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.DatabaseServer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The primary, its predecessor, and the faults between them and the brokers. */
final class Database {

    static final String CLUSTER = "simulated";

    /** What the settings of a broker that starts now say. */
    String address = "primary";

    /** A pooler hides the new connection after a failover, so only the next poll sees the new server. */
    boolean isBehindPooler;

    private final EventLoop loop;

    private Server primary;
    private @Nullable Server oldPrimary;
    private int timeline = 1;
    private long downUntilNanos;
    private long lossyUntilNanos;

    private int requestsUntilFault;
    private @Nullable Runnable fault;

    Database(EventLoop loop) {
        this.loop = loop;

        this.primary = new Server(identity());
        ClusterRecord ready = new ClusterRecord(CLUSTER, ClusterState.READY, 1, Instant.EPOCH, "init", "");
        primary.write(Long.MIN_VALUE, store -> store.administration().putCluster(ready));
        primary.write(Long.MIN_VALUE, store -> {
            store.initCatalogueId(CLUSTER, "first");
            return true;
        });
    }

    private DatabaseServer identity() {
        return new DatabaseServer("timeline-" + timeline);
    }

    Server primary() {
        return primary;
    }

    @Nullable
    Server oldPrimary() {
        return oldPrimary;
    }

    CoordinationState coordination() {
        return primary.coordination(CLUSTER).orElseThrow();
    }

    /** Writes the next revision of the cluster's record, as the command does. */
    void setState(ClusterState state, CatalogueCondition condition) {
        loop.note("the cluster becomes " + state + " (" + condition + ")");
        long revision = primary.store.cluster(CLUSTER).orElseThrow().revision() + 1;
        ClusterRecord next = new ClusterRecord(CLUSTER, state, revision, Instant.EPOCH, "operator", "", condition);
        primary.write(loop.nanoTime(), store -> store.administration().putCluster(next));
    }

    boolean isUp() {
        return loop.nanoTime() > downUntilNanos;
    }

    /** Promotes a standby that lacks the writes of the given time. */
    void failOver(Duration lag, Duration outage) {
        long lost = lag.toNanos();
        timeline++;
        loop.note("failover to timeline " + timeline + " loses " + lost / 1_000_000 + " ms, and takes "
                + outage.toMillis() + " ms");
        oldPrimary = primary;
        primary = primary.copyAsOf(loop.nanoTime() - lost, identity());
        downUntilNanos = loop.nanoTime() + outage.toNanos();
    }

    /** Returns a second primary beside the first, which continues. */
    Server promoteAnotherStandby(Duration lag) {
        DatabaseServer identity = new DatabaseServer("stray-" + loop.nanoTime());
        return primary.copyAsOf(loop.nanoTime() - lag.toNanos(), identity);
    }

    /** Returns the same server as it was some time ago, as after the restore of a snapshot of its disks. */
    Server snapshot(Duration age) {
        return primary.copyAsOf(loop.nanoTime() - age.toNanos(), primary.identity);
    }

    void restore(Server snapshot) {
        loop.note("the server is restored from a snapshot");
        primary = snapshot;
        oldPrimary = null;
    }

    /** Raises a partition's version by one, as the late report of a former leader does. */
    void commitNothing(PartitionKey key, PartitionSummary summary) {
        commitKeepingSummary(key, summary);
    }

    /** Writes rows, and changes only the version of their summary. */
    void commitKeepingSummary(PartitionKey key, PartitionSummary summary, SegmentRecord... rows) {
        PartitionSummary next = new PartitionSummary(
                summary.version() + 1,
                summary.topicName(),
                summary.liveSegments(),
                summary.maxOffsetSpan(),
                summary.deletion(),
                summary.storedOffsets());
        PartitionCommit commit =
                new PartitionCommit(summary.lastCommit(), next, List.of(rows), List.of()).stamped(loop.jitter());
        primary.write(loop.nanoTime(), store -> store.commit(key, commit));
    }

    void purgeDeletedRows() {
        loop.note("deleted rows are purged");
        primary.write(loop.nanoTime(), store -> store.purgeDeleted(CLUSTER, Integer.MAX_VALUE));
    }

    void loseMessagesFor(Duration duration) {
        loop.note("requests and answers are lost for " + duration.toMillis() + " ms");
        lossyUntilNanos = loop.nanoTime() + duration.toNanos();
    }

    boolean losesMessage() {
        return loop.nanoTime() < lossyUntilNanos && loop.chance(20);
    }

    /** Causes a fault between two requests, or between a write and its answer. Polls and commits are not atomic. */
    void afterRequests(int requests, Runnable next) {
        causePendingFault();
        requestsUntilFault = requests;
        fault = next;
    }

    void beforeRequest() {
        if (--requestsUntilFault < 0) {
            causePendingFault();
        }
    }

    void causePendingFault() {
        Runnable pending = fault;
        fault = null;
        if (pending != null) {
            pending.run();
        }
    }
}
