package org.apache.kafka.common.utils;

import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Objects;

/**
 * Stands in for the class that Kafka had under this name until 4.3. Aiven's storage plugin needs it, and the command loads
 * that plugin with its own, newer release of Kafka rather than with the broker's.
 */
public final class ByteBufferInputStream extends InputStream {

    private final ByteBuffer source;

    /** Creates a stream that reads from a buffer's position to its limit, and moves that position. */
    public ByteBufferInputStream(ByteBuffer source) {
        this.source = source;
    }

    @Override
    public int available() {
        return source.remaining();
    }

    @Override
    public int read() {
        return available() == 0 ? -1 : Byte.toUnsignedInt(source.get());
    }

    @Override
    public int read(byte[] target, int offset, int length) {
        Objects.checkFromIndexSize(offset, length, target.length);
        int count = Math.min(length, available());
        source.get(target, offset, count);
        return count == 0 && length > 0 ? -1 : count;
    }
}
