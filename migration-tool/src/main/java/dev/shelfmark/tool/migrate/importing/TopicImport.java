package dev.shelfmark.tool.migrate.importing;

import dev.shelfmark.retry.Backoff;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.BulkLoader.Checkpoint;
import dev.shelfmark.tool.cli.console.ProgressListener;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.EventDecoder;
import dev.shelfmark.tool.kafka.MetadataReader;
import dev.shelfmark.tool.kafka.MetadataRecord;
import dev.shelfmark.tool.kafka.MetadataTopic;
import dev.shelfmark.tool.kafka.MetadataTopic.Offsets;
import dev.shelfmark.tool.kafka.TopicEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.RetriableException;

/**
 * Imports the metadata topic: first each metadata partition from its checkpoint to the end captured at the start, then,
 * on request, new records as they arrive. After a temporary failure it continues from the checkpoints. Only one thread
 * at a time uses the store.
 */
public final class TopicImport {

    private static final Duration POLL = Duration.ofMillis(500);
    private static final int ATTEMPTS_WITHOUT_PROGRESS = 8;
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(20);

    private final CatalogueStore store;
    private final BulkLoader loader;
    private final String clusterId;
    private final MetadataTopic topic;
    private final MetadataReader reader;
    private final SkippedEvents skipped;
    private final ProgressListener listener;
    private final BooleanSupplier stopped;
    private final Limits limits;
    private final EventDecoder decoder = new EventDecoder();
    private WindowLoader windows;
    private boolean stale;

    /**
     * The limits of an import.
     *
     * @param recordsPerWindow how many records are loaded together, while as many are read
     * @param stall how long the brokers may send nothing before the end is reached
     * @param firstPause the pause after the first failure; it doubles with each further one without progress
     */
    public record Limits(int recordsPerWindow, Duration stall, Duration firstPause) {
        public static final Limits DEFAULT = new Limits(25_000, Duration.ofSeconds(60), Duration.ofMillis(200));
    }

    /**
     * Creates an import.
     *
     * @param topic the topic's state at the start; {@link #history} reads to its end offsets
     * @param stopped checked often; once true, the import ends after loading what was read
     */
    public TopicImport(
            CatalogueStore store,
            BulkLoader loader,
            String clusterId,
            MetadataTopic topic,
            MetadataReader reader,
            SkippedEvents skipped,
            ProgressListener listener,
            BooleanSupplier stopped,
            Limits limits) {
        this.store = store;
        this.loader = loader;
        this.clusterId = clusterId;
        this.topic = topic;
        this.reader = reader;
        this.skipped = skipped;
        this.listener = listener;
        this.stopped = stopped;
        this.limits = limits;
        this.windows = newWindows();
    }

    private WindowLoader newWindows() {
        return new WindowLoader(
                store,
                loader,
                clusterId,
                topic.id().toString(),
                topic.partitions().size(),
                skipped);
    }

    /** Imports the records up to the captured end offsets. */
    public ImportEnd history() {
        Map<Integer, Long> from = positions();
        listener.begins(topic.partitions().stream()
                .mapToLong(offsets -> Math.max(0, offsets.end() - from.getOrDefault(offsets.partition(), 0L)))
                .sum());
        ImportEnd ending = retried(this::historyOnce);
        if (ending == ImportEnd.COMPLETE) {
            listener.caughtUp();
        }
        return ending;
    }

    /** Imports new records until it is stopped or the cluster is no longer importing. */
    public ImportEnd follow() {
        return retried(this::followOnce);
    }

    /** The counters, including those of earlier runs. */
    public ImportCounters counters() {
        return windows.counters();
    }

    /** Where to continue in each metadata partition. Do not call this during a load, which moves the checkpoints. */
    private Map<Integer, Long> positions() {
        Map<Integer, Long> positions = new TreeMap<>();
        for (Offsets offsets : topic.partitions()) {
            Checkpoint checkpoint = windows.checkpoints().get(offsets.partition());
            // The topic may begin after the checkpoint. The operator has accepted the missing records.
            positions.put(
                    offsets.partition(),
                    checkpoint == null ? offsets.start() : Math.max(offsets.start(), checkpoint.nextOffset()));
        }
        return positions;
    }

    private ImportEnd historyOnce() {
        Map<Integer, Long> from = positions();
        try (BackgroundLoad load = new BackgroundLoad()) {
            return new ImportPass(reader, windows, load, listener, stopped, limits).run(topic.partitions(), from);
        }
    }

    private ImportEnd followOnce() {
        reader.seek(positions());
        while (!stopped.getAsBoolean()) {
            Map<Integer, List<MetadataRecord>> arrived = new HashMap<>();
            for (MetadataRecord record : reader.poll(POLL)) {
                arrived.computeIfAbsent(record.partition(), unused -> new ArrayList<>())
                        .add(record);
            }
            Map<Integer, Long> now = reader.positions();
            for (Map.Entry<Integer, List<MetadataRecord>> entry : arrived.entrySet()) {
                int partition = entry.getKey();
                List<TopicEvent> events = decoder.decode(entry.getValue());
                Optional<ImportEnd> ending =
                        ImportEnd.after(windows.load(partition, events, now.getOrDefault(partition, 0L)));
                if (ending.isPresent()) {
                    return ending.get();
                }
            }
            Optional<ImportEnd> ending = arrived.isEmpty() ? ImportEnd.after(loader.renew()) : Optional.empty();
            if (ending.isPresent()) {
                return ending.get();
            }
            long behind = 0;
            for (Map.Entry<Integer, Long> end : reader.ends().entrySet()) {
                behind += Math.max(0, end.getValue() - now.getOrDefault(end.getKey(), 0L));
            }
            listener.behind(behind);
        }
        return ImportEnd.STOPPED;
    }

    /**
     * Runs the work, and repeats it from the checkpoints after temporary failures. Gives up after several in a row
     * without progress.
     */
    private ImportEnd retried(Supplier<ImportEnd> work) {
        int attempts = 0;
        long before = sum();
        while (true) {
            try {
                if (stale) {
                    // The last change may have been applied or not. Read the checkpoints again.
                    windows = newWindows();
                    stale = false;
                }
                return work.get();
            } catch (StoreException | ToolFailure e) {
                if (!passing(e) || stopped.getAsBoolean()) {
                    throw e;
                }
                attempts = sum() > before ? 1 : attempts + 1;
                before = sum();
                if (attempts > ATTEMPTS_WITHOUT_PROGRESS) {
                    throw e;
                }
                stale = true;
                listener.retries(String.valueOf(e.getMessage()));
                pause(attempts, e);
            }
        }
    }

    private long sum() {
        return windows.checkpoints().values().stream()
                .mapToLong(Checkpoint::nextOffset)
                .sum();
    }

    private static boolean passing(RuntimeException failure) {
        return failure instanceof StoreException.Unavailable
                || failure instanceof StoreException.OutcomeUnknown
                || failure.getCause() instanceof RetriableException;
    }

    private void pause(int attempt, RuntimeException failure) {
        try {
            Deadline over = Deadline.in(new Backoff(limits.firstPause(), LONGEST_PAUSE).pause(attempt));
            while (!over.passed() && !stopped.getAsBoolean()) {
                Thread.sleep(Math.min(POLL.toMillis(), Math.max(1, TimeUnit.NANOSECONDS.toMillis(over.nanosLeft()))));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw failure;
        }
    }
}
