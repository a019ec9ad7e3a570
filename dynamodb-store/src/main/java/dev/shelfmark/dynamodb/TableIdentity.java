package dev.shelfmark.dynamodb;

import dev.shelfmark.dynamodb.connection.DynamoDbTable;
import dev.shelfmark.dynamodb.schema.TableSchema;
import dev.shelfmark.store.StoreException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.DescribeTableRequest;
import software.amazon.awssdk.services.dynamodb.model.TableDescription;

/**
 * Notices when another table has taken the place of the one that a broker has worked with, for example a backup that
 * was restored under the same name. Such a table may have a partition's last summary without the rest of that commit.
 * Only a read reveals this, so the broker must not build its next commit on what it has cached.
 *
 * <p>We count a change whenever the table goes missing. A broker may also be cut off for as long as a restore takes, so
 * after an outage we compare the table's id. Thread-safe.
 */
final class TableIdentity {

    private final DynamoDbTable table;
    private final AtomicLong replacements = new AtomicLong();
    private volatile boolean isWatching;
    private volatile boolean isInDoubt;
    private volatile @Nullable String id;

    TableIdentity(DynamoDbTable table) {
        this.table = table;
    }

    /** Returns how many times the table may have been replaced. */
    long changes() {
        return table.disappearances() + replacements.get();
    }

    /** Remembers which table this is, unless that is already known. */
    void watch() {
        if (!isWatching) {
            id = describe();
            isWatching = true;
        }
    }

    /** Records that the table could not be read. */
    void onOutage() {
        isInDoubt = isWatching;
    }

    /**
     * Makes sure that an outage is over, and that the table is still the same. Sends no request at other times.
     *
     * @throws StoreException if the outage continues, or if this call or a concurrent one finds that the table may have been replaced
     */
    void confirm() {
        long before = replacements.get();
        if (isInDoubt) {
            // During the outage itself the cache must stay, because it is all that a leader can answer from.
            TableSchema.require(table);
            compareWith(describe());
        }
        // Another thread may have noticed the replacement while this one was asking.
        if (replacements.get() != before) {
            throw new StoreException.Unavailable(
                    table + " may have been replaced during the outage, so all partitions will be read again", null);
        }
    }

    private synchronized void compareWith(@Nullable String now) {
        if (now == null || !now.equals(id)) {
            replacements.incrementAndGet();
            id = now;
        }
        isInDoubt = false;
    }

    /** Returns null if DynamoDB does not tell. That only costs a reload of the cache, so it must not stop a broker. */
    private @Nullable String describe() {
        try {
            TableDescription found = table.send(
                            table.reading("describe-table", "description of the table"),
                            DescribeTableRequest.builder().tableName(table.name()),
                            DynamoDbClient::describeTable,
                            unused -> 0)
                    .table();
            return found.tableId() + " " + found.creationDateTime();
        } catch (StoreException unknown) {
            return null;
        }
    }
}
