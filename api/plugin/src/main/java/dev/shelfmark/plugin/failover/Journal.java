package dev.shelfmark.plugin.failover;

import dev.shelfmark.plugin.broker.EpochOffset;
import dev.shelfmark.plugin.config.StateDirectory;
import dev.shelfmark.plugin.failover.JournalLine.Kind;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A broker's own record of what it has acknowledged to Kafka, from which lost commits are detected and replayed. It
 * holds each partition's watermark, and the recent entries that led up to it. Everything is kept in memory, so reads
 * never touch the disk, and a {@link JournalFile} preserves it for the next start. Thread-safe.
 */
final class Journal {

    /**
     * How long an entry is kept. This is shorter than the default age at which {@code clean} deletes orphans, so a
     * replayed row still has its objects.
     */
    static final Duration HORIZON = Duration.ofHours(4);

    /** How many bytes the entries may take. An upload takes about 180 bytes, plus its custom metadata in base64. */
    static final long MAX_BYTES = 16 << 20;

    /**
     * How long we keep a partition that Kafka no longer announces. It may have been deleted or moved, but its log
     * directory may also just be offline.
     */
    private static final Duration UNASSIGNED_RETENTION = Duration.ofDays(30);

    /** How long expired entries may stay in the file. Until it is rewritten, a restart would bring them back. */
    private static final Duration EXPIRED_IN_FILE = Duration.ofHours(1);

    private final String clusterId;
    private final Clock clock;
    private final JournalFile file;
    private final Map<PartitionKey, Partition> partitions = new ConcurrentHashMap<>();

    /** Null until {@link #open}. */
    private @Nullable String catalogueId;

    private long bytes;

    /** When the file first contained an expired entry, or 0 if it contains none. */
    private long expiredAtMs;

    private static final class Partition {
        /** Uploads and deletions, oldest first. */
        private final List<JournalLine> lines = new ArrayList<>();

        private volatile Watermark watermark = Watermark.NONE;

        /**
         * The highest offset that the journal has ever recorded for this replica, which may be above the watermark. We
         * keep it even after Kafka has stopped the partition. Kafka also stops a partition when its tiering is turned
         * off, and Kafka's files may then still show offsets that were deleted on purpose.
         */
        private EpochOffset highestRecorded = EpochOffset.NONE;

        /** When the catalogue was last seen to have reached the watermark. */
        private volatile long confirmedAtMs;

        /** Whether the last comparison with the watermark showed that the database has lost commits. */
        private volatile boolean hasLostCommits;

        private @Nullable Future<?> lastWrite;
        private long changedAtMs;
        private boolean isStopped;
    }

    /** @param thread writes the file */
    Journal(StateDirectory directory, String clusterId, int brokerId, ScheduledExecutorService thread, Clock clock) {
        this.clusterId = clusterId;
        this.clock = clock;
        this.file = new JournalFile(directory, clusterId, brokerId, thread, this::content);
    }

    JournalFile file() {
        return file;
    }

    /**
     * Binds the journal to a catalogue. The first call reads the file. The watermarks and entries of another catalogue
     * are dropped. Only the polling thread calls it.
     *
     * @throws IOException if the file cannot be read, or is another broker's
     */
    void open(String id) throws IOException {
        // The read holds no lock, because its disk may hang, and Kafka's threads need the lock to stop a partition.
        bind(id, isOpen() ? Optional.empty() : file.read());
    }

    private synchronized boolean isOpen() {
        return catalogueId != null;
    }

    private synchronized void bind(String id, Optional<JournalFile.Content> saved) {
        saved.ifPresent(this::restore);
        if (!id.equals(catalogueId)) {
            partitions.values().forEach(this::leaveCatalogue);
        }
        catalogueId = id;
        file.rewrite();
    }

    private void restore(JournalFile.Content saved) {
        saved.lines().forEach(line -> apply(line.key(clusterId), line));
        catalogueId = saved.catalogueId();
    }

    /**
     * Forgets a partition's entries when the catalogue is replaced. We keep the highest recorded offset, because the
     * recovery that created the new catalogue may have accepted a loss.
     */
    private void leaveCatalogue(Partition partition) {
        removeLines(partition, line -> true);
        partition.watermark = Watermark.NONE;
        partition.hasLostCommits = false;
    }

    /**
     * Raises a partition's watermark to the last offset that Kafka has deleted from the disk, if the journal has missed
     * that offset.
     *
     * <p>An offset that the journal has recorded before does not count as missed, even if the watermark is lower now.
     * For example, if a repair has accepted the loss of offsets 50 to 99, Kafka's files still say 99, and the catalogue
     * is right to say 49.
     */
    synchronized void raiseToLocalLog(PartitionKey key, EpochOffset lastRemote) {
        Partition partition = partitions.get(key);
        if (partition != null && partition.isStopped && lastRemote.equals(EpochOffset.NONE)) {
            // The whole log is local, in a new replica or after tiering has ended, so forget the old offset.
            append(key, new JournalEntry.WatermarkOnly(Watermark.NONE, Optional.of(EpochOffset.NONE)));
        } else if (lastRemote.isAbove(partition == null ? EpochOffset.NONE : partition.highestRecorded)) {
            long version = watermark(key).minVersion();
            append(
                    key,
                    new JournalEntry.WatermarkOnly(
                            Watermark.of(version, lastRemote.epoch(), lastRemote.offset(), clock.instant())));
        }
    }

    /**
     * Records that Kafka has deleted the local records up to an offset without relying on a tiered copy, for example
     * because they had expired. The watermark stays where it is, because the catalogue need not have these records.
     */
    synchronized void acceptDropped(PartitionKey key, EpochOffset lastDropped) {
        Partition partition = partitions.get(key);
        if (lastDropped.isAbove(partition == null ? EpochOffset.NONE : partition.highestRecorded)) {
            append(key, new JournalEntry.WatermarkOnly(Watermark.NONE, Optional.of(lastDropped)));
        }
    }

    synchronized boolean isStopped(PartitionKey key) {
        Partition partition = partitions.get(key);
        return partition != null && partition.isStopped;
    }

    /**
     * Explains why a summary is behind the watermark. We blame the database only if this broker has seen the missing
     * commit. Otherwise the watermark may have come from Kafka's files, which do not show whether the deleted records
     * were ever uploaded.
     */
    String causeOfShortfall(PartitionKey key, PartitionSummary summary) {
        List<JournalLine> uploads = lines(key, Kind.UPLOADS);
        boolean hasSeenIt = summary.version() < watermark(key).minVersion()
                || (!uploads.isEmpty()
                        && !uploads.get(uploads.size() - 1).watermark().isReachedBy(summary));
        return hasSeenIt
                ? "the database has lost commits of partition " + key
                : "the catalogue lacks offsets that this broker counts as tiered in partition " + key;
    }

    Watermark watermark(PartitionKey key) {
        Partition partition = partitions.get(key);
        return partition == null ? Watermark.NONE : partition.watermark;
    }

    /** Adds an entry. This never blocks, so call {@link #awaitSync} to be sure that the entry is on disk. */
    synchronized void append(PartitionKey key, JournalEntry entry) {
        JournalLine line = JournalLine.of(key, clock.millis(), entry);
        Partition partition = partitions.computeIfAbsent(key, unused -> new Partition());
        apply(key, line);
        partition.lastWrite = file.append(line);
    }

    /** Waits until a partition's entries are on disk, unless the file cannot be written now. */
    void awaitSync(PartitionKey key) {
        Future<?> write = lastWrite(key);
        if (write != null && file.failure().isEmpty()) {
            file.await(write);
        }
    }

    /** Synchronized, so that a thread that has seen a new watermark also finds its write. */
    private synchronized @Nullable Future<?> lastWrite(PartitionKey key) {
        Partition partition = partitions.get(key);
        return partition == null ? null : partition.lastWrite;
    }

    /** Forgets a partition's uploads, because Kafka has stopped the partition. Never blocks. */
    synchronized void onStopped(PartitionKey key) {
        if (partitions.containsKey(key)) {
            append(key, new JournalEntry.Stopped());
        }
    }

    private void apply(PartitionKey key, JournalLine line) {
        Partition partition = partitions.computeIfAbsent(key, unused -> new Partition());
        partition.changedAtMs = line.timeMs();
        partition.isStopped = line.kind() == Kind.STOPPED;
        if (partition.isStopped) {
            stop(partition);
            return;
        }
        Watermark watermark = line.watermark();
        boolean withdrawsOffsets = line.kind() == Kind.DELETIONS && !watermark.equals(Watermark.NONE);
        partition.watermark = withdrawsOffsets ? watermark : partition.watermark.raisedTo(watermark);
        partition.highestRecorded =
                line.highestRecorded().orElse(partition.highestRecorded).max(Watermark.latestOf(watermark.offsets()));
        if (line.kind() != Kind.WATERMARK) {
            partition.lines.add(line);
            bytes += line.size();
        }
        if (bytes > MAX_BYTES) {
            dropOldestLines();
        }
    }

    /**
     * Forgets a stopped partition's uploads. We keep its deletions and their generation, because the database may lose
     * them, and tiering may then be turned on again.
     */
    private void stop(Partition partition) {
        removeLines(partition, line -> line.kind() == Kind.UPLOADS);
        partition.watermark =
                partition.lines.isEmpty() ? Watermark.NONE : Watermark.atVersion(partition.watermark.minVersion());
        partition.hasLostCommits = false;
    }

    /** Frees a tenth of the space at once, because finding the oldest lines means visiting all of them. */
    private void dropOldestLines() {
        List<JournalLine> all = new ArrayList<>();
        partitions.values().forEach(partition -> all.addAll(partition.lines));
        all.sort(Comparator.comparingLong(JournalLine::timeMs));
        Set<JournalLine> oldest = new HashSet<>();
        long left = bytes;
        for (int i = 0; left > MAX_BYTES - MAX_BYTES / 10; i++) {
            oldest.add(all.get(i));
            left -= all.get(i).size();
        }
        partitions.values().forEach(partition -> removeLines(partition, oldest::contains));
    }

    private void removeLines(Partition partition, Predicate<JournalLine> isDropped) {
        bytes -= partition.lines.stream()
                .filter(isDropped)
                .mapToLong(JournalLine::size)
                .sum();
        partition.lines.removeIf(isDropped);
    }

    void onReached(PartitionKey key) {
        Partition partition = partitions.get(key);
        if (partition != null) {
            partition.confirmedAtMs = clock.millis();
            partition.hasLostCommits = false;
        }
    }

    void onLostCommits(PartitionKey key) {
        Partition partition = partitions.get(key);
        if (partition != null) {
            partition.hasLostCommits = true;
        }
    }

    List<PartitionKey> partitionsWithLostCommits() {
        return partitions.entrySet().stream()
                .filter(partition -> partition.getValue().hasLostCommits)
                .map(Map.Entry::getKey)
                .toList();
    }

    /**
     * Drops old entries, and partitions that have long been unassigned. An entry expires only when we have seen it in the
     * catalogue at least {@link #HORIZON} after it was made. So entries never expire during an outage, or before a lost
     * commit has been replayed.
     */
    synchronized void expire(Predicate<PartitionKey> isUnassigned) {
        long now = clock.millis();
        long bytesBefore = bytes;
        int partitionsBefore = partitions.size();
        partitions.forEach((key, partition) -> {
            long expiredBefore = partition.confirmedAtMs - HORIZON.toMillis();
            boolean isLongGone =
                    now - partition.changedAtMs > UNASSIGNED_RETENTION.toMillis() && isUnassigned.test(key);
            removeLines(partition, line -> isLongGone || line.timeMs() < expiredBefore);
            if (isLongGone) {
                partitions.remove(key);
            } else if (partition.isStopped && partition.lines.isEmpty()) {
                partition.watermark = Watermark.NONE;
            }
        });
        if (expiredAtMs == 0 && bytes < bytesBefore) {
            expiredAtMs = now;
        }
        boolean hasOverdueLines = expiredAtMs != 0 && now - expiredAtMs >= EXPIRED_IN_FILE.toMillis();
        // A forgotten partition leaves the file at once, or a restart would bring back its highest recorded offset.
        if (hasOverdueLines || partitions.size() < partitionsBefore) {
            expiredAtMs = 0;
            file.rewrite();
        }
    }

    /** Returns a partition's uploads, oldest first. */
    List<JournalEntry.Uploads> uploads(PartitionKey key) {
        return lines(key, Kind.UPLOADS).stream().map(JournalLine::uploads).toList();
    }

    /** Returns a partition's deletions, oldest first. */
    List<JournalEntry.Deletions> deletions(PartitionKey key) {
        return lines(key, Kind.DELETIONS).stream().map(JournalLine::deletions).toList();
    }

    private synchronized List<JournalLine> lines(PartitionKey key, Kind kind) {
        Partition partition = partitions.get(key);
        return partition == null
                ? List.of()
                : partition.lines.stream().filter(line -> line.kind() == kind).toList();
    }

    synchronized List<PartitionKey> partitionsWith(Kind kind) {
        return partitions.keySet().stream()
                .filter(key -> !lines(key, kind).isEmpty())
                .toList();
    }

    /** Returns the number of entries with uploads or deletions. */
    synchronized int size() {
        return partitions.values().stream()
                .mapToInt(partition -> partition.lines.size())
                .sum();
    }

    private synchronized JournalFile.Content content() {
        List<JournalLine> lines = new ArrayList<>();
        partitions.forEach((key, partition) -> {
            lines.addAll(partition.lines);
            JournalEntry latest =
                    new JournalEntry.WatermarkOnly(partition.watermark, Optional.of(partition.highestRecorded));
            lines.add(JournalLine.of(key, partition.changedAtMs, latest));
            if (partition.isStopped) {
                lines.add(JournalLine.of(key, partition.changedAtMs, new JournalEntry.Stopped()));
            }
        });
        return new JournalFile.Content(Objects.requireNonNullElse(catalogueId, ""), lines);
    }
}
