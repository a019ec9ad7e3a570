package dev.shelfmark.jdbc.partition;

import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterState;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * States as stored in the database: Kafka's ids for partition deletions, words for clusters and brokers. A value that
 * this build does not know throws {@link StoreException.Corrupt}.
 */
public final class StateCodes {

    private StateCodes() {}

    public static @Nullable Integer code(PartitionDeletion deletion) {
        return switch (deletion) {
            case NONE -> null;
            case DELETE_PARTITION_MARKED -> 0;
            case DELETE_PARTITION_STARTED -> 1;
            case DELETE_PARTITION_FINISHED -> 2;
        };
    }

    public static PartitionDeletion partitionDeletion(@Nullable Integer code) {
        if (code == null) {
            return PartitionDeletion.NONE;
        }
        return switch (code) {
            case 0 -> PartitionDeletion.DELETE_PARTITION_MARKED;
            case 1 -> PartitionDeletion.DELETE_PARTITION_STARTED;
            case 2 -> PartitionDeletion.DELETE_PARTITION_FINISHED;
            default -> throw unknown("partition deletion", code);
        };
    }

    /** Returns the name in lower case. Renaming a constant therefore changes the schema. */
    public static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    public static ClusterState clusterState(String word) {
        return constant(ClusterState.values(), "cluster state", word);
    }

    public static BrokerHeartbeat.Mode mode(String word) {
        return constant(BrokerHeartbeat.Mode.values(), "broker's mode", word);
    }

    private static <E extends Enum<E>> E constant(E[] known, String what, String word) {
        return Stream.of(known)
                .filter(constant -> word(constant).equals(word))
                .findFirst()
                .orElseThrow(() -> unknown(what, word));
    }

    private static StoreException unknown(String what, Object value) {
        return new StoreException.Corrupt(
                "the catalogue holds the " + what + " '" + value
                        + "', which this build does not know: was it written by a newer" + " one?",
                null);
    }
}
