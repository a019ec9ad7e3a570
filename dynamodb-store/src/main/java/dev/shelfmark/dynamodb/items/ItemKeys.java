package dev.shelfmark.dynamodb.items;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.ZeroPadded;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/**
 * The keys of all items, and the layout of the table. Ids are in Kafka's textual form, so an operator can find a
 * segment by the id that Kafka's tools print.
 *
 * <pre>{@code
 * pk                                   sk                       contents
 * shelfmark                            schema                   the version of this layout
 * clusters                             <cluster id>             ClusterRecord
 * heartbeats#<cluster id>              <broker id>, ten digits  BrokerHeartbeat
 * coordination#<cluster id>            CATALOGUE                the catalogue's id, and the RepairLock
 * coordination#<cluster id>            <broker id>, ten digits  the counter and status of a BrokerRecord
 * coordination#<cluster id>            REGISTRATION#<broker id> BrokerRegistration
 * registry#<cluster id>                <topic id>-0000000007    one per partition, so that listings need no scan
 * import#<cluster id>                  CLAIM                    who holds the import lock, and until when
 * import#<cluster id>                  IMPORT_POSITION#<source> how far a source was imported
 * import#<cluster id>                  PROGRESS#<source>#...    a partition's progress beyond the position
 * partition#<cluster id>/<topic id>-7  #SUMMARY                 PartitionSummary and the last commit's extent
 * partition#<cluster id>/<topic id>-7  HIGHEST#<epoch / 64>     highest offsets of 64 epochs, an attribute each
 * partition#<cluster id>/<topic id>-7  HIGHEST#at-<version>     the same, for a commit that raised very many epochs
 * partition#<cluster id>/<topic id>-7  HIGHEST#removed          the last version in which an import removed records
 * partition#<cluster id>/<topic id>-7  SEGMENT#<segment id>     SegmentRecord
 * history#<cluster id>/<topic id>-7    <version, 19 digits>     the changes in the commit with that version
 *
 * local index  sort key                          contents
 * changes      version                           segments and highest offsets, by the version of their last change
 * live         position: start offset and id     segments that are not DELETE_SEGMENT_FINISHED
 * finished     finishedPosition: the same        segments that are COPY_SEGMENT_FINISHED
 * txn-index    txnPosition: start offset and id  finished segments that may have a transaction index
 * }</pre>
 *
 * <p>All items of a Kafka partition, except its history, share one partition key, because only local indexes support
 * strongly consistent reads. DynamoDB limits such an item collection to 10 GB. {@code #SUMMARY} and {@code HIGHEST#} sort
 * before {@code SEGMENT#}, so one short query reads the summary and the highest offsets. The keys of two clusters
 * cannot collide, whatever characters their ids contain, because the parts before and after the cluster id have a fixed
 * format. A <em>source</em> is a partition of the metadata topic, and {@link SummaryItem} explains the <em>extent</em>.
 */
public final class ItemKeys {

    public static final String PK = "pk";
    public static final String SK = "sk";
    public static final String VERSION = "version";
    public static final String POSITION = "position";
    public static final String FINISHED_POSITION = "finishedPosition";
    public static final String TXN_POSITION = "txnPosition";
    /** The attribute of a registry item that holds the topic's name at the partition's first commit. */
    public static final String FIRST_TOPIC_NAME = "firstTopicName";
    /** The attribute that DynamoDB's time to live uses: the time of expiry, in seconds since 1970. */
    public static final String EXPIRES_AT = "expiresAt";

    /** The local indexes, each with the attribute that is its sort key. */
    public enum Index {
        CHANGES("changes", VERSION),
        LIVE("live", POSITION),
        FINISHED("finished", FINISHED_POSITION),
        TXN("txn-index", TXN_POSITION);

        public final String indexName;
        public final String sortKey;

        Index(String indexName, String sortKey) {
            this.indexName = indexName;
            this.sortKey = sortKey;
        }
    }

    public static final String SHELFMARK = "shelfmark";
    public static final String SCHEMA = "schema";
    /** The partition key on which a broker tests its permission to write. No item is ever stored under it. */
    public static final String PROBE = "probe";

    public static final String CLUSTERS = "clusters";
    public static final String CLAIM = "CLAIM";
    public static final String IMPORT_POSITION_PREFIX = "IMPORT_POSITION#";
    /** The {@code #} makes the summary sort before all other items of its partition, so a query reads it first. */
    public static final String SUMMARY = "#SUMMARY";

    static final String HIGHEST_PREFIX = "HIGHEST#";
    /** The prefix of the {@linkplain HighestItem extra items} of highest offsets. */
    public static final String HIGHEST_AT_PREFIX = HIGHEST_PREFIX + "at-";
    /**
     * The sort key of the item that records the version at which an import last removed segments. It sorts among the
     * highest offsets, so every read of the highest offsets or of the changes also returns this item.
     */
    public static final String REMOVED = HIGHEST_PREFIX + "removed";

    public static final String SEGMENT_PREFIX = "SEGMENT#";

    /** Patterns for the partition keys that brokers may write to. Only the table's owner may write to other keys. */
    public static final List<String> WRITTEN_BY_BROKERS =
            List.of("coordination#*", "heartbeats#*", "history#*", "partition#*", PROBE, "registry#*");

    public static final String LOCK_REVISION = "repairLockRevision";
    public static final String LOCK_PARTITIONS = "repairLockPartitions";

    /** Sorts after the {@code #} that follows the start offset in a position. */
    private static final char AFTER_IDS = '~';

    /** DynamoDB's limit on a sort key, in bytes. A cluster id is used as a sort key. */
    private static final int LONGEST_CLUSTER_ID = 1024;

    private ItemKeys() {}

    /** Returns the sort key of a cluster's record. Throws {@link StoreException.Unsupported} if the id is too long. */
    public static String cluster(String clusterId) {
        int bytes = clusterId.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > LONGEST_CLUSTER_ID) {
            throw new StoreException.Unsupported(
                    "a cluster id of " + bytes + " bytes; DynamoDB takes at most " + LONGEST_CLUSTER_ID, null);
        }
        return clusterId;
    }

    /** Returns the partition key of a Kafka partition's summary and segments. */
    public static String partition(PartitionKey key) {
        cluster(key.clusterId());
        return "partition#" + key;
    }

    /** Returns the partition key of a Kafka partition's history. */
    public static String history(PartitionKey key) {
        cluster(key.clusterId());
        return "history#" + key;
    }

    /** Formats a version so that the strings sort in numeric order. */
    public static String changed(long version) {
        return ZeroPadded.of(version, ZeroPadded.LONG);
    }

    /** Returns the partition key of a cluster's heartbeats. */
    public static String heartbeats(String clusterId) {
        return "heartbeats#" + cluster(clusterId);
    }

    /** Returns the sort key of a broker's heartbeat, and of the item with its counter and status. */
    public static String broker(int brokerId) {
        return ZeroPadded.of(brokerId, ZeroPadded.INT);
    }

    /** Returns the partition key of a cluster's coordination state. */
    public static String coordination(String clusterId) {
        return "coordination#" + cluster(clusterId);
    }

    /** Returns the partition key of a cluster's registry, which has one item for each Kafka partition. */
    public static String registry(String clusterId) {
        return "registry#" + clusterId;
    }

    /** Returns the sort key of a partition's item in the registry. */
    public static String registered(PartitionKey key) {
        return TextualId.of(key.topicId()) + "-" + ZeroPadded.of(key.partition(), ZeroPadded.INT);
    }

    /**
     * Parses a sort key produced by {@link #registered(PartitionKey)}.
     *
     * @throws IllegalArgumentException if the string is not such a key
     */
    public static PartitionKey registered(String clusterId, String registered) {
        int dash = registered.length() - ZeroPadded.INT - 1;
        if (dash < 0 || registered.charAt(dash) != '-') {
            throw new IllegalArgumentException("'" + registered + "' names no partition");
        }
        return new PartitionKey(
                clusterId,
                TextualId.parse(registered.substring(0, dash)),
                Integer.parseInt(registered.substring(dash + 1)));
    }

    /** Returns the partition key of an import's claim, positions and progress. */
    public static String imports(String clusterId) {
        return "import#" + cluster(clusterId);
    }

    /** Returns the sort key of the import's position for one partition of the metadata topic. */
    public static String importPosition(int source) {
        return IMPORT_POSITION_PREFIX + source;
    }

    /** Returns the sort key prefix of all progress items for one partition of the metadata topic. */
    public static String progress(int source) {
        return "PROGRESS#" + source + "#";
    }

    /** Returns the prefix for the progress that was saved while the source's position was at the given offset. */
    public static String progress(int source, long position) {
        return progress(source) + offset(position) + "#";
    }

    public static String segment(UUID segmentId) {
        return SEGMENT_PREFIX + TextualId.of(segmentId);
    }

    /** Returns the sort key of the item that holds the highest offsets for a group of 64 epochs. */
    public static String highest(int bucket) {
        return HIGHEST_PREFIX + bucket;
    }

    /** Returns the sort key of the extra item for a commit that raises very many epochs. See {@link HighestItem}. */
    public static String highestAt(long version) {
        return HIGHEST_AT_PREFIX + version;
    }

    /**
     * Returns a segment's position, a string that sorts by start offset and then by id, as
     * {@link Selection.WithTxnIndex} requires.
     */
    public static String position(SegmentRecord segment) {
        return position(segment.startOffset(), segment.segmentId());
    }

    public static String position(long startOffset, UUID segmentId) {
        HexFormat hex = HexFormat.of();
        return offset(startOffset) + "#" + hex.toHexDigits(segmentId.getMostSignificantBits())
                + hex.toHexDigits(segmentId.getLeastSignificantBits());
    }

    /** Returns a bound that sorts before all positions with this start offset or a higher one. */
    public static String before(long startOffset) {
        return offset(Math.max(startOffset, 0));
    }

    /** Returns a bound that sorts after all positions with this start offset or a lower one. */
    public static String after(long startOffset) {
        return offset(startOffset) + AFTER_IDS;
    }

    private static String offset(long offset) {
        return ZeroPadded.of(offset, ZeroPadded.LONG);
    }

    /** Returns an item's primary key. */
    public static Map<String, AttributeValue> of(String pk, String sk) {
        return Map.of(PK, AttributeValue.fromS(pk), SK, AttributeValue.fromS(sk));
    }
}
