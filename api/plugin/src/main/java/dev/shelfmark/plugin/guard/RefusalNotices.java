package dev.shelfmark.plugin.guard;

import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.Refusal;
import java.time.Instant;

/**
 * Tells the operator why this process has paused tiered storage, by writing a {@link ProcessRefusal} into the
 * registration for its broker id. {@code shelfmark state} and {@code check} show that notice. We cannot use the
 * heartbeat, because a refused process may be a copy, and would overwrite the real broker's heartbeat.
 *
 * <p>Two processes with the same id share a single notice. For example, a staging copy of broker 1 reaches the
 * production database, and writes that this is the wrong catalogue. Taken at face value, that would call for a
 * recovery. However, the real broker 1 is working with the catalogue, so it changes the notice's kind to
 * {@code FOREIGN_PROCESS}, and the copy keeps that kind whenever it renews the notice.
 *
 * <p>Only the polling thread calls this class.
 */
final class RefusalNotices {

    private final BrokerIdentity broker;
    private final OwnRegistration registration;
    private boolean hasPublished;

    RefusalNotices(BrokerIdentity broker, OwnRegistration registration) {
        this.broker = broker;
        this.registration = registration;
    }

    /** Writes the notice if it is new, has changed, or is due for renewal. */
    void publish(Refusal refusal, Observation now) {
        ProcessRefusal notice = new ProcessRefusal(broker.process(), now.at(), refusal);
        ProcessRefusal last = registration.get().refusal();
        if (last != null
                && last.process().equals(broker.process())
                && last.refusal().kind() == Refusal.Kind.FOREIGN_PROCESS) {
            // The real broker has marked this notice as a foreign process's, and renewing it must not undo that.
            notice = notice.asOfUnregisteredProcess();
        }
        if (last == null || isDue(last, notice, now.at())) {
            registration.write(registration.get().withRefusal(notice));
            hasPublished = true;
        }
    }

    private boolean isDue(ProcessRefusal last, ProcessRefusal next, Instant now) {
        boolean isOtherNotice = !hasPublished
                || last.refusal().kind() != next.refusal().kind()
                || !last.refusal().catalogueId().equals(next.refusal().catalogueId());
        return isOtherNotice || last.at().plus(ProcessRefusal.RENEWAL).isBefore(now);
    }

    /**
     * Called while this process is the registered, working broker. Withdraws this process's notice, if there is one. If
     * another process's notice blames the catalogue, marks that notice as a foreign process's, so that it does not make the
     * command pause the whole cluster.
     */
    void onAdmitted() {
        ProcessRefusal notice = registration.get().refusal();
        if (notice == null) {
            return;
        }
        if (notice.process().equals(broker.process())) {
            registration.write(registration.get().withRefusal(null));
            hasPublished = false;
        } else if (notice.refusal().kind().blamesCatalogue()) {
            registration.write(registration.get().withRefusal(notice.asOfUnregisteredProcess()));
        }
    }
}
