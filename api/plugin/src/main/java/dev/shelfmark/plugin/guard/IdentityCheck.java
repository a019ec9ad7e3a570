package dev.shelfmark.plugin.guard;

import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.Refusal;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects copies of a broker or of the database, such as those made for a staging cluster. Ids alone cannot do that,
 * because a copy has the same cluster id, broker id and catalogue id as the original. Only the polling thread calls
 * this class.
 */
final class IdentityCheck {

    private static final Logger LOG = LoggerFactory.getLogger(IdentityCheck.class);

    private final BrokerIdentity broker;
    private final Checkpoints checkpoints;
    private final DuplicateBrokerCheck duplicates;
    private final NewAddressCheck newAddress;
    private boolean hasCheckedDisks;
    private @Nullable String lostState;

    /** The checkpoint that was found to be an older copy. It stays refused, even if a failover lowers the counter again. */
    private @Nullable CatalogueCheckpoint olderCheckpoint;

    IdentityCheck(
            BrokerIdentity broker,
            Checkpoints checkpoints,
            DuplicateBrokerCheck duplicates,
            NewAddressCheck newAddress) {
        this.broker = broker;
        this.checkpoints = checkpoints;
        this.duplicates = duplicates;
        this.newAddress = newAddress;
    }

    /**
     * Returns why this process must keep tiered storage paused; empty if it may use the database. We check the disks
     * first, because the check for duplicates registers the process as the broker.
     */
    Optional<Refusal> check(@Nullable CatalogueCheckpoint seen, Observation now) {
        return olderDisks(seen, now).or(() -> duplicateBroker(now)).or(() -> aloneAtNewAddress(seen, now));
    }

    /**
     * Checks whether the disks are an older copy. The disks need to pass only once, because from then on this process
     * owns the counter.
     */
    private Optional<Refusal> olderDisks(@Nullable CatalogueCheckpoint seen, Observation now) {
        if (hasCheckedDisks) {
            return Optional.empty();
        }
        CoordinationState coordination = now.coordination();
        int id = broker.brokerId();
        long stored = coordination.broker(id).counter();
        if (seen != null && (seen.equals(olderCheckpoint) || AdmissionRules.hasOlderDisks(id, seen, coordination))) {
            olderCheckpoint = seen;
            checkpoints.unload();
            String reason = "broker " + id
                    + " has committed changes that this process has no record of (the database's counter is "
                    + stored + ", and the file " + checkpoints.path() + " says " + seen.counter()
                    + "). Either another process is running as broker " + id + " of cluster " + broker.clusterId()
                    + ", or the disks are an"
                    + " older copy. If this is a clone for tests, give it a catalogue and a bucket or prefix of its own"
                    + " (docs/guides/clones.md#clone-a-cluster). If you have restored the disks on purpose, remove the file";
            return Optional.of(refusal(Refusal.Kind.OLDER_DISKS, now, reason));
        }
        if (seen == null && stored > 0) {
            lostState = "the checkpoint " + checkpoints.path() + " was not found when this broker started, although the"
                    + " broker has used the catalogue before. That is normal for new disks. Otherwise, make sure that the"
                    + " directory survives a restart, and that the order of log.dirs has not changed";
            LOG.warn(
                    "Cluster {}: {}. Run 'shelfmark check' with the brokers and the bucket, because this broker may not"
                            + " have noticed that the database has gone back to an earlier state",
                    broker.clusterId(),
                    lostState);
        }
        hasCheckedDisks = true;
        return Optional.empty();
    }

    Optional<String> lostStateNote() {
        return Optional.ofNullable(lostState);
    }

    private Optional<Refusal> duplicateBroker(Observation now) {
        return duplicates
                .register(checkpoints.directoryId())
                .map(reason -> refusal(Refusal.Kind.DUPLICATE_BROKER, now, reason));
    }

    private Optional<Refusal> aloneAtNewAddress(@Nullable CatalogueCheckpoint seen, Observation now) {
        return newAddress.objection(seen, now).map(reason -> refusal(Refusal.Kind.MOVED_ALONE, now, reason));
    }

    private static Refusal refusal(Refusal.Kind kind, Observation now, String reason) {
        return new Refusal(kind, now.coordination().catalogueId(), Set.of(), reason);
    }
}
