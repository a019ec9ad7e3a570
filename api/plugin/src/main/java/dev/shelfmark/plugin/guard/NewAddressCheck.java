package dev.shelfmark.plugin.guard;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.CoordinationState;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a cluster from splitting between a database and a copy of it. If a broker's settings name a new address, the
 * broker writes a question into every other broker's registration at that address. It then waits until they have all
 * removed their questions, which proves that they use the same database.
 *
 * <p>For example, somebody restores a dump on a new server, and changes the URL of only one broker. Without this check,
 * that broker would record its uploads in the copy alone. Its journal could replay the last four hours into the
 * original, but nothing older. Only the polling thread calls this class.
 */
final class NewAddressCheck {

    private final CatalogueStore store;
    private final BrokerIdentity broker;
    private final Set<Integer> askedBrokers = new HashSet<>();

    NewAddressCheck(CatalogueStore store, BrokerIdentity broker) {
        this.store = store;
        this.broker = broker;
    }

    /**
     * Returns why this broker must not use the address yet; empty if the address is not new, or all other brokers have
     * answered.
     */
    Optional<String> objection(@Nullable CatalogueCheckpoint seen, Observation now) {
        if (seen == null || !seen.isAbout(now.coordination()) || !AdmissionRules.hasOtherAddress(seen, now)) {
            return Optional.empty();
        }
        List<Integer> missing = ask(brokersToAsk(seen, now.coordination()));
        if (missing.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of("this broker was given another database, " + now.address() + " instead of " + seen.address()
                + ", and the brokers " + missing
                + " do not answer there. If they use the old database, one of the two databases is a copy, so configure the same database on all brokers. Tiered storage resumes on this broker once they all use it."
                + " If they are gone permanently, run 'shelfmark state forget-broker'. See"
                + " docs/guides/lifecycle.md#move-the-catalogue");
    }

    /**
     * Returns the brokers that must answer. If the server's id differs from the one in the checkpoint, stopped brokers
     * must answer too, because they may have started on the original database since it was copied. If the id is the
     * same, running brokers must still answer, because a snapshot of the server's disks has the same id.
     */
    private List<BrokerRecord> brokersToAsk(CatalogueCheckpoint seen, CoordinationState coordination) {
        boolean looksTheSame = coordination.server().hasId(seen.serverId());
        return coordination.brokers().stream()
                .filter(other -> other.brokerId() != broker.brokerId() && !AdmissionRules.hasNeverRegistered(other))
                .filter(other -> other.registration().isRunning() || !looksTheSame)
                .toList();
    }

    /** Asks other brokers whether they use this database. Returns those that have not answered. */
    List<Integer> ask(List<BrokerRecord> others) {
        List<Integer> missing = new ArrayList<>();
        for (BrokerRecord other : others) {
            BrokerRegistration found = other.registration();
            int id = other.brokerId();
            boolean isFirstTime = !askedBrokers.contains(id);
            if (isFirstTime && !found.isAsked()) {
                store.putRegistration(broker.clusterId(), id, found.withQuestion(broker.process()));
            }
            askedBrokers.add(id);
            if (isFirstTime || found.isAsked()) {
                missing.add(id);
            }
        }
        return missing;
    }
}
