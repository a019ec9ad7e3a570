package dev.shelfmark.plugin.guard;

import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.Refusal;
import java.time.Instant;

/** Keeps the notice in this broker's registration that says why a process is refused. Only the polling thread calls it. */
final class RefusalNotices {

    private final BrokerIdentity broker;
    private final OwnRegistration registration;
    private boolean hasPublished;

    RefusalNotices(BrokerIdentity broker, OwnRegistration registration) {
        this.broker = broker;
        this.registration = registration;
    }

    /**
     * Tells {@code shelfmark state} and {@code check} why this process keeps tiered storage paused. A heartbeat cannot say so, because it would overwrite the
     * working process's heartbeat.
     */
    void publish(Refusal refusal, Observation now) {
        ProcessRefusal notice = new ProcessRefusal(broker.process(), now.at(), refusal);
        ProcessRefusal last = registration.get().refusal();
        if (last != null
                && last.process().equals(broker.process())
                && last.refusal().kind() == Refusal.Kind.STRANGER) {
            // The registered process has found that this one is not the broker, and a renewal must not undo that.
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
     * Withdraws this process's refusal, now that it uses the catalogue. If another process with its id refuses the
     * catalogue, marks that refusal as coming from an unregistered process, so that the command does not pause tiered storage in the whole cluster because of that refusal.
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
