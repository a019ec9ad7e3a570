package dev.shelfmark.tool.storage.reader;

import com.google.common.util.concurrent.RateLimiter;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.threads.DaemonThreads;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager.IndexType;

/**
 * Reads through a storage plugin, with a timeout for each call and a shared rate limit. The plugin runs on separate
 * threads, so that callers can abandon a call that hangs. We never ask the plugin to write or delete. Thread-safe.
 */
public final class RemoteStorage implements AutoCloseable {

    /** A download begins with a small block, because its caller may want only one batch. */
    private static final int FIRST_BLOCK_BYTES = 128 << 10;

    /**
     * Blocks grow up to this size, because each one costs two thread switches, which take about as long as verifying 1
     * MiB.
     */
    private static final int LARGEST_BLOCK_BYTES = 4 << 20;

    /**
     * An index is read whole, up to 32 MiB or a sixteenth of the heap, whichever is more. Kafka limits its offset and time
     * indexes to 10 MiB by default, and only hundreds of thousands of producers or aborts make the others that large.
     */
    private static final int LARGEST_INDEX_BYTES =
            (int) Math.max(32 << 20, Math.min(1 << 30, Runtime.getRuntime().maxMemory() / 16));

    private final StoragePlugin plugin;
    private final Duration timeout;
    private final RateLimiter bytesPerSecond;
    private final LongAdder bytesRead = new LongAdder();

    /** Has one thread for each caller, plus one for each abandoned call that ignores its interrupt. */
    private final ExecutorService calls;

    /**
     * Creates a storage that owns the plugin.
     *
     * @param timeout how long the plugin may take for an index, or for 4 MiB of records
     * @param bytesPerSecond may be infinite
     */
    public RemoteStorage(StoragePlugin plugin, Duration timeout, double bytesPerSecond) {
        this.plugin = plugin;
        this.timeout = timeout;
        this.bytesPerSecond = RateLimiter.create(bytesPerSecond);
        this.calls = Executors.newCachedThreadPool(new DaemonThreads("shelfmark-storage", plugin.classLoader()));
    }

    /** Builds the metadata that a broker would pass to the plugin for a segment. */
    public static RemoteLogSegmentMetadata metadata(ListedPartition partition, SegmentRecord row) {
        PartitionKey key = partition.key();
        return KafkaMapping.segment(
                new TopicIdPartition(KafkaMapping.uuid(key.topicId()), key.partition(), partition.topicName()), row);
    }

    /** Returns how many bytes of records were fetched so far, including repeated reads. */
    public long bytesRead() {
        return bytesRead.sum();
    }

    /** Fetches an index, without retries. */
    byte[] fetchIndex(RemoteLogSegmentMetadata segment, IndexType type) throws SegmentFault {
        byte[] index = call(() -> {
            try (InputStream in = plugin.manager().fetchIndex(segment, type)) {
                return in.readNBytes(LARGEST_INDEX_BYTES + 1);
            }
        });
        pace(index.length);
        if (index.length > LARGEST_INDEX_BYTES) {
            throw new SegmentFault(
                    SegmentFault.Kind.TOO_LARGE,
                    "its " + type + " index is larger than the limit of " + Formats.bytes(LARGEST_INDEX_BYTES));
        }
        return index;
    }

    /** Opens a segment's records at a byte position, without retries. */
    Download fetchRecords(RemoteLogSegmentMetadata segment, int position) throws SegmentFault {
        InputStream in = call(() -> plugin.manager().fetchLogSegment(segment, position));
        // Ask for one byte more than expected, so that the same call also detects the end of the stream.
        long expected = Math.max(1, segment.segmentSizeInBytes() + 1L - position);
        return new Download(in, (int) Math.min(LARGEST_BLOCK_BYTES, expected));
    }

    /**
     * A segment's bytes, fetched block by block into a buffer that callers read without copying. After a fault, the
     * download can only be closed. Not thread-safe.
     */
    final class Download implements AutoCloseable {
        private final InputStream in;
        private final int largestBlock;
        private byte[] window = new byte[0];
        private int next;
        private int end;

        private Download(InputStream in, int largestBlock) {
            this.in = in;
            this.largestBlock = largestBlock;
        }

        /**
         * Returns the next {@code length} bytes, or fewer at the end, without consuming them. They are valid until the
         * next peek.
         */
        ByteBuffer peek(int length) throws SegmentFault {
            if (end - next < length) {
                fill(length);
            }
            return ByteBuffer.wrap(window).slice(next, Math.min(length, end - next));
        }

        /** Moves past bytes that {@link #peek} has returned. */
        void skip(int length) {
            next += length;
        }

        private void fill(int length) throws SegmentFault {
            int block = (int) Math.min(largestBlock, Math.max(FIRST_BLOCK_BYTES, 2L * window.length));
            int capacity = Math.max(length, block);
            byte[] target = capacity > window.length ? new byte[capacity] : window;
            System.arraycopy(window, next, target, 0, end - next);
            window = target;
            end -= next;
            next = 0;
            while (end < length) {
                int from = end;
                int read = call(() -> in.readNBytes(target, from, Math.min(largestBlock, target.length - from)));
                if (read == 0) {
                    return;
                }
                end += read;
                bytesRead.add(read);
                pace(read);
            }
        }

        @Override
        public void close() {
            // Do not wait, because the stream may hang, and nothing depends on the result of closing it.
            Future<?> unused = calls.submit(() -> Utils.closeQuietly(in, "a segment's stream"));
        }
    }

    private void pace(int bytes) {
        if (bytes > 0) {
            bytesPerSecond.acquire(bytes);
        }
    }

    private <T> T call(Callable<T> work) throws SegmentFault {
        Future<T> answer = calls.submit(work);
        try {
            return answer.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            answer.cancel(true);
            throw new SegmentFault(
                    SegmentFault.Kind.NOT_READ,
                    "no answer within " + Formats.duration(timeout.toMillis()) + " (--read-timeout)");
        } catch (InterruptedException e) {
            answer.cancel(true);
            Thread.currentThread().interrupt();
            throw CommandException.refused("stopped before the end");
        } catch (ExecutionException e) {
            if (e.getCause() instanceof OutOfMemoryError error) {
                throw error;
            }
            throw SegmentFault.of(e, plugin);
        }
    }

    /** Closes the plugin, waiting at most as long as the read timeout. */
    @Override
    public void close() {
        calls.execute(() -> Utils.closeQuietly(plugin.manager(), "the storage plugin"));
        calls.shutdown();
        try {
            boolean unused = calls.awaitTermination(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
