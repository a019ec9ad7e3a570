package dev.shelfmark.jdbc.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.compat.harness.FaultProxy;
import dev.shelfmark.jdbc.connection.JdbcStoreConfig;
import dev.shelfmark.jdbc.fixture.Fixtures;
import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.BulkLoader.ImportPosition;
import dev.shelfmark.store.admin.BulkLoader.LoadResult;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class BulkLoaderTest {

    private static final Duration TERM = Duration.ofSeconds(60);
    private static final String CLUSTER = "cluster-a";

    private final TestDatabase database = TestServer.shared().database();
    private final StoreAdministration administration = database.administration();
    private final CatalogueStore store = database.store();
    private final List<BulkLoader> loaders = new ArrayList<>();
    private final BulkLoader loader = claim(CLUSTER, "ada");

    BulkLoaderTest() {
        put(ClusterState.IMPORTING, 1);
    }

    @AfterEach
    void close() {
        loaders.forEach(BulkLoader::close);
        store.close();
        administration.close();
    }

    private void put(ClusterState state, long revision) {
        assertThat(administration.putCluster(new ClusterRecord(CLUSTER, state, revision, Instant.EPOCH, "test", "")))
                .isTrue();
    }

    private BulkLoader claim(String cluster, String holder) {
        LoadClaim claim = administration.claimLoad(cluster, ClusterState.IMPORTING, holder, TERM);
        assertThat(claim).isInstanceOf(LoadClaim.Granted.class);
        BulkLoader claimed = ((LoadClaim.Granted) claim).loader();
        loaders.add(claimed);
        return claimed;
    }

    private static SegmentRecord segment(long start, SegmentState state, long version) {
        return SegmentRecord.builder(
                        UUID.randomUUID(), start, start + 99, LeaderEpochs.of(new int[] {1, 2, 7}, new long[] {
                            start, start + 5, start + 5
                        }))
                .state(state)
                .sizeInBytes(123)
                .txnIndexEmpty(true)
                .customMetadata(version % 2 == 0 ? null : CustomMetadata.of(new byte[] {0, 92, -1}))
                .brokerId(3)
                .eventTimestampMs(4)
                .version(version)
                .finishedVersion(version)
                .build();
    }

    private static PartitionLoad load(
            PartitionKey key,
            long expected,
            List<SegmentRecord> added,
            List<SegmentRecord> replaced,
            Set<UUID> removed) {
        return new PartitionLoad(key, expected, summary(expected + 1), added, replaced, removed, 5, expected + 10);
    }

    private static PartitionSummary summary(long version) {
        return new PartitionSummary(
                version,
                "töpic\t\\N",
                7,
                99,
                PartitionDeletion.DELETE_PARTITION_MARKED,
                new TreeMap<>(Map.of(1, version * 100, 2, 5L)));
    }

    private List<SegmentRecord> segments(PartitionKey key) {
        List<SegmentRecord> segments = new ArrayList<>();
        store.read(key, new Selection.All(), segments::add);
        return segments;
    }

    @Test
    void loadsManyPartitionsAsTheStoreReadsThem() {
        assertThat(loader.empty()).isTrue();
        PartitionKey one = Fixtures.partition();
        PartitionKey two = Fixtures.partition();
        SegmentRecord a = segment(0, SegmentState.COPY_SEGMENT_FINISHED, 1);
        SegmentRecord b = segment(100, SegmentState.COPY_SEGMENT_STARTED, 2);
        SegmentRecord c = segment(0, SegmentState.DELETE_SEGMENT_STARTED, 3);

        assertThat(loader.load(List.of(
                        load(one, 0, List.of(a, b), List.of(), Set.of()),
                        load(two, 0, List.of(c), List.of(), Set.of()))))
                .isEqualTo(LoadResult.LOADED);

        assertThat(segments(one)).containsExactlyInAnyOrder(a, b);
        assertThat(segments(two)).containsExactly(c);
        assertThat(store.read(one, new Selection.SummaryOnly(), s -> {})).isEqualTo(summary(1));
        assertThat(loader.empty()).isFalse();
        assertThat(loader.progress(5)).containsOnly(Map.entry(one, 10L), Map.entry(two, 10L));
        assertThat(loader.progress(6)).isEmpty();
    }

    @Test
    void aLoadReplacesAndRemovesSegments() {
        PartitionKey key = Fixtures.partition();
        SegmentRecord a = segment(0, SegmentState.COPY_SEGMENT_FINISHED, 1);
        SegmentRecord b = segment(100, SegmentState.COPY_SEGMENT_FINISHED, 1);
        SegmentRecord moved = Fixtures.with(a, SegmentState.DELETE_SEGMENT_STARTED, 2);

        assertThat(loader.load(List.of(
                        load(key, 0, List.of(a, b), List.of(), Set.of()),
                        load(key, 1, List.of(), List.of(moved), Set.of(b.segmentId())))))
                .isEqualTo(LoadResult.LOADED);

        assertThat(segments(key)).containsExactly(moved);
        assertThat(store.read(key, new Selection.SummaryOnly(), s -> {})).isEqualTo(summary(2));
        List<SegmentRecord> any = new ArrayList<>();
        store.read(key, new Selection.ById(Set.of(b.segmentId())), any::add);
        assertThat(any).isEmpty();
        assertThat(loader.progress(5)).containsOnly(Map.entry(key, 11L));
    }

    @Test
    void nothingOfAStepIsLoadedOnAVersionConflict() {
        PartitionKey one = Fixtures.partition();
        PartitionKey two = Fixtures.partition();
        loader.load(List.of(load(two, 0, List.of(), List.of(), Set.of())));

        for (long wrong : new long[] {0, 2}) {
            assertThat(loader.load(List.of(
                            load(
                                    one,
                                    0,
                                    List.of(segment(0, SegmentState.COPY_SEGMENT_STARTED, 1)),
                                    List.of(),
                                    Set.of()),
                            load(two, wrong, List.of(), List.of(), Set.of()))))
                    .isEqualTo(LoadResult.VERSION_CONFLICT);
        }

        assertThat(segments(one)).isEmpty();
        assertThat(store.read(one, new Selection.SummaryOnly(), s -> {})).isEqualTo(PartitionSummary.NEW);
        assertThat(loader.progress(5)).containsOnlyKeys(two);
    }

    @Test
    void loadsAndTheirPositionAreOneTransaction() {
        PartitionKey key = Fixtures.partition();
        SegmentRecord added = segment(0, SegmentState.COPY_SEGMENT_FINISHED, 1);
        List<PartitionLoad> loads = List.of(load(key, 0, List.of(added), List.of(), Set.of()));
        database.execute("alter table shelfmark.import_position add check (source_id <> 'refused')");

        assertThatThrownBy(() -> loader.loadAndSetPosition(loads, 5, new ImportPosition("refused", 10)))
                .isInstanceOf(StoreException.class);
        assertThat(loader.empty()).isTrue();

        assertThat(loader.loadAndSetPosition(loads, 5, new ImportPosition("topic", 10)))
                .isEqualTo(LoadResult.LOADED);
        assertThat(segments(key)).containsExactly(added);
    }

    @Test
    void aStatementTimeoutNamesTheSettingForImports() throws SQLException {
        loader.close();
        try (Connection other = database.connect();
                Statement statement = other.createStatement();
                StoreAdministration hurried = database.administration(
                        JdbcStoreConfig.MIGRATION_TIMEOUT, "1000", JdbcStoreConfig.LOCK_TIMEOUT, "0");
                BulkLoader blocked = ((LoadClaim.Granted)
                                hurried.claimLoad(CLUSTER, ClusterState.IMPORTING, "ada", TERM))
                        .loader()) {
            other.setAutoCommit(false);
            statement.execute("lock table shelfmark.import_position");
            assertThatThrownBy(blocked::positions)
                    .isInstanceOf(StoreException.Unavailable.class)
                    .hasMessageContaining("57014")
                    .hasMessageContaining("jdbc.migration.timeout.ms")
                    .hasMessageNotContaining(JdbcStoreConfig.STATEMENT_TIMEOUT);
            other.rollback();
        }
        assertThat(JdbcStoreConfig.definition().configKeys())
                .hasEntrySatisfying(
                        JdbcStoreConfig.MIGRATION_TIMEOUT,
                        setting -> assertThat(setting.documentation).contains("import"));
    }

    @Test
    void aTransactionWhoseConnectionVanishesEndsOnBothSides() {
        loader.close();
        try (FaultProxy proxy = new FaultProxy("localhost", database.server().port());
                StoreAdministration distant = database.administration(
                        JdbcStoreConfig.URL,
                        "jdbc:postgresql://" + proxy.host() + ":" + proxy.port() + "/" + database.name()
                                + "?sslmode=disable",
                        // If the limit does not work, the test fails after this time instead of ten minutes.
                        JdbcStoreConfig.MIGRATION_TIMEOUT,
                        "20000");
                StoreAdministration patient = database.administration(JdbcStoreConfig.LOCK_TIMEOUT, "0")) {
            distant.limitRequests(() -> Optional.of(Duration.ofSeconds(3)));
            proxy.vanishAfter("with taken as");
            BulkLoader orphaned =
                    ((LoadClaim.Granted) distant.claimLoad(CLUSTER, ClusterState.IMPORTING, "ada", TERM)).loader();
            assertThat(proxy.hasVanished())
                    .as("the claim outlasts a lost answer")
                    .isTrue();
            proxy.vanishAfter("for share");

            assertThatThrownBy(orphaned::renew)
                    .isInstanceOf(StoreException.OutcomeUnknown.class)
                    .hasMessageContaining("no answer within 3 s");
            assertThat(patient.putCluster(new ClusterRecord(CLUSTER, ClusterState.READY, 2, Instant.EPOCH, "test", "")))
                    .isTrue();
        }
    }

    @Test
    void aClaimHasOneHolderAtATime() {
        StoreAdministration loading = administration;
        assertThat(loading.claimLoad(CLUSTER, ClusterState.IMPORTING, "eve", TERM))
                .isInstanceOfSatisfying(
                        LoadClaim.Held.class, held -> assertThat(held.holder()).isEqualTo("ada"));
        claim("cluster-b", "eve");

        database.execute("update shelfmark.import_claim set until = now() where cluster_id = 'cluster-a'");
        BulkLoader taken = claim(CLUSTER, "eve");

        PartitionKey key = Fixtures.partition();
        assertThat(loader.load(List.of(load(key, 0, List.of(), List.of(), Set.of()))))
                .isEqualTo(LoadResult.CLAIM_LOST);
        assertThat(loader.setPosition(5, new ImportPosition("topic", 1))).isEqualTo(LoadResult.CLAIM_LOST);
        assertThat(loader.renew()).isEqualTo(LoadResult.CLAIM_LOST);
        assertThat(store.read(key, new Selection.SummaryOnly(), s -> {})).isEqualTo(PartitionSummary.NEW);
        loader.close();
        assertThat(taken.renew()).isEqualTo(LoadResult.LOADED);
    }

    @Test
    void closingALoaderReleasesItsClaim() {
        loader.close();
        claim(CLUSTER, "eve");
        assertThatThrownBy(loader::renew).isInstanceOf(StoreException.Unavailable.class);
    }

    @Test
    void aClaimIsValidForOneClusterState() {
        loader.setPosition(5, new ImportPosition("topic", 1));
        loader.close();
        put(ClusterState.DRAINING_TO_READY, 2);
        StoreAdministration loading = administration;
        try (BulkLoader late =
                ((LoadClaim.Granted) loading.claimLoad(CLUSTER, ClusterState.IMPORTING, "ada", TERM)).loader()) {
            assertThat(late.renew()).isEqualTo(LoadResult.NOT_IMPORTING);
        }
        try (BulkLoader last = ((LoadClaim.Granted)
                        loading.claimLoad(CLUSTER, ClusterState.DRAINING_TO_READY, "ada", TERM))
                .loader()) {
            assertThat(last.setPosition(5, new ImportPosition("topic", 2))).isEqualTo(LoadResult.LOADED);
            put(ClusterState.IMPORTING, 3);
            assertThat(last.renew()).isEqualTo(LoadResult.NOT_IMPORTING);
        }
        assertThat(loading.importPositions(CLUSTER)).containsExactly(Map.entry(5, new ImportPosition("topic", 2)));
    }

    @Test
    void nothingIsLoadedOnceTheClusterIsReady() {
        put(ClusterState.READY, 2);
        PartitionKey key = Fixtures.partition();

        assertThat(loader.load(List.of(load(key, 0, List.of(), List.of(), Set.of()))))
                .isEqualTo(LoadResult.NOT_IMPORTING);
        assertThat(loader.setPosition(5, new ImportPosition("topic", 1))).isEqualTo(LoadResult.NOT_IMPORTING);
        assertThat(loader.renew()).isEqualTo(LoadResult.NOT_IMPORTING);
        assertThat(store.read(key, new Selection.SummaryOnly(), s -> {})).isEqualTo(PartitionSummary.NEW);
        assertThat(loader.positions()).isEmpty();
    }
}
