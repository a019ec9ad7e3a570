package dev.shelfmark.tool.storage.bucket;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.OptionalLong;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Captures the sizes of a segment's compressed chunks while its manifest is being parsed.
 *
 * <p>The sizes are in the field {@code transformedChunks}, compressed with Zstandard and encoded in Base64. The decoded
 * data is big-endian. It starts with the number of chunks (4 bytes) and ends with the size of the last chunk (4 bytes).
 * If there is more than one chunk, a base size (4 bytes) and a width (1 byte) come in between, followed by the size of
 * each of the other chunks minus the base ("width" bytes each).
 */
final class AivenChunkSizes extends JsonParserDelegate {
    /** Longer lists are ignored. For comparison, a gigabyte in the usual 4 MiB chunks needs a thousandth of this. */
    private static final int MOST_BYTES = 1024 * 1024;

    private static final int MOST_CHUNKS = 10_000_000;

    /** The version of Kafka's record format, which Kafka's codec requires as an argument but does not use. */
    private static final byte MAGIC = 2;

    private final ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    private long length;

    AivenChunkSizes(JsonParser manifest) {
        super(manifest);
    }

    @Override
    public @Nullable JsonToken nextToken() throws IOException {
        JsonToken token = super.nextToken();
        if (token == JsonToken.VALUE_STRING && "transformedChunks".equals(currentName())) {
            compressed.reset();
            length = readBinaryValue(new OutputStream() {
                @Override
                public void write(int value) {
                    if (compressed.size() < MOST_BYTES) {
                        compressed.write(value);
                    }
                }
            });
        }
        return token;
    }

    /**
     * Returns the total size of all chunks in bytes. The result is empty if the manifest has no list of chunks, if the
     * list is too long, or if Zstandard is not available.
     *
     * @throws IllegalArgumentException if the list is invalid
     */
    OptionalLong total() {
        if (length == 0 || length > MOST_BYTES || !isZstandardAvailable()) {
            return OptionalLong.empty();
        }
        try (DataInputStream in = new DataInputStream(decompress(compressed.toByteArray()))) {
            return OptionalLong.of(addUp(in));
        } catch (IOException e) {
            throw new IllegalArgumentException("no valid /chunkIndex/transformedChunks", e);
        }
    }

    /**
     * Whether Zstandard's native library can be loaded. Loading fails, for example, if the temporary directory is
     * mounted noexec, and a recovery must still work on such a machine.
     */
    static boolean isZstandardAvailable() {
        try {
            decompress(new byte[0]).close();
            return true;
        } catch (KafkaException | IOException nativeLibraryNotLoaded) {
            return false;
        }
    }

    private static InputStream decompress(byte[] bytes) {
        return Compression.zstd().build().wrapForInput(ByteBuffer.wrap(bytes), MAGIC, BufferSupplier.NO_CACHING);
    }

    private static long addUp(DataInputStream in) throws IOException {
        int count = in.readInt();
        if (count < 1 || count > MOST_CHUNKS) {
            throw new IOException(count + " chunks");
        }
        long total = 0;
        if (count > 1) {
            total = (count - 1L) * in.readInt();
            int width = in.readUnsignedByte();
            if (width < 1 || width > Integer.BYTES) {
                throw new IOException("sizes of " + width + " bytes");
            }
            for (int chunk = 1; chunk < count; chunk++) {
                total += readUnsigned(in, width);
            }
        }
        return total + in.readInt();
    }

    private static long readUnsigned(DataInputStream in, int width) throws IOException {
        long value = 0;
        for (int i = 0; i < width; i++) {
            value = (value << Byte.SIZE) | in.readUnsignedByte();
        }
        return value;
    }
}
