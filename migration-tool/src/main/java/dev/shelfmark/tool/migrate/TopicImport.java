package dev.shelfmark.tool.migrate;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.retry.Backoff;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.BulkLoader.Checkpoint;
import dev.shelfmark.store.admin.BulkLoader.LoadResult;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.tool.migrate.PartitionReplay.Event;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.MetadataReader;
import dev.shelfmark.tool.support.kafka.MetadataRecord;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.MetadataTopic.Offsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicIdPartition;

/**
 * Imports each metadata partition from its checkpoint to a given end offset. After a temporary failure it continues
 * from the checkpoints.
 *
 * <p>Reading and writing overlap. The calling thread reads a batch of records, called a <em>window</em>, and computes
 * its <em>loads</em>, each of which is a batch of changes to one partition. A {@link WriteQueue} writes the loads in
 * <em>steps</em>, one after the other, so the loader is never used by two threads at once. While one step is being
 * written, the next step can wait in the queue, and a further window can be read.
 */
final class TopicImport {

    private static final int ATTEMPTS_WITHOUT_PROGRESS = 8;

    private final Migration run;
    private final BulkLoader loader;
    private final MetadataTopic topic;
    private final EventDecoder decoder;
    private final SkippedEvents skipped;
    private final Limits limits;
    private final WriteQueue writes = new WriteQueue(this::countImported);
    private LongConsumer loaded = records -> {};
    private BiConsumer<PartitionKey, SegmentRecord> deleted = (key, segment) -> {};
    private int failures;

    /**
     * The limits of an import.
     *
     * @param recordsPerWindow the approximate maximum number of records in a window
     * @param pauses the pauses between attempts that make no progress
     */
    record Limits(int recordsPerWindow, Backoff pauses) {
        static final Limits DEFAULT = new Limits(50_000, new Backoff(Duration.ofMillis(200), Duration.ofSeconds(20)));
    }

    /** @param topic the topic's state at the start; {@link #run} reads to its end offsets */
    TopicImport(
            Migration run,
            BulkLoader loader,
            MetadataTopic topic,
            EventDecoder decoder,
            SkippedEvents skipped,
            Limits limits) {
        this.run = run;
        this.loader = loader;
        this.topic = topic;
        this.decoder = decoder;
        this.skipped = skipped;
        this.limits = limits;
    }

    /**
     * Returns the part of the topic that has not been imported yet. If records after a checkpoint were deleted, that
     * later shows up as missing offsets.
     */
    private MetadataTopic rest() {
        Map<Integer, Long> imported = new HashMap<>();
        loader.checkpoints().forEach((partition, checkpoint) -> imported.put(partition, checkpoint.nextOffset()));
        return topic.from(imported);
    }

    /** Imports the records as {@link #run} does, and shows a progress bar. */
    void runWithProgressBar() {
        run.progress.startBar(rest().records());
        loaded = run.progress::advance;
        run();
    }

    /** Imports the records. Gives up after several failures in a row without progress. */
    void run() {
        try (MetadataReader reader = run.kafka.reader()) {
            runWith(reader);
        }
    }

    /**
     * Imports the records as {@link #run()} does, with a reader that stays open.
     *
     * @param progress receives the number of records in each imported window
     * @param dropped receives each segment whose deletion has finished. After a failure, it may receive a segment twice
     */
    void run(MetadataReader reader, LongConsumer progress, BiConsumer<PartitionKey, SegmentRecord> dropped) {
        loaded = progress;
        deleted = dropped;
        runWith(reader);
    }

    private void runWith(MetadataReader reader) {
        while (true) {
            try {
                attempt(reader);
                return;
            } catch (StoreException | CommandException e) {
                if (!Migration.isRetriable(e) || ++failures > ATTEMPTS_WITHOUT_PROGRESS) {
                    throw e;
                }
                run.progress.line("no answer (" + e.getMessage() + "); trying again");
                run.cancellation.pause(limits.pauses().pause(failures));
            }
        }
    }

    /**
     * Makes one attempt to import the rest of the topic, and returns or throws only when no write is in flight. If both
     * a write and a later read fail, the write's exception is thrown.
     */
    private void attempt(MetadataReader reader) {
        ImportedSegments imported = new ImportedSegments(run.store);
        // Read the progress now, because the writing thread owns the loader once the first write is queued.
        Map<Offsets, Map<PartitionKey, Long>> sources = new LinkedHashMap<>();
        for (Offsets offsets : rest().partitions()) {
            if (offsets.start() < offsets.end()) {
                sources.put(offsets, loader.progress(offsets.partition()));
            }
        }
        try {
            sources.forEach((offsets, applied) -> new SourceImport(offsets, applied, imported).readAll(reader));
        } catch (RuntimeException | Error later) {
            try {
                writes.awaitAll();
            } catch (RuntimeException earlier) {
                earlier.addSuppressed(later);
                throw earlier;
            }
            throw later;
        }
        writes.awaitAll();
    }

    /**
     * Imports the rest of one metadata partition. Each load records the offset in the metadata topic up to which its
     * partition has been imported, so no event is applied twice, even if the process is killed in the middle of a
     * window.
     */
    private final class SourceImport {
        private final Offsets offsets;
        private final Map<PartitionKey, Long> applied;
        private final ImportedSegments imported;
        private final Map<PartitionKey, Queue<Event>> window = new LinkedHashMap<>();
        private final long windowSize;
        private long windowBegins;

        /**
         * @param applied the next offset to apply, for each partition that an earlier attempt has imported beyond the
         *     checkpoint
         */
        SourceImport(Offsets offsets, Map<PartitionKey, Long> applied, ImportedSegments imported) {
            this.offsets = offsets;
            this.applied = applied;
            this.imported = imported;
            this.windowBegins = offsets.start();
            // Make the windows equally large, because a short window would leave the store idle.
            long records = offsets.end() - offsets.start();
            long windows = 1 + (records - 1) / limits.recordsPerWindow();
            this.windowSize = 1 + (records - 1) / windows;
        }

        void readAll(MetadataReader reader) {
            reader.read(offsets.partition(), offsets.start(), offsets.end(), (records, position) -> {
                run.cancellation.check();
                records.forEach(this::decode);
                if (position >= offsets.end() || position - windowBegins >= windowSize) {
                    loadWindow(position);
                } else {
                    writes.collectEnded();
                }
            });
            imported.forgetPartitions();
        }

        private void decode(MetadataRecord record) {
            decoder.decode(record, reason -> skipped.add(record, null, reason, ""))
                    .ifPresent(read -> addToWindow(record, read.metadata().topicIdPartition(), read.change()));
        }

        private void addToWindow(MetadataRecord record, TopicIdPartition partition, MetadataEvent change) {
            PartitionKey key = run.key(partition);
            if (record.offset() >= applied.getOrDefault(key, 0L)) {
                Queue<Event> events = window.computeIfAbsent(key, unused -> new ArrayDeque<>());
                // Share the partition object, because a copy in each event would take a third of the window's memory.
                Event first = events.peek();
                TopicIdPartition shared =
                        first != null && first.partition().equals(partition) ? first.partition() : partition;
                events.add(new Event(record, shared, change));
            }
        }

        /** Computes the window's loads, and queues their writes. */
        private void loadWindow(long end) {
            awaitEarlierSteps();
            imported.findEmpty(run.clusterId, window.keySet());
            List<PartitionLoad> step = new ArrayList<>();
            for (Map.Entry<PartitionKey, Queue<Event>> partition : window.entrySet()) {
                Queue<Event> pending = partition.getValue();
                while (!pending.isEmpty()) {
                    new PartitionReplay(imported, loader, partition.getKey(), pending)
                            .fold(skipped, segment -> deleted.accept(partition.getKey(), segment))
                            .ifPresent(step::add);
                    // A step may contain a partition only once, so its remaining events go into the next step.
                    if (!pending.isEmpty()) {
                        queueStep(step);
                        awaitEarlierSteps();
                        step = new ArrayList<>();
                    }
                }
            }
            queueLastStep(step, end);
            window.clear();
            windowBegins = end;
        }

        /**
         * Waits until we can compute further loads. Loads are based on the store's contents plus the last step, so all
         * earlier steps must have been written.
         */
        private void awaitEarlierSteps() {
            writes.awaitAllButLast();
            run.cancellation.check();
        }

        /** Queues a step that is not the last of its window. */
        private void queueStep(List<PartitionLoad> step) {
            queue(step, () -> step.isEmpty() ? loader.renew() : loader.load(step), 0);
        }

        /** Queues the last step of a window, which also moves the checkpoint to the window's end. */
        private void queueLastStep(List<PartitionLoad> step, long end) {
            Checkpoint checkpoint = new Checkpoint(topic.id().toString(), end);
            queue(step, () -> loader.loadAndCheckpoint(step, offsets.partition(), checkpoint), end - windowBegins);
        }

        /** Queues the write of a step. {@code records} is the number of records by which it advances the checkpoint. */
        private void queue(List<PartitionLoad> step, Supplier<LoadResult> write, long records) {
            skipped.flush();
            writes.add(() -> {
                require(write.get());
                return records;
            });
            imported.record(step);
        }
    }

    private void countImported(long records) {
        if (records > 0) {
            loaded.accept(records);
            failures = 0;
        }
    }

    /** Fails with an explanation unless the store has applied the write. */
    static void require(LoadResult result) {
        switch (result) {
            case LOADED -> {}
            case NOT_IMPORTING ->
                throw CommandException.refused(
                        "someone else changed the cluster's state during the import. Run 'shelfmark state' to"
                                + " see the next step");
            case CLAIM_LOST ->
                throw CommandException.refused(
                        "another import of this cluster took over, because this import was unresponsive for too"
                                + " long. Let the other import finish, or stop it and run this again");
            case VERSION_CONFLICT ->
                throw CommandException.refused(
                        "a partition was changed by someone else during the import. Find out what is writing to"
                                + " this catalogue, then run the same command again");
        }
    }
}
