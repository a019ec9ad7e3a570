package dev.shelfmark.audit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.audit.status.Problem;
import dev.shelfmark.audit.status.Refusals;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.store.cluster.Refusal;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What the status says about a cluster does not depend on which of its brokers has which id. */
final class BrokerOrderTest {

    private static final String CLUSTER = "c";
    private static final String CATALOGUE = "ours";
    private static final Instant NOW = Instant.parse("2026-06-01T00:00:00Z");

    /** @param inKafka whether Kafka shows the broker as active, or null if Kafka does not know it */
    private record Broker(
            BrokerStatus status,
            BrokerRegistration registration,
            Instant heartbeat,
            String waitingFor,
            @Nullable Boolean inKafka) {}

    private final Random random = new Random(1);

    @Test
    void everyOrderOfRandomBrokersHasTheSameVerdict() {
        Map<String, Set<Object>> answers = new TreeMap<>();
        for (int cluster = 0; cluster < 300; cluster++) {
            List<Broker> brokers = new ArrayList<>(List.of(anyBroker(), anyBroker(), anyBroker()));
            boolean asksKafka = random.nextBoolean();
            Map<String, Object> verdict = verdict(brokers, asksKafka);
            // Two alternating swaps go through all six orders.
            for (int swap = 0; swap < 5; swap++) {
                Collections.swap(brokers, swap % 2, swap % 2 + 1);
                assertThat(verdict(brokers, asksKafka)).as("%s", brokers).isEqualTo(verdict);
            }
            verdict.forEach((question, answer) ->
                    answers.computeIfAbsent(question, unused -> new HashSet<>()).add(answer));
        }
        assertThat(answers)
                .allSatisfy((question, seen) ->
                        assertThat(seen).as("the answers to '%s'", question).hasSizeGreaterThan(1));
    }

    private Broker anyBroker() {
        BrokerStatus status = BrokerStatus.of(any(CATALOGUE, CATALOGUE, CATALOGUE, "earlier"));
        if (random.nextInt(8) == 0) {
            status = status.withPause(anyRefusal());
        }
        if (random.nextBoolean()) {
            QuarantinedPartition partition = new QuarantinedPartition(
                    new PartitionKey(CLUSTER, new UUID(1, 1), random.nextInt(2)),
                    "orders",
                    any(Quarantine.DAMAGED, Quarantine.lostCommits(5), Quarantine.lostCommits(1L << 40)));
            status = status.withQuarantine(new QuarantineNotice(List.of(partition), random.nextInt(3), 0));
        }
        BrokerRegistration running = BrokerRegistration.running("process", "disk");
        BrokerRegistration registration =
                any(running, running, BrokerRegistration.stopped("disk"), BrokerRegistration.NONE);
        if (random.nextBoolean()) {
            registration =
                    registration.withRefusal(new ProcessRefusal(any("process", "copy"), anyTime(), anyRefusal()));
        }
        Boolean inKafka = random.nextInt(5) == 0 ? null : any(true, true, false);
        return new Broker(status, registration, anyTime(), any("", "a replay"), inKafka);
    }

    private Refusal anyRefusal() {
        return new Refusal(
                random.nextBoolean() ? Refusal.Kind.OLDER_CATALOGUE : any(Refusal.Kind.values()),
                any(CATALOGUE, CATALOGUE, CATALOGUE, "earlier"),
                Set.of(any("a", "b", "c")),
                any("one reason", "another reason"));
    }

    private Instant anyTime() {
        return NOW.minusSeconds(any(1, 1, 60, 600));
    }

    @SafeVarargs
    private <T> T any(T... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private static Map<String, Object> verdict(List<Broker> brokers, boolean asksKafka) {
        ClusterStatus status = statusOf(brokers, asksKafka);
        Refusals refusals = status.refusals();
        Map<String, Object> verdict = new TreeMap<>();
        verdict.put(
                "problems",
                status.problems().stream().map(Problem::kind).sorted().toList());
        verdict.put("refused", refusals.isCatalogueRefused());
        verdict.put("stopped", refusals.stopsBrokers());
        verdict.put("duplicate", refusals.hasDuplicateBroker());
        verdict.put("unregistered", refusals.mayBeFromUnregisteredProcess());
        verdict.put("seen ids", refusals.seenIds());
        verdict.put("running", status.runningBrokers().size());
        verdict.put("foreign", status.foreignBrokers().size());
        verdict.put("omitted", status.quarantines().omitted());
        verdict.put(
                "quarantines",
                status.quarantines().namedPartitions().stream()
                        .collect(Collectors.toMap(
                                key -> key,
                                key -> Set.copyOf(status.quarantines().quarantinesAt(key, 7)))));
        return verdict;
    }

    private static ClusterStatus statusOf(List<Broker> brokers, boolean asksKafka) {
        InMemoryCatalogueStore.Database database = new InMemoryCatalogueStore.Database(Clock.systemUTC());
        database.putCluster(new ClusterRecord(CLUSTER, ClusterState.READY, 1, Instant.EPOCH, "test", ""));
        CatalogueStore store = new InMemoryCatalogueStore(database, Retention.NONE, StoreListener.NONE);
        store.initCatalogueId(CLUSTER, CATALOGUE);
        Map<Integer, Boolean> inKafka = new HashMap<>();
        for (int id = 0; id < brokers.size(); id++) {
            Broker broker = brokers.get(id);
            boolean waits = !broker.waitingFor().isEmpty();
            store.putBrokerRecord(CLUSTER, new BrokerRecord(id, 1, broker.status()));
            store.putRegistration(CLUSTER, id, broker.registration());
            store.heartbeat(new BrokerHeartbeat(
                    CLUSTER,
                    id,
                    "process",
                    1,
                    BrokerHeartbeat.Mode.CATALOGUE,
                    "1.0",
                    waits ? null : ClusterState.READY,
                    waits ? 0 : 1,
                    Duration.ofMinutes(5),
                    broker.heartbeat(),
                    broker.waitingFor()));
            if (broker.inKafka() != null) {
                inKafka.put(id, broker.inKafka());
            }
        }
        ClusterStatus status = ClusterStatus.read(store.administration(), CLUSTER, NOW);
        return asksKafka ? status.withKafkaBrokers(inKafka) : status;
    }
}
