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
 * Decides whether a broker may use a database, by comparing the database with what the broker has seen before. All
 * methods are pure functions.
 *
 * <p>For example, a broker has seen the cutover, at revision 5 of the cluster's record. Then somebody restores yesterday's backup,
 * in which the cluster is still importing at revision 2. Following that record would send the broker back to Kafka's outdated
 * topic, so the broker pauses tiered storage in the whole cluster instead.
 */
final class AdmissionRules {

    private static final String NEXT_STEP =
            ". Tiered storage stays paused until the broker reaches the right database, or 'shelfmark repair' has recovered this one. Do not restart the brokers, and follow docs/guides/recovery.md";

    private AdmissionRules() {}

    sealed interface Admission {

        /**
         * The database holds the catalogue that the broker knows. Individual partitions may still have lost commits.
         */
        record Admit() implements Admission {}

        /**
         * This process pauses its tiered storage, and says why. The other brokers carry on, because this process may be
         * a misconfigured broker or a copy.
         */
        record PauseAlone(Refusal refusal) implements Admission {}

        /**
         * The cluster's own catalogue has gone back to an earlier id or cluster state. No journal can replay such a
         * change, so all brokers must pause tiered storage.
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
     * Decides whether a process that started without a checkpoint may use the catalogue. Such a <em>newcomer</em> has
     * nothing to compare the catalogue with, so it relies on the other brokers' objections. For example, a broker with
     * new disks must not use an empty database that the rest of its cluster refuses.
     *
     * @param seen what the process has seen since it started, or null if it has not been admitted yet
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
     * Decides whether a newcomer that is already working must give way to objections. Returns the objectors that it
     * must follow, or an empty list if it may carry on.
     *
     * <p>The newcomer may simply have been the first to reach the wrong database, but the objectors may also be the
     * misconfigured ones. So we hold a vote between the <em>members</em>, which have registered in this catalogue, and
     * the <em>outsiders</em>, which refuse it and have never registered in it. The outsiders win a tie.
     *
     * <p>For example, all three brokers of a cluster are given the URL of an empty database. Broker 1 has new disks, so
     * it is admitted. When broker 2 objects, the vote is one to one, and broker 1 pauses. By contrast, if three brokers
     * have started a new cluster and a fourth, misconfigured one objects, the vote is three to one, and the cluster
     * keeps working.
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

    /** Returns a broker's objection to this catalogue, if the broker has published one that has not expired. */
    private static Optional<Refusal> dispute(BrokerRecord broker, Observation now) {
        return broker.registration()
                .refusedBecause()
                .filter(notice -> notice.isCurrent(now.at()))
                .map(ProcessRefusal::refusal)
                .filter(refusal -> refusal.kind().blamesCatalogue())
                .filter(refusal ->
                        refusal.catalogueId().equals(now.coordination().catalogueId()));
    }

    /**
     * Returns a refusal if the database holds a different catalogue from the one in the checkpoint, or an older state
     * of it.
     */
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
        // Revisions start over in a catalogue that replaces ours, and in one that is being imported again.
        boolean beginsAgain = !isSame && (isAccepted || now.cluster().state() == ClusterState.IMPORTING);
        // An older revision is harmless if both revisions name the topic as the source of truth. Even if the database
        // has lost a cutover that this broker never saw, Kafka's own manager stops at the cutover marker in the topic.
        boolean staysOnTopic = isSame
                && seen.source() == SourceOfTruth.TOPIC
                && now.cluster().state().sourceOfTruth() == SourceOfTruth.TOPIC;
        if (!beginsAgain && !staysOnTopic && now.cluster().revision() < seen.revision()) {
            // An older record may name the wrong source of truth.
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

    /** Whether the broker's settings name a different address than before, which may still lead to the same server. */
    static boolean hasOtherAddress(CatalogueCheckpoint seen, Observation now) {
        return !seen.address().equals(now.address());
    }

    /**
     * Returns the source of truth to save in the checkpoint. During a restore, the catalogue remains the source of
     * truth if it was before.
     */
    static SourceOfTruth sourceOfTruth(@Nullable CatalogueCheckpoint seen, Observation now) {
        SourceOfTruth source = now.cluster().state().sourceOfTruth();
        boolean wasCatalogue = seen != null && seen.authoritative();
        return source == SourceOfTruth.NEITHER && wasCatalogue ? SourceOfTruth.CATALOGUE : source;
    }

    static boolean isAuthoritative(@Nullable CatalogueCheckpoint seen, Observation now) {
        return sourceOfTruth(seen, now) == SourceOfTruth.CATALOGUE;
    }

    /**
     * Whether a starting broker's disks are an older copy, such as a snapshot or a clone for a staging cluster. A
     * broker saves its counter in the checkpoint before it publishes the counter, so a higher counter in the database
     * reveals a copy. The exception is a state directory that simply sat unused while the broker ran from a different
     * one.
     */
    static boolean hasOlderDisks(int brokerId, CatalogueCheckpoint seen, CoordinationState coordination) {
        BrokerRecord stored = coordination.broker(brokerId);
        String lastDirectory = stored.registration().directoryId();
        boolean ranFromOtherDirectory = !lastDirectory.isEmpty() && !lastDirectory.equals(seen.directoryId());
        return seen.isAbout(coordination) && stored.counter() > seen.counter() && !ranFromOtherDirectory;
    }

    /**
     * Returns the message for a database that has no record of the cluster, although the broker has used a catalogue.
     */
    static String unknownCluster(String clusterId, CatalogueCheckpoint seen) {
        return "cluster " + clusterId + " is unknown to the database, but this broker has worked with the catalogue "
                + seen.catalogueId() + NEXT_STEP;
    }
}
