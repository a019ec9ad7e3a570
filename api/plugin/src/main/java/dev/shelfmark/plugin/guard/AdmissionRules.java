package dev.shelfmark.plugin.guard;

import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.ClusterState.SourceOfTruth;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.Refusal;
import dev.shelfmark.store.cluster.Refusal.Kind;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Compares what a broker has seen with what the database says. Pure functions.
 *
 * <p>For example, a broker has seen the cutover, at revision 5 of the cluster's record. Then somebody restores yesterday's backup,
 * in which the cluster is still importing at revision 2. Following that record would send the broker back to Kafka's outdated
 * topic, so the broker pauses tiered storage in the whole cluster instead.
 */
final class AdmissionRules {

    private static final String NEXT_STEP =
            ". Tiered storage stays paused until the broker reaches the right database, or 'shelfmark repair' has recovered this one. Do not restart the brokers, and follow docs/guides/restore.md";

    private AdmissionRules() {}

    /** What follows from the comparison. */
    sealed interface Admission {

        /** The database holds the catalogue that the broker knows. It may still have lost commits of single partitions. */
        record Admit() implements Admission {}

        /** This process pauses its tiered storage, and says why. It may not be the registered broker, so the others carry on. */
        record PauseAlone(Refusal refusal) implements Admission {}

        /**
         * The cluster's own catalogue has gone back to an earlier id or cluster state. No journal can replay these. All
         * brokers must pause tiered storage.
         */
        record PauseCluster(Refusal refusal) implements Admission {}

        /** Another broker has paused tiered storage in the whole cluster, so this broker pauses too. */
        record FollowOthers(String reason) implements Admission {}
    }

    /**
     * Decides whether a broker may use the catalogue.
     *
     * @param seen the broker's checkpoint, or null if it has none
     */
    static Admission admit(@Nullable CatalogueCheckpoint seen, Observation now) {
        CoordinationState coordination = now.coordination();
        Optional<Refusal> contradiction = seen == null ? Optional.empty() : contradiction(seen, now);
        if (seen != null && contradiction.isPresent()) {
            boolean mayBeUnregistered =
                    contradiction.get().kind() == Kind.OTHER_CATALOGUE || hasOtherAddress(seen, now);
            return mayBeUnregistered
                    ? new Admission.PauseAlone(contradiction.get())
                    : new Admission.PauseCluster(contradiction.get());
        }
        for (BrokerRecord broker : coordination.brokers()) {
            Optional<Refusal> pause = coordination.statusOf(broker.brokerId()).pausedBecause();
            if (pause.isPresent()) {
                return follow(broker, pause.get());
            }
        }
        return new Admission.Admit();
    }

    /**
     * Decides for a process that has started without a checkpoint. It cannot judge the catalogue, so it relies on the other
     * brokers. For example, a broker with new disks must not use an empty database that the rest of its cluster refuses.
     *
     * @param seen what the process has seen since its start, or null if it has not been admitted yet
     */
    static Admission admitNewcomer(@Nullable CatalogueCheckpoint seen, Observation now) {
        Admission admission = admit(seen, now);
        if (!(admission instanceof Admission.Admit)) {
            return admission;
        }
        List<BrokerRecord> objectors = now.coordination().brokers().stream()
                .filter(broker -> dispute(broker, now).isPresent())
                .toList();
        if (seen != null) {
            objectors = outsidersThatPrevail(objectors, now);
        }
        return objectors.isEmpty()
                ? admission
                : follow(objectors.get(0), dispute(objectors.get(0), now).orElseThrow());
    }

    /**
     * A newcomer that was admitted already may simply have been the first to reach a wrong database. It gives way if the
     * objectors that have never worked with this catalogue are at least as many as the brokers that have. A single
     * misconfigured broker therefore cannot pause a new cluster of several.
     */
    private static List<BrokerRecord> outsidersThatPrevail(List<BrokerRecord> objectors, Observation now) {
        List<BrokerRecord> outsiders =
                objectors.stream().filter(AdmissionRules::hasNeverRegistered).toList();
        long members = now.coordination().brokers().stream()
                .filter(broker -> !hasNeverRegistered(broker))
                .count();
        return outsiders.size() >= members ? outsiders : List.of();
    }

    static boolean hasNeverRegistered(BrokerRecord broker) {
        return broker.registration().state() == BrokerRegistration.State.NONE;
    }

    private static Admission follow(BrokerRecord broker, Refusal refusal) {
        return new Admission.FollowOthers("broker " + broker.brokerId() + " reports: " + refusal.reason());
    }

    private static Optional<Refusal> dispute(BrokerRecord broker, Observation now) {
        return broker.registration()
                .refusedBecause()
                .filter(notice -> notice.isCurrent(now.at()))
                .map(ProcessRefusal::refusal)
                .filter(refusal -> refusal.kind().blamesCatalogue())
                .filter(refusal ->
                        refusal.catalogueId().equals(now.coordination().catalogueId()));
    }

    private static Optional<Refusal> contradiction(CatalogueCheckpoint seen, Observation now) {
        CoordinationState coordination = now.coordination();
        boolean isSame = coordination.catalogueId().equals(seen.catalogueId());
        boolean isAccepted = coordination.replaces().contains(seen.catalogueId());
        if (seen.authoritative() && !isSame && !isAccepted) {
            Kind kind =
                    seen.replaced().contains(coordination.catalogueId()) ? Kind.OLDER_CATALOGUE : Kind.OTHER_CATALOGUE;
            return refusal(
                    kind,
                    seen,
                    now,
                    "the database holds the catalogue " + coordination.catalogueId()
                            + ", but this broker has worked with " + seen.catalogueId());
        }
        // Revisions begin again in an accepted catalogue, and in one that is imported again.
        boolean beginsAgain = !isSame && (isAccepted || now.cluster().state() == ClusterState.IMPORTING);
        // If a lost cutover got further than this broker has seen, the topic has its cutover marker, and the bridge
        // stops there.
        boolean staysOnTopic = isSame
                && seen.source() == SourceOfTruth.TOPIC
                && now.cluster().state().sourceOfTruth() == SourceOfTruth.TOPIC;
        if (!beginsAgain && !staysOnTopic && now.cluster().revision() < seen.revision()) {
            // Such a record may name the wrong source of truth.
            return refusal(
                    Kind.OLDER_CATALOGUE,
                    seen,
                    now,
                    "the database has gone back to an earlier state: the cluster is "
                            + now.cluster().state() + " at revision "
                            + now.cluster().revision() + ", but this broker has seen revision " + seen.revision());
        }
        return Optional.empty();
    }

    private static Optional<Refusal> refusal(Kind kind, CatalogueCheckpoint seen, Observation now, String what) {
        return Optional.of(new Refusal(kind, now.coordination().catalogueId(), seen.ids(), what + NEXT_STEP));
    }

    /** Whether the broker's settings name another address than before. It may be another name of the same server. */
    static boolean hasOtherAddress(CatalogueCheckpoint seen, Observation now) {
        return !seen.address().equals(now.address());
    }

    /**
     * Returns the source of truth. {@code restoring} names none, but a catalogue that was the source of truth before
     * remains so.
     */
    static SourceOfTruth sourceOfTruth(@Nullable CatalogueCheckpoint seen, Observation now) {
        SourceOfTruth source = now.cluster().state().sourceOfTruth();
        boolean wasCatalogue = seen != null && seen.authoritative();
        return source == SourceOfTruth.NOWHERE && wasCatalogue ? SourceOfTruth.CATALOGUE : source;
    }

    /** Whether the catalogue is the source of truth. */
    static boolean isAuthoritative(@Nullable CatalogueCheckpoint seen, Observation now) {
        return sourceOfTruth(seen, now) == SourceOfTruth.CATALOGUE;
    }

    /**
     * Whether a starting broker's disks are an older copy: that of a staging cluster, or a snapshot. Only the broker
     * raises its counter, so the stored counter is never above the checkpoint's. If the last process used another
     * state directory, this directory is not a copy: it was only unused for a while.
     */
    static boolean hasOlderDisks(int brokerId, CatalogueCheckpoint seen, CoordinationState coordination) {
        BrokerRecord stored = coordination.broker(brokerId);
        String lastDirectory = stored.registration().directoryId();
        boolean ranFromOtherDirectory =
                !lastDirectory.isEmpty() && !seen.directoryId().isEmpty() && !lastDirectory.equals(seen.directoryId());
        return seen.isAbout(coordination) && stored.counter() > seen.counter() && !ranFromOtherDirectory;
    }

    /** Returns why a broker that knows a catalogue refuses a database that does not know its cluster. */
    static String unknownCluster(String clusterId, CatalogueCheckpoint seen) {
        return "cluster " + clusterId + " is unknown to the database, but this broker has worked with the catalogue "
                + seen.catalogueId() + NEXT_STEP;
    }
}
