package dev.shelfmark.tool.migrate.importer;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.retry.Backoff;
import dev.shelfmark.store.BatchVersionReader;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.BulkLoader.ImportPosition;
import dev.shelfmark.store.admin.BulkLoader.LoadResult;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.tool.migrate.importer.PartitionReplay.Event;
import dev.shelfmark.tool.migrate.shared.Cancellation;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.MetadataReader;
import dev.shelfmark.tool.support.kafka.MetadataRecord;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import dev.shelfmark.tool.support.kafka.MetadataTopic.Offsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;

/**
 * Imports each metadata partition from its position to a given end offset. After a temporary failure of the
 * store, it continues from the positions.
 *
 * <p>Most of an old topic is about segments that were deleted long ago. So if the catalogue does not have a partition
 * yet, we apply all its events in memory, and write only what is left at the end of the metadata partition. The changes
 * to other partitions are written after each batch of records, called a <em>window</em>.
 *
 * <p>Reading and writing overlap. The calling thread reads, and computes <em>loads</em>, each of which is a batch of
 * changes to one partition. A {@link WriteQueue} writes the loads in <em>steps</em>, one after the other, so the loader
 * is never used by two threads at once. The memory holds at most the live segments of the metadata partition that is
 * being read, and what is still unwritten of the one before it.
 */
public final class TopicImport {

    private static final int ATTEMPTS_WITHOUT_PROGRESS = 8;

    private final Context run;
    private final BulkLoader loader;
    private final MetadataTopic topic;
    private final EventDecoder decoder;
    private final SkippedEvents skipped;
    private final Limits limits;
    private final WriteQueue writes = new WriteQueue(this::countImported);
    private LongConsumer loaded = records -> {};
    private BiConsumer<PartitionKey, SegmentRecord> deleted = (key, segment) -> {};
    private int failures;

    /** The partitions that the queued writes change. */
    private Set<PartitionKey> beingWritten = Set.of();

    /** How many records are left to import. A row that is still in memory counts as one record. */
    private long left;

    /** The lowest value of {@link #left} so far, or -1. The progress bar stays there if an attempt loses work. */
    private long shownLeft = -1;

    /** The cluster that an import reads, the store that it fills, and its connection to the operator. */
    public static final class Context {
        private final String clusterId;
        private final Brokers kafka;
        private final CatalogueStore store;
        private final ProgressDisplay progress;
        private final Cancellation cancellation;

        public Context(
                String clusterId,
                Brokers kafka,
                CatalogueStore store,
                ProgressDisplay progress,
                Cancellation cancellation) {
            this.clusterId = clusterId;
            this.kafka = kafka;
            this.store = store;
            this.progress = progress;
            this.cancellation = cancellation;
        }
    }

    /**
     * The limits of an import.
     *
     * @param recordsPerWindow the approximate maximum number of records in a window
     * @param pauses the pauses between attempts that make no progress
     */
    public record Limits(int recordsPerWindow, Backoff pauses) {
        public static final Limits DEFAULT =
                new Limits(50_000, new Backoff(Duration.ofMillis(200), Duration.ofSeconds(20)));
    }

    /** @param topic the topic's state at the start; {@link #run} reads to its end offsets */
    public TopicImport(
            Context run,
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
     * Returns the part of the topic that has not been imported yet. If records after a position were deleted, that
     * later shows up as missing offsets.
     */
    private MetadataTopic rest() {
        return topic.from(Maps.transformValues(loader.positions(), ImportPosition::nextOffset));
    }

    /** Imports the records as {@link #run} does, and shows a progress bar. */
    public void runWithProgressBar() {
        run.progress.startBar(rest().records());
        loaded = run.progress::advance;
        run();
    }

    /** Imports the records. Gives up after several failures in a row without progress. */
    public void run() {
        try (MetadataReader reader = run.kafka.metadataTopic().reader()) {
            runWith(reader);
        }
    }

    /**
     * Imports the records as {@link #run()} does, with a reader that stays open.
     *
     * @param progress receives the number of further records that are imported
     * @param dropped receives each segment whose deletion has finished. After a failure, it may receive a segment twice
     */
    public void run(MetadataReader reader, LongConsumer progress, BiConsumer<PartitionKey, SegmentRecord> dropped) {
        loaded = progress;
        deleted = dropped;
        runWith(reader);
    }

    private void runWith(MetadataReader reader) {
        while (true) {
            try {
                attempt(reader);
                return;
            } catch (StoreException e) {
                pauseOrGiveUp(e, ++failures);
            }
        }
    }

    private void pauseOrGiveUp(RuntimeException failure, int failuresInARow) {
        if (!CommandException.isRetriable(failure) || failuresInARow > ATTEMPTS_WITHOUT_PROGRESS) {
            throw failure;
        }
        run.cancellation.delayedBy("retrying: " + failure.getMessage());
        run.progress.line("no answer (" + failure.getMessage() + "); trying again");
        run.cancellation.pause(limits.pauses().pause(failuresInARow));
    }

    /**
     * Makes one attempt to import the rest of the topic, and returns or throws only when no write is in flight. If both
     * a write and a later read fail, the write's exception is thrown.
     */
    private void attempt(MetadataReader reader) {
        LoadLimits loadLimits = LoadLimits.of(loader);
        // Read the progress now, because the writing thread owns the loader once the first write is queued.
        Map<Offsets, Map<PartitionKey, Long>> sources = new LinkedHashMap<>();
        MetadataTopic rest = rest();
        for (Offsets offsets : rest.partitions()) {
            if (offsets.start() < offsets.end()) {
                sources.put(offsets, loader.progress(offsets.partition()));
            }
        }
        left = rest.records();
        if (shownLeft < 0) {
            shownLeft = left;
        }
        try {
            sources.forEach((offsets, applied) -> new SourceImport(offsets, applied, loadLimits).readAll(reader));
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
     * Imports the rest of one metadata partition, and then moves its position. Each load records the offset in the
     * metadata topic up to which its partition has been imported, so no event is applied twice, even if the process is
     * killed before that.
     */
    private final class SourceImport {
        private final Offsets offsets;
        private final Map<PartitionKey, Long> applied;
        private final LoadLimits loadLimits;
        private final Map<PartitionKey, List<Event>> window = new LinkedHashMap<>();

        /** The partitions that are imported for the first time, which stay in memory until the last window. */
        private final Map<PartitionKey, PartitionReplay> held = new LinkedHashMap<>();

        private long heldRows;
        private long windowBegins;
        private long position;

        /**
         * @param applied the next offset to apply, for each partition that an earlier attempt has imported beyond the
         *     position
         */
        SourceImport(Offsets offsets, Map<PartitionKey, Long> applied, LoadLimits loadLimits) {
            this.offsets = offsets;
            this.applied = applied;
            this.loadLimits = loadLimits;
            this.windowBegins = offsets.start();
            this.position = offsets.start();
        }

        /** Reads on where it was if the brokers fail, because what is held in memory may have taken long to read. */
        void readAll(MetadataReader reader) {
            int failedReads = 0;
            while (position < offsets.end()) {
                long from = position;
                try {
                    reader.read(offsets.partition(), from, offsets.end(), this::onRecords);
                } catch (CommandException e) {
                    failedReads = position > from ? 1 : failedReads + 1;
                    pauseOrGiveUp(e, failedReads);
                }
            }
        }

        private void onRecords(List<MetadataRecord> records, long next) {
            run.cancellation.check();
            records.forEach(this::decode);
            position = next;
            writes.collectEnded();
            if (position >= offsets.end() || position - windowBegins >= limits.recordsPerWindow()) {
                endWindow(position);
            }
        }

        private void decode(MetadataRecord record) {
            decoder.decode(record, reason -> skipped.add(record, null, reason, ""))
                    .ifPresent(read -> addToWindow(record, read.metadata().topicIdPartition(), read.change()));
        }

        private void addToWindow(MetadataRecord record, TopicIdPartition partition, MetadataEvent change) {
            PartitionKey key = KafkaMapping.key(run.clusterId, partition);
            if (record.offset() >= applied.getOrDefault(key, 0L)) {
                List<Event> events = window.computeIfAbsent(key, unused -> new ArrayList<>());
                // Share the partition object, because a copy in each event would take a third of the window's memory.
                TopicIdPartition first =
                        events.isEmpty() ? partition : events.get(0).partition();
                events.add(new Event(record, partition.equals(first) ? first : partition, change));
            }
        }

        /** Applies the window's events, and queues the writes that are due. */
        private void endWindow(long end) {
            boolean isLast = end >= offsets.end();
            long heldBefore = heldRows;
            List<PartitionLoad> loads = applyWindow();
            skipped.flush();
            if (isLast) {
                held.values()
                        .forEach(replay -> replay.takeLoad()
                                .ifPresent(load -> loads.addAll(loadLimits.split(load, offsets.start()))));
                held.clear();
            }
            heldRows = held.values().stream().mapToLong(PartitionReplay::size).sum();
            if (isLast || !loads.isEmpty()) {
                queue(loads, isLast);
            } else if (writes.isEmpty()) {
                queue(loader::renew, 0);
            }
            // The position counts as one record, like a row.
            advance(end - windowBegins - (heldRows - heldBefore) - rowsOf(loads) - (isLast ? 1 : 0));
            window.clear();
            windowBegins = end;
        }

        private List<PartitionLoad> applyWindow() {
            List<PartitionKey> toRead = window.keySet().stream()
                    .filter(key -> !held.containsKey(key))
                    .toList();
            if (toRead.stream().anyMatch(beingWritten::contains)) {
                writes.awaitAll();
            }
            findEmpty(toRead).forEach(key -> held.put(key, PartitionReplay.ofEmpty(key)));
            List<PartitionLoad> loads = new ArrayList<>();
            window.forEach((key, events) -> {
                run.cancellation.check();
                PartitionReplay replay =
                        held.containsKey(key) ? held.get(key) : PartitionReplay.read(run.store, key, events);
                loads.addAll(replay.apply(events, loadLimits, skipped, segment -> deleted.accept(key, segment)));
                if (replay.isFirst()) {
                    held.put(key, replay);
                }
            });
            return loads;
        }

        /** Queues loads in steps, after the earlier writes have ended. The last step of all moves the position. */
        private void queue(List<PartitionLoad> loads, boolean isLast) {
            writes.awaitAll();
            beingWritten = loads.stream().map(PartitionLoad::key).collect(Collectors.toSet());
            if (loads.stream().anyMatch(load -> load.nextOffset() == offsets.start())) {
                // These parts record no progress. Without a position, the next run would take their rows for foreign.
                queue(() -> loader.setPosition(offsets.partition(), positionAt(offsets.start())), 0);
            }
            List<List<PartitionLoad>> steps = inSteps(loads);
            List<PartitionLoad> last = steps.remove(steps.size() - 1);
            steps.forEach(step -> queue(() -> loader.load(step), rowsOf(step)));
            if (isLast) {
                ImportPosition end = positionAt(offsets.end());
                queue(() -> loader.loadAndSetPosition(last, offsets.partition(), end), rowsOf(last) + 1);
            } else {
                queue(() -> loader.load(last), rowsOf(last));
            }
        }

        /** Divides loads into one or more steps, each short enough to show progress and to stop in time. */
        private List<List<PartitionLoad>> inSteps(List<PartitionLoad> loads) {
            int mostRows = Math.min(loadLimits.rows(), limits.recordsPerWindow());
            List<List<PartitionLoad>> steps = new ArrayList<>(List.of(new ArrayList<>()));
            long rows = 0;
            for (PartitionLoad load : loads) {
                if (rows > 0 && rows + load.size() > mostRows) {
                    steps.add(new ArrayList<>());
                    rows = 0;
                }
                steps.get(steps.size() - 1).add(load);
                rows += Math.max(1, load.size());
            }
            return steps;
        }

        private ImportPosition positionAt(long offset) {
            return new ImportPosition(topic.id().toString(), offset);
        }

        private void queue(Supplier<LoadResult> write, long records) {
            writes.add(() -> {
                run.cancellation.check();
                require(write.get());
                return records;
            });
        }
    }

    private static long rowsOf(List<PartitionLoad> loads) {
        return loads.stream().mapToLong(PartitionLoad::size).sum();
    }

    /**
     * Returns the partitions that a few batched requests show to be empty, so that we need not read them one by one.
     * Returns none if the store cannot check many partitions at once.
     */
    private List<PartitionKey> findEmpty(List<PartitionKey> keys) {
        List<PartitionKey> empty = new ArrayList<>();
        if (run.store instanceof BatchVersionReader reader) {
            for (List<PartitionKey> batch : Lists.partition(keys, BatchVersionReader.MAX_PARTITIONS)) {
                Set<PartitionKey> written =
                        reader.versions(run.clusterId, batch).keySet();
                batch.stream().filter(key -> !written.contains(key)).forEach(empty::add);
            }
        }
        return empty;
    }

    private void countImported(long records) {
        if (records > 0) {
            failures = 0;
            advance(records);
        }
    }

    private void advance(long records) {
        left -= records;
        if (left < shownLeft) {
            loaded.accept(shownLeft - left);
            shownLeft = left;
        }
    }

    /** Fails with an explanation unless the store has applied the write. */
    public static void require(LoadResult result) {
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
