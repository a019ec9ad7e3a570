package dev.shelfmark.plugin.guard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.DatabaseServer;
import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.Refusal;
import dev.shelfmark.store.cluster.RepairLock;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A broker comes to the same verdict about the other brokers, whichever of them has which id. */
final class OtherBrokersTest {

    private static final Refusal REFUSAL = new Refusal(Refusal.Kind.OTHER_CATALOGUE, "ours", Set.of(), "why");
    private static final BrokerRegistration RUNNING = BrokerRegistration.running("process", "disk");
    private static final CatalogueCheckpoint SEEN =
            new CatalogueCheckpoint("ours", Set.of(), ClusterState.SourceOfTruth.CATALOGUE, 1, "db", 1, "disk", "");

    enum Other {
        MEMBER(BrokerStatus.of("ours"), RUNNING),
        ASKED_MEMBER(BrokerStatus.of("ours"), RUNNING.withQuestion("somebody")),
        PAUSING_MEMBER(BrokerStatus.of("ours").withPause(REFUSAL), RUNNING),
        FORMERLY_PAUSING_MEMBER(BrokerStatus.of("earlier").withPause(REFUSAL), RUNNING),
        OBJECTING_MEMBER(BrokerStatus.of("ours"), objecting(RUNNING)),
        OBJECTING_OUTSIDER(BrokerStatus.NONE, objecting(BrokerRegistration.NONE)),
        FORGOTTEN(BrokerStatus.NONE, BrokerRegistration.NONE);

        @SuppressWarnings("ImmutableEnumChecker") // Its collections are unmodifiable copies.
        private final BrokerRecord record;

        Other(BrokerStatus status, BrokerRegistration registration) {
            record = new BrokerRecord(0, 1, status, registration);
        }

        private static BrokerRegistration objecting(BrokerRegistration registration) {
            return registration.withRefusal(new ProcessRefusal("process", Instant.EPOCH, REFUSAL));
        }
    }

    /** Every sequence of three brokers, and so every order. */
    private static List<List<Other>> clusters() {
        List<List<Other>> clusters = new ArrayList<>();
        for (Other first : Other.values()) {
            for (Other second : Other.values()) {
                Stream.of(Other.values()).forEach(third -> clusters.add(List.of(first, second, third)));
            }
        }
        return clusters;
    }

    private static Observation observe(List<Other> others, String address) {
        List<BrokerRecord> brokers = IntStream.range(0, others.size())
                .mapToObj(id -> new BrokerRecord(
                        id,
                        1,
                        others.get(id).record.status(),
                        others.get(id).record.registration()))
                .toList();
        return new Observation(
                new ClusterRecord("c", ClusterState.READY, 1, Instant.EPOCH, "ada", ""),
                new CoordinationState("ours", Set.of(), brokers, RepairLock.NONE, DatabaseServer.UNKNOWN),
                address,
                0,
                Instant.EPOCH);
    }

    @Test
    void onePauseStopsEveryBrokerAndOneObjectionStopsANewcomerUnlessItWorksAndIsOutvoted() {
        for (List<Other> others : clusters()) {
            Observation now = observe(others, "db");
            boolean isPaused = others.contains(Other.PAUSING_MEMBER);
            int outsiders = Collections.frequency(others, Other.OBJECTING_OUTSIDER);
            int members = others.size() - outsiders - Collections.frequency(others, Other.FORGOTTEN);

            assertThat(Stream.of(
                                    AdmissionRules.admit(SEEN, now),
                                    AdmissionRules.admitNewcomer(null, now),
                                    AdmissionRules.admitNewcomer(SEEN, now))
                            .map(AdmissionRules.Admission.FollowOthers.class::isInstance))
                    .as("%s", others)
                    .containsExactly(
                            isPaused,
                            isPaused || outsiders > 0 || others.contains(Other.OBJECTING_MEMBER),
                            isPaused || (outsiders > 0 && outsiders >= members));
        }
    }

    @Test
    void aNewAddressIsRefusedWhileAnyBrokerHasNotAnswered() {
        for (List<Other> others : clusters()) {
            CatalogueStore store = new InMemoryCatalogueStore(
                    new InMemoryCatalogueStore.Database(Clock.systemUTC()), Retention.NONE, StoreListener.NONE);
            NewAddressCheck check =
                    new NewAddressCheck(store, new BrokerIdentity("c", 9, "mover", Duration.ofSeconds(1)));
            Observation now = observe(others, "elsewhere");

            assertThat(check.objection(SEEN, now).isPresent())
                    .as("before it has asked %s", others)
                    .isEqualTo(others.stream().anyMatch(other -> other.name().endsWith("MEMBER")));
            assertThat(check.objection(SEEN, now).isPresent())
                    .as("after it has asked %s", others)
                    .isEqualTo(others.contains(Other.ASKED_MEMBER));
        }
    }
}
