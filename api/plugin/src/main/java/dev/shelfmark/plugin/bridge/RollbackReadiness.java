package dev.shelfmark.plugin.bridge;

import dev.shelfmark.plugin.config.PluginThreads;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;

/**
 * Knows whether Kafka's own manager could start, while the catalogue is the source of truth. {@code shelfmark rollback}
 * reads the answer from the heartbeat. Each revision of the cluster's record gets a probe of its own, so the answer that
 * comes with the acknowledgement of a drain is younger than the drain.
 */
final class RollbackReadiness {

    /** Each probe creates a client, which logs its settings. So a good result is kept for a while. */
    private static final Duration AFTER_SUCCESS = Duration.ofMinutes(1);

    private final Supplier<TopicManagerStatus> probe;
    private final Runnable whenProbed;
    private final ScheduledExecutorService thread;
    private long revision;
    private TopicManagerStatus status = TopicManagerStatus.CHECKING;
    private Deadline nextProbe = Deadline.in(Duration.ZERO);
    private boolean probing;

    RollbackReadiness(int brokerId, Supplier<TopicManagerStatus> probe, Runnable whenProbed) {
        this.probe = probe;
        this.whenProbed = whenProbed;
        this.thread = new PluginThreads(brokerId, "topic-probe").scheduler();
    }

    /** Starts a probe in the background if one is due. Call it with the revision of each poll. */
    synchronized void refresh(long polled) {
        if (polled != revision) {
            revision = polled;
            status = TopicManagerStatus.CHECKING;
            nextProbe = Deadline.in(Duration.ZERO);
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
            found = probe.get();
        } finally {
            record(probedRevision, found);
        }
        whenProbed.run();
    }

    private synchronized void record(long probedRevision, TopicManagerStatus found) {
        probing = false;
        if (probedRevision == revision) {
            status = found;
            nextProbe = Deadline.in(found.isFailure() ? TopicManager.AFTER_FAILED_PROBE : AFTER_SUCCESS);
        }
    }

    /** Ends a probe that is under way, without waiting for it. */
    void close() {
        thread.shutdownNow();
    }
}
