package dev.shelfmark.jdbc.schema;

import static dev.shelfmark.jdbc.schema.AuditViewsTest.VIEWS;
import static dev.shelfmark.jdbc.schema.AuditViewsTest.asAuditor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerRecord;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.BrokerStatus;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.ProcessRefusal;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantineNotice;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.store.cluster.Refusal;
import dev.shelfmark.store.cluster.RepairLock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The views fail for a partition that a broker has quarantined, and for a cluster whose brokers refuse the catalogue,
 * because a missing row would read as "no such segment".
 */
@Tag("integration")
final class QuarantinedViewsTest {

    private static final String CLUSTER = "cluster-a";
    private static final String CATALOGUE = "catalogue";
    private static final String REFUSAL = "rows of orders-7 in cluster cluster-a may be missing";
    private static final String PAUSE = "rows of cluster cluster-a may be missing";
    private static final Refusal OLD_BACKUP =
            new Refusal(Refusal.Kind.OLDER_CATALOGUE, CATALOGUE, Set.of("later"), "it has gone back");
    private static final String OF_ORDERS = "select count(*) from shelfmark_audit.segments where topic = 'orders'";

    private final TestDatabase database = TestServer.shared().database().withCluster(CLUSTER, ClusterState.READY);
    private final PartitionKey orders = new PartitionKey(CLUSTER, UUID.randomUUID(), 7);

    @AutoClose
    private final CatalogueStore store = database.store();

    QuarantinedViewsTest() {
        new AuditFixture(store, orders, "orders").put(AuditFixture.finished(1, 0, 99));
        AuditFixture.of(store, orders.topicId(), 8, "orders").put(AuditFixture.finished(1, 0, 99));
        AuditFixture.of(store, UUID.randomUUID(), 7, "clicks").put(AuditFixture.finished(1, 0, 99));
        store.initCatalogueId(CLUSTER, CATALOGUE);
        store.putRegistration(CLUSTER, 1, BrokerRegistration.running("process", "directory"));
    }

    private void quarantine(Quarantine quarantine) {
        announce(CATALOGUE, List.of(new QuarantinedPartition(orders, "orders", quarantine)), 0);
    }

    private void announce(String catalogueId, List<QuarantinedPartition> partitions, int omitted) {
        BrokerStatus status = BrokerStatus.of(catalogueId).withQuarantine(new QuarantineNotice(partitions, omitted, 0));
        store.putBrokerRecord(CLUSTER, new BrokerRecord(1, 1, status));
    }

    private void pause(String catalogueId) {
        store.putBrokerRecord(
                CLUSTER, new BrokerRecord(1, 1, BrokerStatus.of(catalogueId).withPause(OLD_BACKUP)));
    }

    private static List<String> queriesIn(String page) throws IOException {
        return Pattern.compile("(?s)```sql\\n(.*?)```")
                .matcher(Files.readString(Path.of("..", page)))
                .results()
                .map(query -> query.group(1))
                .toList();
    }

    private void assertTheDocumentedQueriesFail(String message) throws IOException {
        for (String page : List.of("README.md", "docs/guides/audit.md")) {
            assertThat(queriesIn(page))
                    .isNotEmpty()
                    .allSatisfy(query -> assertThatThrownBy(() -> asAuditor(database, query), query)
                            .hasMessageContaining(message));
        }
    }

    @Test
    void theDocumentedQueriesFailIfASegmentsRowIsMissing() throws IOException {
        database.execute("delete from shelfmark.segment");
        quarantine(Quarantine.DAMAGED);

        assertTheDocumentedQueriesFail(REFUSAL);
    }

    @Test
    void theDocumentedQueriesFailIfThePartitionsSummaryIsLostToo() throws IOException {
        database.execute("truncate shelfmark.segment, shelfmark.topic_partition cascade");
        quarantine(Quarantine.lostCommits(1));

        assertTheDocumentedQueriesFail(REFUSAL);
    }

    @Test
    void everyViewFailsOnlyForQueriesThatSelectThePartition() throws SQLException {
        quarantine(Quarantine.DAMAGED);

        for (String view : VIEWS) {
            String from = "select distinct topic from shelfmark_audit." + view + " where ";
            String byId = "topic_id = '" + TextualId.of(orders.topicId()) + "'";
            for (String selecting : List.of("true limit 1", "source_of_truth", "topic like 'ord%'", byId)) {
                assertThatThrownBy(() -> asAuditor(database, from + selecting)).hasMessageContaining(REFUSAL);
            }
            for (String other : List.of("topic = 'clicks'", "topic <> 'orders'", "not " + byId)) {
                assertThat(asAuditor(database, from + other)).containsExactly("clicks");
            }
            assertThat(asAuditor(database, from + "cluster_id = 'cluster-b'")).isEmpty();
        }
        assertThat(asAuditor(database, OF_ORDERS + " and partition = 8")).containsExactly("1");
        assertThat(asAuditor(database, "select source_of_truth from shelfmark_audit.clusters"))
                .containsExactly("t");
    }

    /** Returns a part of the error with which the views refuse to count the segments of orders. */
    private String advised(String pattern) {
        String error = String.valueOf(catchThrowable(() -> asAuditor(database, OF_ORDERS)));
        Matcher advised = Pattern.compile(pattern).matcher(error);
        assertThat(advised.find()).as(error).isTrue();
        return advised.group(1);
    }

    @Test
    void theAdvisedSettingShowsTheRemainingRows() throws SQLException {
        quarantine(Quarantine.DAMAGED);

        assertThat(asAuditor(database, advised("run \"([^\"]*)\" before"), OF_ORDERS + " and source_of_truth"))
                .containsExactly("2");
    }

    @Test
    void theAdvisedUrlServesAToolThatSendsOneQuery() throws SQLException {
        quarantine(Quarantine.DAMAGED);
        assertTheAdvisedUrlShowsTheRows();

        pause(CATALOGUE);
        assertTheAdvisedUrlShowsTheRows();

        announce(CATALOGUE, List.of(), 0);
        database.execute("update shelfmark.cluster set state = 'bridged'");
        assertTheAdvisedUrlShowsTheRows();
    }

    private void assertTheAdvisedUrlShowsTheRows() throws SQLException {
        String url = database.url() + (database.url().contains("?") ? "&" : "?") + advised("(options=\\S*=on)");
        try (Connection connection = DriverManager.getConnection(url, "auditor", "auditor");
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(OF_ORDERS)) {
            assertThat(rows.next()).isTrue();
            assertThat(rows.getInt(1)).isEqualTo(2);
        }
    }

    @Test
    void aJoinNeedsTheConditionOnEachViewAsTheHintSays() throws SQLException {
        quarantine(Quarantine.DAMAGED);
        String join = "select s.topic from shelfmark_audit.segments s join shelfmark_audit.history h using (segment_id)"
                + " where s.topic = 'clicks'";

        assertThatThrownBy(() -> asAuditor(database, join)).hasMessageContainingAll(REFUSAL, "each view of a join");
        assertThat(asAuditor(database, join + " and h.topic = 'clicks'")).containsExactly("clicks");
    }

    /** The partition is at version 1. */
    @Test
    void theViewsAgreeWithTheCommandsAboutWhenAQuarantineHolds() {
        List<Quarantine> quarantines =
                List.of(Quarantine.DAMAGED, Quarantine.lostCommits(1), Quarantine.lostCommits(2));
        for (BrokerRegistration registration :
                List.of(BrokerRegistration.running("process", ""), BrokerRegistration.stopped(""))) {
            store.putRegistration(CLUSTER, 1, registration);
            for (String catalogueId : List.of(CATALOGUE, "replaced")) {
                for (Quarantine quarantine : quarantines) {
                    for (int omitted : new int[] {0, 1}) {
                        announce(catalogueId, List.of(new QuarantinedPartition(orders, "", quarantine)), omitted);
                        assertAgreementWith(store.coordination(CLUSTER).orElseThrow());
                    }
                }
            }
        }
    }

    private void assertAgreementWith(CoordinationState state) {
        boolean mayBeAny = state.unlistedQuarantines() > 0;
        boolean isNamed =
                state.quarantines().stream().anyMatch(each -> !each.quarantine().endsAt(1));

        assertThat(isRefused("orders")).as("%s", state).isEqualTo(mayBeAny || isNamed);
        assertThat(isRefused("clicks")).as("%s", state).isEqualTo(mayBeAny);
    }

    private boolean isRefused(String topic) {
        Throwable failure = catchThrowable(() -> asAuditor(database, OF_ORDERS.replace("orders", topic)));
        if (failure != null) {
            assertThat(failure).hasMessageContaining("may be missing");
        }
        return failure != null;
    }

    @Test
    void aRepairsLockDoesNotCount() throws SQLException {
        Quarantine underRepair = Quarantine.underRepair(100);
        RepairLock lock = new RepairLock(1, List.of(new QuarantinedPartition(orders, "orders", underRepair)));
        try (StoreAdministration owner = database.administration()) {
            assertThat(owner.putRepairLock(CLUSTER, lock)).isTrue();
        }
        quarantine(underRepair);

        assertThat(asAuditor(database, OF_ORDERS)).containsExactly("2");
    }

    /** A broker lists a damaged partition as locked as soon as the repair has begun. */
    @Test
    void aRepairsLockDoesNotHideAMissingRow() throws IOException {
        database.execute("delete from shelfmark.segment");
        quarantine(Quarantine.underRepair(100));

        assertTheDocumentedQueriesFail(REFUSAL);
    }

    @Test
    void aReaderOfTheViewsAloneNeedsNoFurtherPrivilege() throws SQLException {
        database.execute("revoke all on all tables in schema shelfmark from auditor;"
                + " revoke usage on schema shelfmark from auditor");
        quarantine(Quarantine.DAMAGED);

        assertThatThrownBy(() -> asAuditor(database, OF_ORDERS)).hasMessageContaining(REFUSAL);
        assertThat(asAuditor(database, OF_ORDERS + " and partition = 8")).containsExactly("1");
    }

    /** The backup may be older than a topic, so a partition need not exist for its rows to be missing. */
    @Test
    void everyViewFailsForAnyTopicWhileTheBrokersRefuseTheCatalogue() throws IOException {
        pause(CATALOGUE);

        for (String view : VIEWS) {
            for (String selecting : List.of("true limit 1", "source_of_truth", "topic = 'clicks'", "topic = 'newer'")) {
                assertThatThrownBy(() ->
                                asAuditor(database, "select * from shelfmark_audit." + view + " where " + selecting))
                        .hasMessageContaining(PAUSE);
            }
        }
        database.execute("truncate shelfmark.segment, shelfmark.topic_partition cascade");
        assertTheDocumentedQueriesFail(PAUSE);
    }

    @Test
    void aRefusedCatalogueStopsNeitherOtherClustersNorTheAdvisedSetting() throws SQLException {
        database.withCluster("cluster-b", ClusterState.READY);
        new AuditFixture(store, new PartitionKey("cluster-b", UUID.randomUUID(), 0), "others")
                .put(AuditFixture.finished(1, 0, 99));
        pause(CATALOGUE);

        for (String view : VIEWS) {
            assertThat(asAuditor(
                            database, "select topic from shelfmark_audit." + view + " where cluster_id = 'cluster-b'"))
                    .containsExactly("others");
        }
        assertThat(asAuditor(database, advised("run \"([^\"]*)\" before"), OF_ORDERS))
                .containsExactly("2");

        database.execute("update shelfmark.cluster set state = 'recovering' where cluster_id = 'cluster-a'");
        for (String view : VIEWS) {
            assertThat(asAuditor(database, "select topic from shelfmark_audit." + view + " where source_of_truth"))
                    .containsExactly("others");
        }
    }

    @Test
    void aPauseEndsWithTheCataloguesId() throws SQLException {
        pause("replaced");

        assertThat(asAuditor(database, OF_ORDERS)).containsExactly("2");
    }

    /** The process may belong to a clone of the cluster. */
    @Test
    void theRefusalOfOneProcessDoesNotCount() throws SQLException {
        announce(CATALOGUE, List.of(), 0);
        ProcessRefusal notice = new ProcessRefusal("clone", Instant.now(), OLD_BACKUP);
        store.putRegistration(
                CLUSTER, 1, BrokerRegistration.running("process", "").withRefusal(notice));

        assertThat(asAuditor(database, OF_ORDERS)).containsExactly("2");
    }

    @Test
    void theLastReleaseReplacesTheViewsAndThisOneRenewsThem() throws IOException, SQLException {
        pause(CATALOGUE);

        database.execute("set role owner; set search_path = shelfmark; "
                + Files.readString(Path.of("src/test/resources/0.12.0/R__audit_views.sql")));
        database.execute("update shelfmark.schema_history set checksum = 0 where version is null and type = 'SQL'");
        assertThat(asAuditor(database, OF_ORDERS)).containsExactly("2");

        assertThat(database.migrate()).containsExactly(AuditViews.STEP);
        assertThatThrownBy(() -> asAuditor(database, OF_ORDERS)).hasMessageContaining(PAUSE);
    }
}
