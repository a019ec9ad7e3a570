package dev.shelfmark.jdbc.partition;

import java.nio.ByteBuffer;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Decodes what PostgreSQL's {@code array_send} returns. The driver's own decoding boxes each element, and would account
 * for half the time of a load or an audit. Null counts as an empty array, because {@code array_agg} returns null when
 * there are no rows.
 *
 * <p>The methods throw {@link IllegalArgumentException} if an array has nulls or several dimensions.
 */
public final class BinaryArrays {

    /** Five integers: the number of dimensions, whether there are nulls, the element type, the length, the lower bound. */
    private static final int HEADER_BYTES = 5 * Integer.BYTES;

    private static final int LENGTH_AT = 3 * Integer.BYTES;

    private BinaryArrays() {}

    /** Decodes an {@code integer[]}. */
    public static int[] integers(byte @Nullable [] sent) {
        if (sent == null) {
            return new int[0];
        }
        ByteBuffer array = ByteBuffer.wrap(sent);
        int[] values = new int[length(array, Integer.BYTES)];
        for (int i = 0; i < values.length; i++) {
            values[i] = array.getInt(elementAt(i, Integer.BYTES));
        }
        return values;
    }

    /** Decodes a {@code bigint[]}. */
    public static long[] longs(byte @Nullable [] sent) {
        if (sent == null) {
            return new long[0];
        }
        ByteBuffer array = ByteBuffer.wrap(sent);
        long[] values = new long[length(array, Long.BYTES)];
        for (int i = 0; i < values.length; i++) {
            values[i] = array.getLong(elementAt(i, Long.BYTES));
        }
        return values;
    }

    /** Decodes two parallel arrays into a map from leader epoch to offset. */
    public static NavigableMap<Integer, Long> byEpoch(byte @Nullable [] sentEpochs, byte @Nullable [] sentOffsets) {
        int[] epochs = integers(sentEpochs);
        long[] offsets = longs(sentOffsets);
        NavigableMap<Integer, Long> byEpoch = new TreeMap<>();
        for (int i = 0; i < epochs.length; i++) {
            byEpoch.put(epochs[i], offsets[i]);
        }
        return byEpoch;
    }

    /** Returns the position of an element's value. Each value is preceded by its size in bytes. */
    private static int elementAt(int index, int elementBytes) {
        return HEADER_BYTES + index * (Integer.BYTES + elementBytes) + Integer.BYTES;
    }

    /**
     * Returns the number of elements. Throws if the array has several dimensions, or contains nulls, which make it
     * shorter than expected.
     */
    private static int length(ByteBuffer array, int elementBytes) {
        int dimensions = array.getInt(0);
        if (dimensions == 0) {
            return 0;
        }
        int length = array.getInt(LENGTH_AT);
        if (dimensions != 1 || array.limit() != HEADER_BYTES + length * (Integer.BYTES + elementBytes)) {
            throw new IllegalArgumentException("its leader epochs or their offsets are not a plain list of values");
        }
        return length;
    }
}
