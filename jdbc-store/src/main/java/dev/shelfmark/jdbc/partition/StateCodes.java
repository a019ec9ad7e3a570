package dev.shelfmark.jdbc.partition;

import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.ClusterState;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Converts states to the values that are stored in the database, and back. A partition's deletion is stored as a
 * number, based on Kafka's ids, and the states of clusters and brokers are stored as words. Decoding throws
 * {@link StoreException.Corrupt} for a value that this build does not know.
 */
public final class StateCodes {

    private StateCodes() {}

    /** Returns the stored code; null if the partition is not being deleted. */
    public static @Nullable Integer code(PartitionDeletion deletion) {
        return switch (deletion) {
            case NONE -> null;
            case DELETE_PARTITION_MARKED -> 0;
            case DELETE_PARTITION_STARTED -> 1;
            case DELETE_PARTITION_FINISHED -> 2;
            case ALL_SEGMENTS_IN_DELETION -> 3;
        };
    }

    /** Decodes the column {@code deletion}. */
    public static PartitionDeletion partitionDeletion(@Nullable Integer code) {
        return code == null
                ? PartitionDeletion.NONE
                : constant(PartitionDeletion.values(), StateCodes::code, "partition deletion", code);
    }

    /**
     * Returns the stored form of a constant, which is its name in lower case. Renaming a constant would therefore make
     * existing rows unreadable.
     */
    public static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    public static ClusterState clusterState(String word) {
        return constant(ClusterState.values(), StateCodes::word, "cluster state", word);
    }

    /**
     * Decodes any constant that is stored as its {@link #word}.
     *
     * @param what a description of the value, for the error message
     */
    public static <E extends Enum<E>> E constant(Class<E> type, String what, String word) {
        return constant(type.getEnumConstants(), StateCodes::word, what, word);
    }

    private static <E> E constant(
            E[] known, Function<E, @Nullable Object> stored, String what, @Nullable Object value) {
        for (E constant : known) {
            if (Objects.equals(stored.apply(constant), value)) {
                return constant;
            }
        }
        throw new StoreException.Corrupt(
                "the catalogue holds the " + what + " '" + value
                        + "', which this build does not know: was it written by a newer one?",
                null);
    }
}
