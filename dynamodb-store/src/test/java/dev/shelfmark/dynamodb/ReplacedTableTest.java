package dev.shelfmark.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.dynamodb.connection.DynamoDbStoreConfig;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/**
 * A table comes back under its old name, and a partition's last commit lacks its segment. The plugin drops its cache
 * whenever the store counts a server change.
 */
@Tag("dynamodb")
final class ReplacedTableTest {

    private static final PartitionCommit NEXT =
            Commits.commit(1, 2, Map.of(), Commits.segment(2, 100, SegmentState.COPY_SEGMENT_STARTED, 2));

    @AutoClose
    private final DynamoDbFixture dynamoDb = new DynamoDbFixture();

    private final DynamoDbClient client = dynamoDb.client();
    private final ScriptedAnswers answers = new ScriptedAnswers();
    private final PartitionKey key = Commits.partition();
    private final CatalogueStore broker = dynamoDb.store(
            dynamoDb.context(
                    StoreListener.NONE,
                    Map.of(DynamoDbStoreConfig.MAX_ATTEMPTS, "1", DynamoDbStoreConfig.CALL_TIMEOUT, "60000")),
            answers);

    @BeforeEach
    void commit() {
        dynamoDb.administration(Map.of()).migrate();
        broker.verify();
        broker.commit(key, Commits.commit(0, 1, Map.of(), Commits.segment(1, 0, SegmentState.COPY_SEGMENT_STARTED, 1)));
    }

    /** Replaces the table with a copy that has no segments. */
    private void restore(Runnable whileMissing) {
        List<Map<String, AttributeValue>> backup =
                client.scan(request -> request.tableName(dynamoDb.table())).items();
        client.updateTable(request -> request.tableName(dynamoDb.table()).deletionProtectionEnabled(false));
        client.deleteTable(request -> request.tableName(dynamoDb.table()));
        whileMissing.run();
        dynamoDb.administration(Map.of()).migrate();
        backup.stream()
                .filter(item -> !item.containsKey(ItemKeys.POSITION))
                .forEach(item -> client.putItem(
                        request -> request.tableName(dynamoDb.table()).item(item)));
    }

    private void pollFails(int status, String code) {
        answers.fail("GetItem", status, code);
        assertThatThrownBy(() -> broker.cluster(key.clusterId())).isInstanceOf(StoreException.class);
    }

    private void assertReadsFail() {
        assertThatThrownBy(() -> broker.read(key, new Selection.Holding(5), segment -> {}))
                .isInstanceOf(StoreException.PartialCommit.class);
    }

    /** While DynamoDB restores a table, it describes the table, but answers other requests with "not found". */
    @Test
    void aTableThatWasMissingCountsAsOneChange() {
        pollFails(400, "ResourceNotFoundException");
        pollFails(400, "ResourceNotFoundException");
        client.deleteItem(request -> request.tableName(dynamoDb.table())
                .key(ItemKeys.of(
                        ItemKeys.partition(key),
                        ItemKeys.segment(Commits.segment(1, 0, SegmentState.COPY_SEGMENT_STARTED, 1)
                                .segmentId()))));

        broker.cluster(key.clusterId());

        assertThat(broker.serverChanges()).isEqualTo(1);
        assertReadsFail();
    }

    @Test
    void aTableThatWasReplacedDuringAnOutageTakesNoCommitThatWasPreparedBefore() {
        restore(() -> pollFails(503, "ServiceUnavailable"));

        assertThatThrownBy(() -> broker.commit(key, NEXT))
                .isInstanceOf(StoreException.Unavailable.class)
                .hasMessageContaining("may have been replaced");

        assertThat(broker.serverChanges()).isEqualTo(1);
        broker.cluster(key.clusterId());
        assertReadsFail();
    }

    @Test
    void aCommitIsRefusedIfAPollNoticesTheReplacementWhileTheCommitAsks() {
        restore(() -> pollFails(503, "ServiceUnavailable"));
        answers.before(() -> {
            answers.before(() -> {});
            assertThatThrownBy(() -> broker.cluster(key.clusterId())).isInstanceOf(StoreException.Unavailable.class);
        });

        assertThatThrownBy(() -> broker.commit(key, NEXT)).hasMessageContaining("may have been replaced");
    }

    @Test
    void anOutageAloneIsNoChange() {
        pollFails(503, "ServiceUnavailable");
        pollFails(503, "ServiceUnavailable");

        assertThat(broker.commit(key, NEXT)).isEqualTo(new CommitResult.Committed());
        broker.cluster(key.clusterId());

        assertThat(broker.serverChanges()).isZero();
        assertThat(answers.calls("DescribeTable"))
                .as("at the start, and after the outage")
                .isEqualTo(2);
    }

    @Test
    void aTableThatCannotBeDescribedAfterAnOutageCountsAsAChangeAndIsUsedAgain() {
        pollFails(503, "ServiceUnavailable");
        answers.fail("DescribeTable", 400, "AccessDeniedException");

        assertThatThrownBy(() -> broker.cluster(key.clusterId())).isInstanceOf(StoreException.Unavailable.class);

        assertThat(broker.serverChanges()).isEqualTo(1);
        assertThat(broker.commit(key, NEXT)).isEqualTo(new CommitResult.Committed());
    }
}
