package dev.shelfmark.compat.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.harness.Concurrently;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.store.cluster.Refusal;
import dev.shelfmark.store.cluster.RepairLock;
import dev.shelfmark.store.cluster.Safeguard;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Cluster records, heartbeats and the coordination state. */
@DisplayName("Clusters: records, heartbeats and the coordination state")
public abstract class ClustersContract extends StoreContract {

    private static final Instant WHEN = Instant.parse("2026-02-03T04:05:06.789Z");

    private StoreAdministration administration;
    private String clusterId;

    @BeforeEach
    final void chooseUnregisteredCluster() {
        administration = administration();
        clusterId = newClusterId();
    }

    private ClusterRecord record(ClusterState state, long revision) {
        return new ClusterRecord(
                clusterId, state, revision, WHEN, "Zoë <ops@example.org>", "moved in; it's \"fine\" ✓");
    }

    @Test
    @DisplayName("A read sees every acknowledged change, in every field and state")
    void seesChanges() {
        CatalogueStore other = open();
        assertThat(store().cluster(clusterId)).isEmpty();
        assertThat(administration.cluster(clusterId)).isEmpty();
        long revision = 0;
        for (ClusterState state : ClusterState.values()) {
            ClusterRecord next = record(state, ++revision);
            assertThat(administration.putCluster(next)).isTrue();
            assertThat(store().cluster(clusterId)).contains(next);
            assertThat(other.cluster(clusterId)).contains(next);
            assertThat(administration.cluster(clusterId)).contains(next);
            assertThat(administration.clusters()).contains(next);
        }
        ClusterRecord withoutNote = new ClusterRecord(clusterId, ClusterState.READY, ++revision, WHEN, "", "");
        assertThat(administration.putCluster(withoutNote)).isTrue();
        assertThat(store().cluster(clusterId)).contains(withoutNote);
        assertThat(administration.clusters())
                .extracting(ClusterRecord::clusterId)
                .containsOnlyOnce(clusterId, cluster);
    }

    @Test
    @DisplayName("A record's condition is kept, whatever its note says")
    void keepsCondition() {
        long revision = 0;
        for (CatalogueCondition condition : CatalogueCondition.values()) {
            for (String note : List.of("", "'shelfmark repair' has not finished", "[REPLACED] x")) {
                ClusterRecord next =
                        new ClusterRecord(clusterId, ClusterState.READY, ++revision, WHEN, "", note, condition);
                assertThat(administration.putCluster(next)).isTrue();
                assertThat(administration.cluster(clusterId)).contains(next);
            }
        }
    }

    @Test
    @DisplayName("A record is written only if the stored one has the previous revision")
    void revisions() {
        assertThat(administration.putCluster(record(ClusterState.READY, 2))).isFalse();
        assertThat(store().cluster(clusterId)).isEmpty();
        for (long revision = 1; revision <= 3; revision++) {
            ClusterRecord stored = record(ClusterState.IMPORTING, revision);
            assertThat(administration.putCluster(stored)).isTrue();
            for (long wrong : new long[] {1, revision, revision + 2}) {
                assertThat(administration.putCluster(record(ClusterState.READY, wrong)))
                        .as("%s after %s", wrong, revision)
                        .isFalse();
            }
            assertThat(store().cluster(clusterId)).contains(stored);
        }
    }

    @Test
    @DisplayName("Exactly one of several writers of a revision wins")
    void oneWriter() throws Exception {
        for (long revision = 1; revision <= 3; revision++) {
            long next = revision;
            List<Callable<Boolean>> writers = IntStream.range(0, 4)
                    .<Callable<Boolean>>mapToObj(i -> {
                        StoreAdministration own = administration();
                        return () -> own.putCluster(record(ClusterState.READY, next));
                    })
                    .toList();
            assertThat(Collections.frequency(Concurrently.run(writers), true)).isEqualTo(1);
        }
    }

    static BrokerHeartbeat beat(String clusterId, int broker, long beats, @Nullable ClusterState acknowledged) {
        return new BrokerHeartbeat(
                clusterId,
                broker,
                "start-" + broker,
                beats,
                broker % 2 == 0 ? BrokerHeartbeat.Mode.BRIDGE : BrokerHeartbeat.Mode.CATALOGUE,
                "1.0-✓",
                acknowledged,
                acknowledged == null ? 0 : beats,
                Duration.ofMillis(12_345),
                WHEN,
                acknowledged == null ? "" : "waiting for \"it\"",
                broker % 2 == 0 ? TopicManagerStatus.WRONG_PARTITION_COUNT : TopicManagerStatus.NOT_REPORTED,
                beats % 2 == 0
                        ? Map.of()
                        : Map.of(Safeguard.JOURNAL, "/data: it is full ✓", Safeguard.TESTED_KAFKA, "9.9"));
    }

    @Test
    @DisplayName("A heartbeat is visible at once in every field, and replaces only that broker's last one")
    void heartbeats() {
        String other = newClusterId();
        assertThat(administration.heartbeats(clusterId)).isEmpty();
        store().heartbeat(beat(other, 7, 1, null));
        store().heartbeat(beat(clusterId, 10, 1, null));
        CatalogueStore second = open();
        long beats = 0;
        for (ClusterState state : ClusterState.values()) {
            BrokerHeartbeat next = beat(clusterId, 9, ++beats, state);
            second.heartbeat(next);
            second.heartbeat(next);
            assertThat(administration.heartbeats(clusterId)).containsExactly(next, beat(clusterId, 10, 1, null));
        }
        assertThat(administration.heartbeats(other)).containsExactly(beat(other, 7, 1, null));
    }

    private static BrokerRecord brokerRecord(int broker, long counter) {
        return new BrokerRecord(broker, counter, BrokerStatus.NONE);
    }

    private void assertBrokerRecords(CatalogueStore store, BrokerRecord... brokers) {
        CoordinationState found = store.coordination(clusterId).orElseThrow();
        assertThat(found.catalogueId()).isEqualTo("first");
        assertThat(found.brokers()).containsExactly(brokers);
    }

    @Test
    @DisplayName("A catalogue gets its id once, and a broker's record is visible at once in every field")
    void keepsCoordinationState() {
        CatalogueStore other = open();
        assertThat(store().coordination(clusterId)).isEmpty();
        store().putBrokerRecord(clusterId, brokerRecord(10, 4));
        assertThat(store().coordination(clusterId)).isEmpty();
        store().initCatalogueId(clusterId, "first");
        other.initCatalogueId(clusterId, "second");
        assertBrokerRecords(other, brokerRecord(10, 4));
        BrokerRecord noticed = new BrokerRecord(
                9,
                3,
                BrokerStatus.of("first")
                        .withPause(new Refusal(
                                Refusal.Kind.OLDER_CATALOGUE, "first", Set.of("a", "b"), "it \"was rolled back\" ✓")));
        other.putBrokerRecord(clusterId, noticed);
        other.putBrokerRecord(clusterId, brokerRecord(10, Long.MAX_VALUE));
        assertBrokerRecords(store(), noticed, brokerRecord(10, Long.MAX_VALUE));
        assertThat(store().coordination(newClusterId())).isEmpty();
    }

    @Test
    @DisplayName("A broker's registration is independent of its counter and visible at once")
    void keepsRegistration() {
        store().initCatalogueId(clusterId, "first");
        BrokerRegistration asked = BrokerRegistration.running("4711@host/1", "").withQuestion("12@other/2");
        store().putRegistration(clusterId, 10, asked);
        store().putRegistration(clusterId, 9, BrokerRegistration.running("1@a", ""));
        store().putBrokerRecord(clusterId, brokerRecord(10, 5));
        CatalogueStore other = open();
        other.putRegistration(clusterId, 9, BrokerRegistration.NONE);
        assertBrokerRecords(other, brokerRecord(9, 0), new BrokerRecord(10, 5, BrokerStatus.NONE, asked));
        assertThat(other.address()).isNotEmpty().isEqualTo(store().address());
    }

    /** A status in which no two fields have the same value. */
    static BrokerStatus fullStatus(String clusterId) {
        return new BrokerStatus(
                "first",
                11,
                new Refusal(Refusal.Kind.OLDER_CATALOGUE, "refused", Set.of("a", "b"), "it's \"gone\", {NULL}\n✓"),
                new QuarantineNotice(quarantined(clusterId), 15, 16));
    }

    private static List<QuarantinedPartition> quarantined(String clusterId) {
        List<Quarantine.Cause> causes = List.of(Quarantine.Cause.values());
        List<String> names = List.of("orders", "", "NULL", "a,\"b\"");
        return IntStream.range(0, causes.size())
                .mapToObj(i -> new QuarantinedPartition(
                        new PartitionKey(clusterId, new UUID(-1, -i), 9 - i),
                        names.get(i % names.size()),
                        new Quarantine(causes.get(i), Long.MAX_VALUE - i)))
                .toList();
    }

    @Test
    @DisplayName("Every field of a status and of a registration is kept, and replaced by the next write")
    void keepsEveryField() {
        store().initCatalogueId(clusterId, "first");
        for (Refusal.Kind kind : Refusal.Kind.values()) {
            BrokerRegistration registration = new BrokerRegistration(
                    kind.blamesCatalogue() ? BrokerRegistration.State.RUNNING : BrokerRegistration.State.STOPPED,
                    "stopped",
                    "directory",
                    "refused at 1: asker",
                    new ProcessRefusal("12@other/2", WHEN, new Refusal(kind, "other", Set.of("c"), "why")));
            store().putRegistration(clusterId, 1, registration);
            store().putBrokerRecord(clusterId, new BrokerRecord(1, 2, fullStatus(clusterId)));
            assertBrokerRecords(store(), new BrokerRecord(1, 2, fullStatus(clusterId), registration));
        }

        store().putBrokerRecord(clusterId, brokerRecord(1, 2));
        administration.forgetBroker(clusterId, 1);
        assertBrokerRecords(store(), brokerRecord(1, 2));
    }

    @Test
    @DisplayName("A repair lock is written only after the preceding revision, and a new catalogue id releases it")
    void keepsRepairLock() {
        RepairLock first = new RepairLock(1, quarantined(clusterId));
        assertThat(administration.putRepairLock(clusterId, first))
                .as("without an id")
                .isFalse();
        assertThat(store().coordination(clusterId)).isEmpty();
        store().initCatalogueId(clusterId, "first");
        assertThat(repairLock()).isEqualTo(RepairLock.NONE);
        assertThat(administration.putRepairLock(clusterId, new RepairLock(2, List.of())))
                .isFalse();
        assertThat(administration.putRepairLock(clusterId, first)).isTrue();
        assertThat(repairLock()).isEqualTo(first);

        store().putBrokerRecord(clusterId, brokerRecord(7, 1));
        store().putBrokerRecord(clusterId, brokerRecord(3, 1));
        store().initCatalogueId(clusterId, "late");
        assertThat(administration.putRepairLock(clusterId, new RepairLock(1, List.of())))
                .isFalse();
        assertThat(administration.replaceCatalogueId(clusterId, Optional.of("other"), "second", Set.of()))
                .isFalse();
        assertThat(repairLock()).isEqualTo(first);

        assertThat(administration.replaceCatalogueId(clusterId, Optional.of("first"), "second", Set.of()))
                .isTrue();
        assertThat(repairLock()).isEqualTo(new RepairLock(1, List.of()));
        RepairLock second = new RepairLock(2, first.partitions().subList(0, 1));
        assertThat(administration.putRepairLock(clusterId, second)).isTrue();
        assertThat(repairLock()).isEqualTo(second);
    }

    private RepairLock repairLock() {
        return store().coordination(clusterId).orElseThrow().repairLock();
    }

    @Test
    @DisplayName(
            "A notice and a repair lock hold as many partitions as they may, with the longest names that Kafka allows")
    void keepsLongestLists() {
        long version = Long.MAX_VALUE;
        List<QuarantinedPartition> most = IntStream.range(0, QuarantineNotice.MAX_NAMED)
                .mapToObj(i -> new QuarantinedPartition(
                        new PartitionKey(clusterId, UUID.randomUUID(), Integer.MAX_VALUE - i),
                        "n".repeat(249),
                        new Quarantine(Quarantine.Cause.UNDER_REPAIR, version)))
                .toList();
        store().initCatalogueId(clusterId, "first");
        BrokerRecord longest =
                new BrokerRecord(1, 1, fullStatus(clusterId).withQuarantine(new QuarantineNotice(most, 1, 1)));

        store().putBrokerRecord(clusterId, longest);
        assertThat(administration.putRepairLock(clusterId, new RepairLock(1, most)))
                .isTrue();

        assertBrokerRecords(store(), longest);
        assertThat(repairLock().partitions()).isEqualTo(most);
    }

    @Test
    @DisplayName("A late write never lowers a broker's counter; a write with the same counter replaces the record")
    void counterNeverFalls() {
        store().initCatalogueId(clusterId, "first");
        store().putBrokerRecord(clusterId, brokerRecord(10, 5));
        store().putBrokerRecord(clusterId, brokerRecord(10, 4));
        assertBrokerRecords(store(), brokerRecord(10, 5));
        BrokerRecord noticed = new BrokerRecord(
                10,
                5,
                BrokerStatus.of("first")
                        .withPause(
                                new Refusal(Refusal.Kind.OLDER_CATALOGUE, "first", Set.of("a"), "it was rolled back")));
        store().putBrokerRecord(clusterId, noticed);
        store().putBrokerRecord(clusterId, brokerRecord(10, 4));
        assertBrokerRecords(store(), noticed);
        store().putBrokerRecord(clusterId, brokerRecord(10, 6));
        assertBrokerRecords(store(), brokerRecord(10, 6));
    }

    @Test
    @DisplayName("The catalogue's id is replaced only if it is the expected one, and brokers' records stay")
    void replacesCatalogueId() {
        assertThat(administration.coordination(clusterId)).isEmpty();
        assertThat(administration.replaceCatalogueId(clusterId, Optional.of("none"), "first", Set.of()))
                .isFalse();
        assertThat(store().coordination(clusterId)).isEmpty();
        assertThat(administration.replaceCatalogueId(clusterId, Optional.empty(), "first", Set.of("lost")))
                .isTrue();
        store().putBrokerRecord(clusterId, brokerRecord(1, 7));
        assertThat(administration.replaceCatalogueId(clusterId, Optional.empty(), "second", Set.of()))
                .isFalse();
        assertThat(administration.replaceCatalogueId(clusterId, Optional.of("other"), "second", Set.of()))
                .isFalse();
        assertBrokerRecords(store(), brokerRecord(1, 7));
        CoordinationState first = store().coordination(clusterId).orElseThrow();
        assertThat(first.replaces()).containsExactly("lost");
        assertThat(administration.coordination(clusterId)).contains(first);
        assertThat(administration.replaceCatalogueId(
                        clusterId, Optional.of("first"), "second", Set.of("first", "lost")))
                .isTrue();
        CoordinationState second = store().coordination(clusterId).orElseThrow();
        assertThat(second.catalogueId()).isEqualTo("second");
        assertThat(second.replaces()).containsExactlyInAnyOrder("first", "lost");
        assertThat(second.brokers()).containsExactly(brokerRecord(1, 7));
    }

    @Test
    @DisplayName("Migrating an up-to-date schema does nothing")
    void migrated() {
        assertThat(administration.schema().pending()).isEmpty();
        assertThat(administration.schema().current())
                .isEqualTo(administration.schema().supported());
        assertThat(administration.migrate()).isEmpty();
        assertThat(store().cluster(cluster)).isPresent();
    }
}
