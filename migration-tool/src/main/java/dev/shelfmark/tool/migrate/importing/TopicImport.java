package dev.shelfmark.tool.migrate.importing;

import dev.shelfmark.retry.Backoff;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.BulkLoader.Checkpoint;
import dev.shelfmark.store.admin.BulkLoader.LoadResult;
import dev.shelfmark.tool.cli.console.ProgressListener;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.kafka.EventDecoder;
import dev.shelfmark.tool.kafka.MetadataReader;
import dev.shelfmark.tool.kafka.MetadataTopic;
import dev.shelfmark.tool.kafka.MetadataTopic.Offsets;
import dev.shelfmark.tool.kafka.TopicEvent;
import dev.shelfmark.tool.migrate.importing.TopicImport.Limits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;

/**
 * Imports each metadata partition from its checkpoint to a given end. After a temporary failure it continues from the
 * checkpoints.
 *
 * <p>A window of records is loaded on a second thread while the next one is read, so at most two are in memory. The next
 * load begins only after the last one has succeeded, so only one thread at a time uses the store.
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
    private final Runnable proceed;
    private final Limits limits;
    private final EventDecoder decoder;
    private WindowLoader windows;
    private boolean stale;
    private long windowBegins;

    /** The load that is under way. Its result is the number of records. */
    private @Nullable CompletableFuture<Long> inFlight;

    /**
     * The limits of an import.
     *
     * @param recordsPerWindow how many records are loaded together, while as many are read
     * @param firstPause the pause after the first failure; it doubles with each further one without progress
     */
    public record Limits(int recordsPerWindow, Duration firstPause) {
        public static final Limits DEFAULT = new Limits(25_000, Duration.ofMillis(200));
    }

    /**
     * Creates an import.
     *
     * @param topic the topic's state at the start; {@link #run} reads to its end offsets
     * @param proceed called often; throws to end the import
     */
    public TopicImport(
            CatalogueStore store,
            BulkLoader loader,
            String clusterId,
            MetadataTopic topic,
            MetadataReader reader,
            EventDecoder decoder,
            SkippedEvents skipped,
            ProgressListener listener,
            Runnable proceed,
            Limits limits) {
        this.store = store;
        this.loader = loader;
        this.clusterId = clusterId;
        this.topic = topic;
        this.reader = reader;
        this.decoder = decoder;
        this.skipped = skipped;
        this.listener = listener;
        this.proceed = proceed;
        this.limits = limits;
        this.windows = newWindows();
    }

    private WindowLoader newWindows() {
        return new WindowLoader(store, loader, clusterId, topic.id().toString(), skipped);
    }

    /** Imports the records up to the captured end offsets. */
    public void run() {
        Map<Integer, Long> from = positions();
        listener.begins(topic.partitions().stream()
                .mapToLong(offsets -> Math.max(0, offsets.end() - from.getOrDefault(offsets.partition(), 0L)))
                .sum());
        retried();
    }

    /** Fails unless a change was applied. */
    public static void require(LoadResult result) {
        switch (result) {
            case LOADED -> {}
            case NOT_IMPORTING ->
                throw ToolFailure.refused(
                        "someone else changed the cluster's state during the import; 'shelfmark state' shows the next step");
            case CLAIM_LOST ->
                throw ToolFailure.refused("another import of this cluster took over, because this one was"
                        + " silent for too long; let that one finish, or stop it and run this again");
            case VERSION_CONFLICT ->
                throw ToolFailure.refused("a partition was changed by someone else during the import; find out "
                        + "who writes to this catalogue, then run the same command again");
        }
    }

    /** Where to continue in each metadata partition. Do not call this during a load, which moves the checkpoints. */
    private Map<Integer, Long> positions() {
        Map<Integer, Long> positions = new TreeMap<>();
        for (Offsets offsets : topic.partitions()) {
            Checkpoint checkpoint = windows.checkpoints().get(offsets.partition());
            // The topic may begin after the checkpoint. What that leaves out shows as missing offsets.
            positions.put(
                    offsets.partition(),
                    checkpoint == null ? offsets.start() : Math.max(offsets.start(), checkpoint.nextOffset()));
        }
        return positions;
    }

    /**
     * Returns or throws only when no load is in flight. The failure of a load takes precedence over a failure to read
     * what follows it.
     */
    private void attempt() {
        Map<Integer, Long> from = positions();
        try {
            topic.partitions()
                    .forEach(offsets -> read(offsets, from.getOrDefault(offsets.partition(), offsets.start())));
        } catch (RuntimeException | Error later) {
            try {
                settle();
            } catch (RuntimeException earlier) {
                earlier.addSuppressed(later);
                throw earlier;
            }
            throw later;
        }
        settle();
    }

    private void read(Offsets offsets, long from) {
        if (from >= offsets.end()) {
            return;
        }
        List<TopicEvent> window = new ArrayList<>();
        windowBegins = from;
        reader.read(offsets.partition(), from, offsets.end(), (records, position) -> {
            proceed.run();
            records.forEach(record -> window.add(decoder.decode(record)));
            if (position >= offsets.end() || window.size() >= limits.recordsPerWindow()) {
                settle();
                beginLoad(offsets.partition(), List.copyOf(window), position);
                window.clear();
            } else if (inFlight != null && inFlight.isDone()) {
                settle();
            }
        });
    }

    private void beginLoad(int partition, List<TopicEvent> window, long end) {
        long records = end - windowBegins;
        windowBegins = end;
        Supplier<Long> load = () -> {
            windows.load(partition, window, end);
            return records;
        };
        inFlight = CompletableFuture.supplyAsync(load, task -> new Thread(task, "shelfmark-import-load").start());
    }

    /**
     * Waits for the load in flight, if any, and rethrows its failure. An interrupt does not end the wait, because the
     * load may still be applied.
     */
    private void settle() {
        try {
            if (inFlight != null) {
                listener.read(inFlight.join());
            }
        } catch (CompletionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException failure ? failure : e;
        } finally {
            inFlight = null;
        }
    }

    /**
     * Runs the import, and repeats it from the checkpoints after temporary failures. Gives up after several in a row
     * without progress.
     */
    private void retried() {
        int attempts = 0;
        long before = sum();
        while (true) {
            try {
                if (stale) {
                    // The last change may have been applied or not. Read the checkpoints again.
                    windows = newWindows();
                    stale = false;
                }
                attempt();
                return;
            } catch (StoreException | ToolFailure e) {
                if (!passing(e)) {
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

    /** Whether a failure of the store or of Kafka may pass by itself. */
    public static boolean passing(RuntimeException failure) {
        return failure instanceof StoreException.Unavailable
                || failure instanceof StoreException.OutcomeUnknown
                || failure.getCause() instanceof RetriableException;
    }

    private void pause(int attempt, RuntimeException failure) {
        Deadline over = Deadline.in(new Backoff(limits.firstPause(), LONGEST_PAUSE).pause(attempt));
        while (!over.passed()) {
            proceed.run();
            if (!Backoff.sleep(over.left(POLL))) {
                throw failure;
            }
        }
    }
}
