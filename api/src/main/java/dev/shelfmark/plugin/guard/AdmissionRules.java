package dev.shelfmark.plugin.guard;

import dev.shelfmark.plugin.healing.FailoverEvidence;
import dev.shelfmark.plugin.healing.FailoverEvidence.ServerChange;
import dev.shelfmark.store.cluster.BrokerProgress;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.CatalogueProgress;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.ClusterState.SourceOfTruth;
import dev.shelfmark.store.cluster.DatabaseServer;
import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.Refusal;
import dev.shelfmark.store.cluster.Refusal.Kind;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Compares what a broker has seen with what the database says. Pure functions. */
final class AdmissionRules {

    private static final String NEXT_STEP = "; nothing is answered until the broker reaches the right database, or"
            + " 'shelfmark repair' has recovered this one: do not restart brokers, and follow docs/restore.md";

    private AdmissionRules() {}

    /** What follows from the comparison. */
    sealed interface Admission {

        /** Nothing speaks against the catalogue that a healing round cannot put right. */
        record Admit() implements Admission {}

        /** This process stays closed, and says why. It may be a stranger, so no working broker follows it. */
        record RefuseAlone(Refusal refusal) implements Admission {}

        /** The cluster's own catalogue has lost what brokers cannot write again. All of them must stop. */
        record CloseCluster(Refusal refusal) implements Admission {}

        /** Another broker refuses the catalogue, and this one follows it. */
        record FollowOthers(String reason) implements Admission {}
    }

    /**
     * Decides whether a broker may use the catalogue.
     *
     * @param seen the broker's checkpoint, or null if it has none
     */
    static Admission admit(@Nullable CatalogueCheckpoint seen, Observation now) {
        CatalogueProgress progress = now.progress();
        Optional<Refusal> contradiction = seen == null ? Optional.empty() : contradiction(seen, now);
        if (seen != null && contradiction.isPresent()) {
            boolean mayBeStranger = contradiction.get().kind() == Kind.OTHER_CATALOGUE || hasOtherAddress(seen, now);
            return mayBeStranger
                    ? new Admission.RefuseAlone(contradiction.get())
                    : new Admission.CloseCluster(contradiction.get());
        }
        for (BrokerProgress broker : progress.brokers()) {
            Optional<Refusal> closure = progress.statusOf(broker.brokerId()).closedBecause();
            if (closure.isPresent()) {
                return follow(broker, closure.get());
            }
        }
        return new Admission.Admit();
    }

    /**
     * Decides for a process that has started without a checkpoint, and so cannot judge the catalogue. It does not join one
     * that is disputed. If it came first, it leaves once most brokers dispute the catalogue and have never worked with it.
     *
     * @param seen what it has seen since its start, or null
     */
    static Admission admitNewcomer(@Nullable CatalogueCheckpoint seen, Observation now) {
        Admission admission = admit(seen, now);
        List<BrokerProgress> brokers = now.progress().brokers();
        List<BrokerProgress> disputing = brokers.stream()
                .filter(broker -> dispute(broker, now).isPresent())
                .filter(broker -> seen == null || hasNeverRegistered(broker))
                .toList();
        long registered =
                brokers.stream().filter(broker -> !hasNeverRegistered(broker)).count();
        boolean isDisputed = !disputing.isEmpty() && (seen == null || disputing.size() >= registered);
        if (admission instanceof Admission.Admit && isDisputed) {
            return follow(disputing.get(0), dispute(disputing.get(0), now).orElseThrow());
        }
        return admission;
    }

    private static boolean hasNeverRegistered(BrokerProgress broker) {
        return broker.registration().state() == BrokerRegistration.State.NONE;
    }

    private static Admission follow(BrokerProgress broker, Refusal refusal) {
        return new Admission.FollowOthers("broker " + broker.brokerId() + " reports: " + refusal.reason());
    }

    private static Optional<Refusal> dispute(BrokerProgress broker, Observation now) {
        return broker.registration()
                .refusedBecause()
                .filter(notice -> notice.isCurrent(now.at()))
                .map(ProcessRefusal::refusal)
                .filter(refusal -> refusal.kind().blamesCatalogue())
                .filter(refusal -> refusal.catalogueId().equals(now.progress().catalogueId()));
    }

    private static Optional<Refusal> contradiction(CatalogueCheckpoint seen, Observation now) {
        CatalogueProgress progress = now.progress();
        boolean isSame = progress.catalogueId().equals(seen.catalogueId());
        boolean isAccepted = progress.replaces().contains(seen.catalogueId());
        if (seen.authoritative() && !isSame && !isAccepted) {
            Kind kind = seen.replaced().contains(progress.catalogueId()) ? Kind.OLDER_CATALOGUE : Kind.OTHER_CATALOGUE;
            return refusal(
                    kind,
                    seen,
                    now,
                    "the database holds the catalogue " + progress.catalogueId() + ", but this broker has worked with "
                            + seen.catalogueId());
        }
        // Revisions begin again in an accepted catalogue, and in one that is imported again.
        boolean beginsAgain = !isSame && (isAccepted || now.cluster().state() == ClusterState.IMPORTING);
        if (!beginsAgain && now.cluster().revision() < seen.revision()) {
            // Such a record may name the wrong source of truth.
            return refusal(
                    Kind.OLDER_CATALOGUE,
                    seen,
                    now,
                    "the database was rolled back: the cluster is "
                            + now.cluster().state() + " at revision "
                            + now.cluster().revision() + ", and this broker has seen revision " + seen.revision());
        }
        SortedSet<Integer> lower = lowerCounters(seen, progress);
        if (lower.isEmpty() || mayHeal(seen, now)) {
            return Optional.empty();
        }
        int broker = lower.first();
        return refusal(
                Kind.OLDER_CATALOGUE,
                seen,
                now,
                "the database was rolled back: broker " + broker + "'s counter of changes is "
                        + progress.broker(broker).counter() + ", and this broker has seen it at "
                        + seen.counterOf(broker));
    }

    private static Optional<Refusal> refusal(Kind kind, CatalogueCheckpoint seen, Observation now, String what) {
        return Optional.of(new Refusal(kind, now.progress().catalogueId(), seen.ids(), what + NEXT_STEP));
    }

    private static SortedSet<Integer> lowerCounters(CatalogueCheckpoint seen, CatalogueProgress progress) {
        SortedSet<Integer> lower = new TreeSet<>();
        if (seen.isAbout(progress)) {
            seen.counters().forEach((broker, counter) -> {
                if (progress.broker(broker).counter() < counter) {
                    lower.add(broker);
                }
            });
        }
        return lower;
    }

    /** Whether brokers heal a rollback of this database. A backup at another address is an operator's business. */
    private static boolean mayHeal(CatalogueCheckpoint seen, Observation now) {
        return holdsRounds(seen, now) && !hasOtherAddress(seen, now);
    }

    /** Whether this broker takes part in rounds. It begins none while an operator or a migration holds the cluster. */
    static boolean holdsRounds(@Nullable CatalogueCheckpoint seen, Observation now) {
        boolean isInRound =
                seen != null && seen.isAbout(now.progress()) && seen.rounds().isInRound() && isAuthoritative(seen, now);
        return now.cluster().state() == ClusterState.READY || isInRound;
    }

    /** Whether the broker's settings name another address than before. It may be another name of the same server. */
    static boolean hasOtherAddress(CatalogueCheckpoint seen, Observation now) {
        return !seen.address().equals(now.address());
    }

    /**
     * Returns the brokers that must answer at a new address before this one uses it. On another server that includes the
     * stopped ones, which may have started on the original since it was copied. A server that looks the same is most
     * likely the same, but a snapshot of its disks looks so too.
     */
    static List<BrokerProgress> brokersToAsk(int brokerId, CatalogueCheckpoint seen, CatalogueProgress progress) {
        boolean looksTheSame = seen.server().isSameAs(progress.server());
        return progress.brokers().stream()
                .filter(other -> other.brokerId() != brokerId && !hasNeverRegistered(other))
                .filter(other -> other.registration().isRunning() || !looksTheSame)
                .toList();
    }

    /**
     * Returns what speaks of a failover.
     *
     * @param trustedServerChanges the store's count of server changes at the last poll that found all in order
     */
    static FailoverEvidence evidence(@Nullable CatalogueCheckpoint seen, Observation now, long trustedServerChanges) {
        if (seen == null || !seen.isAbout(now.progress())) {
            return new FailoverEvidence(serverChangeInMarks(now.progress()), Set.of());
        }
        ServerChange change = ServerChange.NONE;
        if (seen.server().differsFrom(now.progress().server()) || now.serverChanges() != trustedServerChanges) {
            boolean isLossless = seen.server().synchronous() || hasOtherAddress(seen, now);
            change = isLossless ? ServerChange.LOSSLESS : ServerChange.LOSSY;
        }
        return new FailoverEvidence(change, lowerCounters(seen, now.progress()));
    }

    /**
     * Returns what the database itself says of a failover, for a broker that has no checkpoint to compare it with: brokers
     * have worked with this catalogue on other servers, and none has written anything on this one yet.
     */
    private static ServerChange serverChangeInMarks(CatalogueProgress progress) {
        List<DatabaseServer> marked = progress.statuses().values().stream()
                .map(status -> status.mark().server())
                .toList();
        boolean isInUse = marked.stream().anyMatch(progress.server()::isSameAs)
                || !progress.reportsOf(progress.latestRound()).isEmpty();
        if (isInUse) {
            return ServerChange.NONE;
        }
        List<DatabaseServer> earlier =
                marked.stream().filter(progress.server()::differsFrom).toList();
        if (earlier.isEmpty()) {
            // An earlier failover may have lost every mark. A round that has not ended is then the only trace.
            boolean hasOpenRound = progress.statuses().values().stream()
                    .anyMatch(status -> !status.report().concluded());
            return hasOpenRound ? ServerChange.LOSSY : ServerChange.NONE;
        }
        return earlier.stream().allMatch(DatabaseServer::synchronous) ? ServerChange.LOSSLESS : ServerChange.LOSSY;
    }

    /** Whether the catalogue is the source of truth. {@code restoring} names none, so the previous one still holds. */
    static boolean isAuthoritative(@Nullable CatalogueCheckpoint seen, Observation now) {
        SourceOfTruth source = now.cluster().state().sourceOfTruth();
        return source == SourceOfTruth.CATALOGUE
                || (source == SourceOfTruth.NOWHERE && seen != null && seen.authoritative());
    }

    /**
     * Whether a starting broker's disks are an older copy: that of a staging cluster, or a snapshot. Nobody else raises its
     * counter, so the store has no higher one than the checkpoint, except for one more after a kill between the two writes.
     * If the last process had another directory, the broker has only worked without this one for a while.
     */
    static boolean hasOlderDisks(int brokerId, CatalogueCheckpoint seen, CatalogueProgress progress) {
        BrokerProgress stored = progress.broker(brokerId);
        String lastDirectory = stored.registration().directoryId();
        boolean ranFromOtherDirectory =
                !lastDirectory.isEmpty() && !seen.directoryId().isEmpty() && !lastDirectory.equals(seen.directoryId());
        return seen.isAbout(progress) && stored.counter() > seen.counterOf(brokerId) + 1 && !ranFromOtherDirectory;
    }

    /** Returns why a broker that knows a catalogue refuses a database that does not know its cluster. */
    static String unknownCluster(String clusterId, CatalogueCheckpoint seen) {
        return "cluster " + clusterId + " is unknown to the database, but this broker has worked with the catalogue "
                + seen.catalogueId() + NEXT_STEP;
    }
}
