package dev.shelfmark.jdbc.listing;

import dev.shelfmark.jdbc.connection.Session;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.postgresql.copy.CopyOut;
import org.postgresql.util.ByteConverter;

/**
 * A cursor over the rows of a COPY in binary format. The server sends one row in each message, and each field as its
 * length followed by its value in network byte order. The caller reads the fields in their order, and may leave out the
 * last ones. A field that is null or has another length than its type throws {@link IllegalArgumentException}.
 */
final class CopiedRow implements AutoCloseable {

    /** The signature, the flags, and the length of an extension, which no version of PostgreSQL sends. */
    private static final int HEADER_BYTES = 11 + 2 * Integer.BYTES;

    private static final short END = -1;
    private static final int NULL = -1;

    private final Session session;
    private final CopyOut copy;
    private byte[] row = new byte[0];
    private int position;

    /** Runs a query, and stands before its first row. */
    CopiedRow(Session session, String query) throws SQLException {
        this.session = session;
        this.copy = session.driverConnection().getCopyAPI().copyOut("copy (" + query + ") to stdout (format binary)");
    }

    /** Moves to the next row. Returns false once the server has confirmed that the copy is complete. */
    boolean next() throws SQLException {
        for (byte[] message = copy.readFromCopy(); message != null; message = copy.readFromCopy()) {
            int start = row.length == 0 ? HEADER_BYTES : 0;
            row = message;
            position = start + Short.BYTES;
            if (ByteConverter.int2(row, start) != END) {
                return true;
            }
        }
        return false;
    }

    /** Whether the next field is null. */
    boolean isNull() {
        return ByteConverter.int4(row, position) == NULL;
    }

    /** Skips the next field, which must be null. */
    void skipNull() {
        position += Integer.BYTES;
    }

    boolean readBoolean() {
        return row[advance(Byte.BYTES)] != 0;
    }

    short readShort() {
        return ByteConverter.int2(row, advance(Short.BYTES));
    }

    @Nullable
    Integer readShortOrNull() {
        if (isNull()) {
            skipNull();
            return null;
        }
        return (int) readShort();
    }

    int readInt() {
        return ByteConverter.int4(row, advance(Integer.BYTES));
    }

    long readLong() {
        return ByteConverter.int8(row, advance(Long.BYTES));
    }

    UUID readUuid() {
        int start = advance(2 * Long.BYTES);
        return new UUID(ByteConverter.int8(row, start), ByteConverter.int8(row, start + Long.BYTES));
    }

    /** Reads a field whose bytes are UTF-8. */
    String readText() {
        int length = ByteConverter.int4(row, position);
        return new String(row, advance(length), length, StandardCharsets.UTF_8);
    }

    /** Reads a {@code bytea}, or an array in the format of {@code array_send}. */
    byte @Nullable [] readBytesOrNull() {
        if (isNull()) {
            skipNull();
            return null;
        }
        int start = advance(ByteConverter.int4(row, position));
        return Arrays.copyOfRange(row, start, position);
    }

    /** Moves past a field of this length, and returns where its value begins. */
    private int advance(int length) {
        if (length == NULL || ByteConverter.int4(row, position) != length) {
            throw new IllegalArgumentException("a column is null, or has another type than the schema gives it");
        }
        int start = position + Integer.BYTES;
        position = start + length;
        return start;
    }

    /** Ends the connection if the copy has not ended, because its next statement would wait for that for ever. */
    @Override
    public void close() throws SQLException {
        if (copy.isActive()) {
            session.handle().getConnection().abort(Runnable::run);
        }
    }
}
