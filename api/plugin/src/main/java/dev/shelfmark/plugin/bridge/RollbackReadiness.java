package dev.shelfmark.plugin.bridge;

import dev.shelfmark.plugin.cluster.ClusterSnapshot;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Checks during a rollback whether Kafka's own manager could start on this broker. {@code shelfmark rollback} reads the
 * result from the heartbeat. We probe again for each revision of the cluster's record, so a heartbeat never reports a
 * result from before the revision that it acknowledges.
 */
final class RollbackReadiness {

    /** How long we reuse a successful result. Each probe creates a client, which logs all its settings. */
    private static final Duration AFTER_SUCCESS = Duration.ofMinutes(1);

    private final TopicManager topic;
    private final HeapEstimate heap;
    private final Runnable whenProbed;
    private final Ticker ticker;
    private final ScheduledExecutorService thread;
    private long revision;
    private TopicManagerStatus status = TopicManagerStatus.CHECKING;
    private Deadline nextProbe;
    private boolean probing;

    RollbackReadiness(
            int brokerId, TopicManager topic, HeapEstimate heap, Runnable whenProbed, PluginEnvironment environment) {
        this.topic = topic;
        this.heap = heap;
        this.whenProbed = whenProbed;
        this.ticker = environment.ticker();
        this.nextProbe = Deadline.in(Duration.ZERO, ticker);
        this.thread = environment.scheduler(brokerId, "topic-probe");
    }

    /** Starts a probe in the background if one is due. Call this after each poll during a rollback. */
    synchronized void refresh(ClusterSnapshot snapshot) {
        long polled = snapshot.revision();
        if (polled != revision) {
            if (snapshot.state() == ClusterState.READY) {
                // Recount only while the cluster is ready. Counting takes a read per replica, and writes wait during a
                // drain.
                thread.execute(heap::forgetCounts);
            }
            revision = polled;
            status = TopicManagerStatus.CHECKING;
            nextProbe = Deadline.in(Duration.ZERO, ticker);
        }
        if (!probing && nextProbe.passed()) {
            thread.execute(() -> probeFor(polled));
            probing = true;
        }
    }

    synchronized TopicManagerStatus status() {
        return status;
    }

    private void probeFor(long probedRevision) {
        TopicManagerStatus found = TopicManagerStatus.START_FAILED;
        try {
            found = probe();
        } finally {
            record(probedRevision, found);
        }
        whenProbed.run();
    }

    private TopicManagerStatus probe() {
        TopicManagerStatus ofTopic = topic.probe();
        return ofTopic.isFailure() ? ofTopic : heap.check(topic.partitions());
    }

    private synchronized void record(long probedRevision, TopicManagerStatus found) {
        probing = false;
        if (probedRevision == revision) {
            status = found;
            nextProbe = Deadline.in(
                    found == TopicManagerStatus.STARTABLE ? AFTER_SUCCESS : TopicManager.AFTER_FAILED_PROBE, ticker);
        }
    }

    /** Interrupts any probe that is under way, without waiting for it to end. */
    void close() {
        thread.shutdownNow();
    }
}
