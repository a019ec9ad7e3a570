package dev.shelfmark.plugin.writes;

import dev.shelfmark.catalogue.CommitLoop;
import dev.shelfmark.catalogue.rules.WriteOutcome;
import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.kafka.KafkaExceptions;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.plugin.metrics.RlmmMetrics;
import dev.shelfmark.plugin.writes.PendingWrites.Write;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queues events per partition and writes them in the background, so that callers do not block. One thread at a time
 * writes a partition's events, in the order of the calls, and combines the waiting events into one commit (group
 * commit). Every future completes by its deadline.
 */
public final class WriteQueues {

    private static final Logger LOG = LoggerFactory.getLogger(WriteQueues.class);

    private static final long RETRY_DELAY_MS = 100;
    private static final String LIMIT =
            "(" + RlmmConfig.BROKER_PREFIX + RlmmConfig.WRITE_TIMEOUT_MS + ", less for a deletion of a topic)";

    private final CommitLoop commits;
    private final BooleanSupplier mayWrite;
    private final RlmmMetrics metrics;
    private final int maxBatch;
    private final Map<PartitionKey, Deque<Write>> queues = new ConcurrentHashMap<>();
    private final PendingWrites pendingWrites;
    private final ThreadPoolExecutor writers;
    private final ScheduledExecutorService deadlines;

    /**
     * Creates the queues, whose threads start on demand.
     *
     * @param mayWrite whether events may be written now. While it is false, they stay queued
     */
    public WriteQueues(
            CommitLoop commits,
            BooleanSupplier mayWrite,
            int maxBatch,
            RlmmConfig config,
            RlmmMetrics metrics,
            PluginEnvironment environment) {
        this.mayWrite = mayWrite;
        this.metrics = metrics;
        this.commits = commits;
        this.maxBatch = maxBatch;
        this.writers = environment.pool(config.brokerId(), "writer", config.writeThreads(), Integer.MAX_VALUE);
        // Discard tasks after close(), which has already failed the remaining writes.
        this.writers.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
        this.deadlines = environment.scheduler(config.brokerId(), "deadlines");
        this.pendingWrites = new PendingWrites(deadlines, () -> LIMIT, environment.ticker());
    }

    /**
     * Queues an update. The future completes once the update is durable, and fails if the update is refused or times
     * out.
     */
    public CompletableFuture<Void> submit(PartitionKey key, WriteRequest request, Duration limit) {
        return pendingWrites.submit(request, limit, write -> enqueue(key, write));
    }

    private void enqueue(PartitionKey key, Write write) {
        queues.compute(key, (partition, queue) -> {
            if (queue != null) {
                queue.add(write);
                return queue;
            }
            // No thread is writing this partition's events, so schedule a task to do it.
            scheduleDrain(key);
            return new ArrayDeque<>(List.of(write));
        });
    }

    public int waiting() {
        return pendingWrites.size();
    }

    /** Writes a partition's events until none are left, or until another partition is waiting for a thread. */
    private void drain(PartitionKey key) {
        List<Write> batch = List.of();
        try {
            if (!mayWrite.getAsBoolean()) {
                drainLater(key);
                return;
            }
            for (batch = takeBatch(key); !batch.isEmpty(); batch = takeBatch(key)) {
                write(key, batch);
                if (!writers.getQueue().isEmpty() || writers.isShutdown()) {
                    scheduleDrain(key);
                    return;
                }
            }
        } catch (RuntimeException | Error e) {
            // Remove the queue first, because logging can fail too, and the next write schedules a new task only if
            // there is no queue.
            Deque<Write> left = queues.remove(key);
            LOG.error("Partition {}: writing failed unexpectedly", key, e);
            fail(batch, e);
            if (left != null) {
                fail(List.copyOf(left), e);
            }
        }
    }

    /** Schedules another attempt, or removes the queue if all its writes have failed in the meantime. */
    private void drainLater(PartitionKey key) {
        Deque<Write> left = queues.computeIfPresent(key, (partition, queue) -> {
            queue.removeIf(Write::isDone);
            return queue.isEmpty() ? null : queue;
        });
        if (left != null) {
            Future<?> unused = deadlines.schedule(() -> scheduleDrain(key), RETRY_DELAY_MS, TimeUnit.MILLISECONDS);
        }
    }

    private void scheduleDrain(PartitionKey key) {
        writers.execute(() -> drain(key));
    }

    /**
     * Takes a partition's next events, in order. If there are none, removes the queue, so that the next write schedules
     * a new task.
     */
    private List<Write> takeBatch(PartitionKey key) {
        List<Write> batch = new ArrayList<>();
        queues.computeIfPresent(key, (partition, queue) -> {
            while (batch.size() < maxBatch && !queue.isEmpty()) {
                Write next = queue.poll();
                // Skip a write that has already failed, for example because its deadline has passed.
                if (!next.isDone()) {
                    batch.add(next);
                }
            }
            return batch.isEmpty() ? null : queue;
        });
        return batch;
    }

    private void write(PartitionKey key, List<Write> batch) {
        try {
            List<WriteOutcome> outcomes = commits.write(
                    key,
                    batch.get(batch.size() - 1).request.partition().topic(),
                    batch.stream().map(pending -> pending.request.event()).toList(),
                    batch.get(0).deadline);
            for (int i = 0; i < batch.size(); i++) {
                complete(key, batch.get(i), outcomes.get(i));
            }
        } catch (StoreException.Unsupported e) {
            if (batch.size() == 1) {
                fail(batch, e);
            } else {
                // An event, or the batch as a whole, exceeds the store's limits. Write the events separately, so that
                // those within the limits succeed.
                batch.forEach(pending -> write(key, List.of(pending)));
            }
        } catch (StoreException.Unavailable | StoreException.OutcomeUnknown e) {
            failOverdue(key, batch, e);
        } catch (StoreException e) {
            fail(batch, e);
        }
    }

    /** Fails the first event, whose deadline has passed. The others go back to the front of the queue. */
    private void failOverdue(PartitionKey key, List<Write> batch, StoreException failure) {
        fail(List.of(batch.get(0)), failure);
        List<Write> left = batch.subList(1, batch.size());
        queues.computeIfPresent(key, (partition, queue) -> {
            for (int i = left.size() - 1; i >= 0; i--) {
                queue.addFirst(left.get(i));
            }
            return queue;
        });
    }

    private void complete(PartitionKey key, CompletableFuture<Void> future, WriteOutcome outcome) {
        if (outcome instanceof WriteOutcome.Refused refused) {
            metrics.recordUnapplied("refused");
            LOG.warn("Partition {}: refused: {}", key, refused.reason());
            future.completeExceptionally(KafkaExceptions.refused(refused));
            return;
        }
        if (outcome instanceof WriteOutcome.Ignored ignored) {
            metrics.recordUnapplied("ignored");
            LOG.info("Partition {}: nothing to do: {}", key, ignored.reason());
        }
        future.complete(null);
    }

    private static void fail(List<Write> batch, Throwable failure) {
        batch.forEach(pending -> pending.fail(
                "the catalogue was not changed, or the outcome is unknown: " + failure.getMessage(), failure));
    }

    public void close(Deadline deadline) {
        pendingWrites.close(deadline, writers);
    }
}
