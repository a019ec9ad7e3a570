package dev.shelfmark.tool.storage.reader;

import com.google.common.base.Ascii;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.AbstractList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import org.apache.kafka.common.message.AbortedTxn;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.server.common.CheckpointFile.CheckpointReadBuffer;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager.IndexType;
import org.apache.kafka.storage.internals.checkpoint.LeaderEpochCheckpointFile;
import org.apache.kafka.storage.internals.log.ProducerStateEntry;
import org.apache.kafka.storage.internals.log.ProducerStateManager;

/** Reads the indexes of one segment. Each method fetches its index, and fails if that is malformed. */
public final class SegmentIndexes {

    private static final int OFFSET_ENTRY_BYTES = 8;
    private static final int TIME_ENTRY_BYTES = 12;
    private static final int ABORT_ENTRY_BYTES = 34;

    private final RemoteStorage storage;
    private final RemoteLogSegmentMetadata segment;

    public SegmentIndexes(RemoteStorage storage, RemoteLogSegmentMetadata segment) {
        this.storage = storage;
        this.segment = segment;
    }

    /** An entry of the offset index. Reading from the byte {@code position} onwards reaches {@code offset}. */
    public record OffsetEntry(long offset, int position) {}

    /**
     * An entry of the time index: the batch with this offset raised the segment's highest timestamp to {@code
     * timestampMs}.
     */
    public record TimeEntry(long offset, long timestampMs) {}

    private interface Parser<T> {
        T parse(byte[] index) throws IOException;
    }

    /** Reads the offset index. */
    public List<OffsetEntry> offsets() throws SegmentFault {
        return read(
                IndexType.OFFSET,
                index -> entries(
                        index,
                        OFFSET_ENTRY_BYTES,
                        entry -> new OffsetEntry(segment.startOffset() + entry.getInt(), entry.getInt())));
    }

    /** Reads the time index. */
    public List<TimeEntry> times() throws SegmentFault {
        return read(
                IndexType.TIMESTAMP,
                index -> entries(
                        index,
                        TIME_ENTRY_BYTES,
                        entry -> new TimeEntry(segment.startOffset() + entry.getInt(Long.BYTES), entry.getLong(0))));
    }

    /** Reads the transactions whose abort markers are in the segment. They may have begun in earlier ones. */
    public List<AbortedTxn> abortedTransactions() throws SegmentFault {
        if (segment.isTxnIdxEmpty()) {
            return List.of();
        }
        try {
            // Copy the lazy list, so that an entry that cannot be parsed fails here.
            return read(
                    IndexType.TRANSACTION,
                    index -> List.copyOf(entries(index, ABORT_ENTRY_BYTES, SegmentIndexes::abort)));
        } catch (SegmentFault e) {
            if (e.kind() != SegmentFault.Kind.NOT_FOUND) {
                throw e;
            }
            // Rows from before Kafka 4.0 do not say whether there is a transaction index. If we can read the leader
            // epoch index, then the segment exists and simply has no transaction index.
            leaderEpochs();
            return List.of();
        }
    }

    private static AbortedTxn abort(ByteBuffer entry) {
        short version = entry.getShort();
        if (version != AbortedTxn.HIGHEST_SUPPORTED_VERSION) {
            throw new IllegalArgumentException("an entry has the unknown version " + version);
        }
        return new AbortedTxn(new ByteBufferAccessor(entry), version);
    }

    /** Reads the first offset of each transaction that is open at the segment's end, by producer id. */
    public Map<Long, Long> openTransactions() throws SegmentFault {
        return read(IndexType.PRODUCER_SNAPSHOT, SegmentIndexes::openTransactions);
    }

    private static Map<Long, Long> openTransactions(byte[] snapshot) throws IOException {
        Path file = temporaryFile(snapshot);
        try {
            Map<Long, Long> open = new HashMap<>();
            for (ProducerStateEntry producer : ProducerStateManager.readSnapshot(file.toFile())) {
                producer.currentTxnFirstOffset().ifPresent(first -> open.put(producer.producerId(), first));
            }
            return open;
        } finally {
            Files.delete(file);
        }
    }

    /**
     * Writes a snapshot to a file, because Kafka can only parse it from there. A failure is reported separately, so
     * that a full disk is not mistaken for a damaged snapshot.
     */
    private static Path temporaryFile(byte[] content) {
        try {
            // Open without TRUNCATE_EXISTING, which would make ext4 flush the file to disk immediately.
            return Files.write(Files.createTempFile("shelfmark-", ".snapshot"), content, StandardOpenOption.WRITE);
        } catch (IOException e) {
            throw CommandException.usage(
                    "cannot write a temporary file: " + FileErrors.reason(e)
                            + "; set java.io.tmpdir in SHELFMARK_JAVA_OPTS",
                    e);
        }
    }

    /**
     * Reads the partition's leader epochs, keyed by their first offset. This is the smallest index, and every segment
     * has one.
     */
    public NavigableMap<Long, Integer> leaderEpochs() throws SegmentFault {
        return read(IndexType.LEADER_EPOCH, index -> {
            if (index.length == 0) {
                throw new IOException("it is empty");
            }
            BufferedReader lines = new BufferedReader(new StringReader(new String(index, StandardCharsets.UTF_8)));
            NavigableMap<Long, Integer> epochs = new TreeMap<>();
            new CheckpointReadBuffer<>("leader epochs", lines, 0, LeaderEpochCheckpointFile.FORMATTER)
                    .read()
                    .forEach(entry -> epochs.put(entry.startOffset(), entry.epoch()));
            return epochs;
        });
    }

    /**
     * Returns a view that parses entries on access, because a list of objects would take several times the memory. The
     * trailing zeros with which Kafka preallocates an index are left out.
     */
    private static <T> List<T> entries(byte[] index, int entryBytes, Function<ByteBuffer, T> entry) throws IOException {
        if (index.length % entryBytes != 0) {
            throw new IOException("its size of " + index.length + " bytes is not a multiple of " + entryBytes);
        }
        int used = index.length;
        while (used > 0 && index[used - 1] == 0) {
            used--;
        }
        int count = (used + entryBytes - 1) / entryBytes;
        return new AbstractList<>() {
            @Override
            public T get(int number) {
                return entry.apply(
                        ByteBuffer.wrap(index).slice(Objects.checkIndex(number, count) * entryBytes, entryBytes));
            }

            @Override
            public int size() {
                return count;
            }
        };
    }

    private <T> T read(IndexType type, Parser<T> parser) throws SegmentFault {
        return Attempts.repeat(() -> {
            byte[] index = storage.fetchIndex(segment, type);
            try {
                return parser.parse(index);
            } catch (CommandException e) {
                throw e;
            } catch (IOException | RuntimeException e) {
                // Kafka's parsers throw all kinds of exceptions, and may quote the whole input.
                String reason = Ascii.truncate(String.valueOf(e.getMessage()), 200, "...");
                throw new SegmentFault(
                        SegmentFault.Kind.DAMAGED_INDEX, "its " + type + " index is malformed: " + reason, e);
            }
        });
    }
}
