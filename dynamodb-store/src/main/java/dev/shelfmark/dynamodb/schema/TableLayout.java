package dev.shelfmark.dynamodb.schema;

import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.ItemKeys.Index;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import software.amazon.awssdk.services.dynamodb.model.AttributeDefinition;
import software.amazon.awssdk.services.dynamodb.model.BillingMode;
import software.amazon.awssdk.services.dynamodb.model.CreateTableRequest;
import software.amazon.awssdk.services.dynamodb.model.KeySchemaElement;
import software.amazon.awssdk.services.dynamodb.model.KeyType;
import software.amazon.awssdk.services.dynamodb.model.LocalSecondaryIndex;
import software.amazon.awssdk.services.dynamodb.model.LocalSecondaryIndexDescription;
import software.amazon.awssdk.services.dynamodb.model.ProjectionType;
import software.amazon.awssdk.services.dynamodb.model.ScalarAttributeType;
import software.amazon.awssdk.services.dynamodb.model.TableDescription;

/**
 * The table's keys and local indexes, which {@link ItemKeys} describes. The indexes contain whole items, so a read from
 * an index never has to fetch from the table. Local indexes cannot be added or removed once the table exists.
 */
public final class TableLayout {

    private static final List<AttributeDefinition> ATTRIBUTES = List.of(
            attribute(ItemKeys.PK, ScalarAttributeType.S),
            attribute(ItemKeys.SK, ScalarAttributeType.S),
            attribute(ItemKeys.VERSION, ScalarAttributeType.N),
            attribute(ItemKeys.POSITION, ScalarAttributeType.S),
            attribute(ItemKeys.FINISHED_POSITION, ScalarAttributeType.S),
            attribute(ItemKeys.TXN_POSITION, ScalarAttributeType.S));

    private TableLayout() {}

    /** Returns a request to create a table that is billed on demand and protected from deletion. */
    public static CreateTableRequest create(String table) {
        return CreateTableRequest.builder()
                .tableName(table)
                .keySchema(keys(ItemKeys.SK))
                .attributeDefinitions(ATTRIBUTES)
                .localSecondaryIndexes(
                        Stream.of(Index.values()).map(TableLayout::index).toList())
                .billingMode(BillingMode.PAY_PER_REQUEST)
                .deletionProtectionEnabled(true)
                .build();
    }

    /**
     * Whether a table has the right keys and all the indexes that this build needs. Additional indexes are fine,
     * because a later release may add some. Each index must contain whole items, since an attribute that it omits would
     * look as if it had never been written.
     */
    public static boolean matches(TableDescription table) {
        Map<String, Set<KeySchemaElement>> indexes = table.localSecondaryIndexes().stream()
                .filter(index ->
                        index.projection() != null && index.projection().projectionType() == ProjectionType.ALL)
                .collect(Collectors.toMap(
                        LocalSecondaryIndexDescription::indexName, index -> Set.copyOf(index.keySchema())));
        return Set.copyOf(table.keySchema()).equals(Set.copyOf(keys(ItemKeys.SK)))
                && Set.copyOf(table.attributeDefinitions()).containsAll(ATTRIBUTES)
                && Stream.of(Index.values())
                        .allMatch(index -> Set.copyOf(keys(index.sortKey)).equals(indexes.get(index.indexName)));
    }

    private static LocalSecondaryIndex index(Index index) {
        return LocalSecondaryIndex.builder()
                .indexName(index.indexName)
                .keySchema(keys(index.sortKey))
                .projection(projection -> projection.projectionType(ProjectionType.ALL))
                .build();
    }

    private static List<KeySchemaElement> keys(String sortKey) {
        return List.of(key(ItemKeys.PK, KeyType.HASH), key(sortKey, KeyType.RANGE));
    }

    private static KeySchemaElement key(String name, KeyType type) {
        return KeySchemaElement.builder().attributeName(name).keyType(type).build();
    }

    private static AttributeDefinition attribute(String name, ScalarAttributeType type) {
        return AttributeDefinition.builder()
                .attributeName(name)
                .attributeType(type)
                .build();
    }
}
