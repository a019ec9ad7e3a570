package dev.shelfmark.catalogue;

import dev.shelfmark.catalogue.index.IndexEditor;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes the first read of many partitions in sets. Kafka announces them all at once, and then asks for one after the other,
 * in the same order. So the first caller reads its partition together with the next ones.
 *
 * <p>That takes two steps. The summaries of a set show how large its partitions are. Then the segments are read, of as many
 * partitions as make {@link #MAX_SEGMENTS}. Only one step runs at a time, which leaves the store's other connections to
 * lookups and commits.
 *
 * <p>A set only saves requests, and no answer depends on it. Each partition gets one chance; if it is left out, the caller
 * reads it alone. Thread-safe.
 */
final class SetReader {

    /** How many segments one step reads at most, by the counts of their summaries. */
    static final int MAX_SEGMENTS = 10_000;

    /** A store that is too slow for a set may still answer for each partition alone. */
    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(30);

    /** Only background tasks may wait so long. Others, such as lookups, must not wait for a set. */
    private static final Duration SHORTEST_WAIT = Duration.ofSeconds(10);

    private final BoundedReads reads;
    private final Purpose purpose;
    private final AtomicReference<@Nullable CompletableFuture<Boolean>> stepUnderWay = new AtomicReference<>();

    /** All partitions, in the order of their announcement. */
    private final Set<PartitionKey> announced = new LinkedHashSet<>();

    /** The partitions that wait for the first step. */
    private final Set<PartitionKey> unplanned = new LinkedHashSet<>();

    /** The partitions that wait for the second step. */
    private final Map<PartitionKey, Plan> planned = new LinkedHashMap<>();

    /** The partitions that a caller waits for. They go first. */
    private final Set<PartitionKey> awaited = new LinkedHashSet<>();

    private volatile Deadline pause;

    /** What the partitions are read for. */
    interface Purpose {

        /** Returns what to read of a partition with this summary, or empty to leave the partition out. */
        Optional<Plan> plan(PartitionKey key, PartitionSummary summary);

        /** Returns how many more segments may be read. Partitions that exceed this are left out. */
        long room();

        /** Returns the receiver for a read that begins after this call. */
        Receiver beforeRead(PartitionKey key, Selection.InSet selection);
    }

    /**
     * What to read of a partition.
     *
     * @param segments how much room that takes at most
     */
    record Plan(Selection.InSet selection, long segments) {}

    /** Takes what a set has read of one partition. */
    interface Receiver {

        /** Takes the segments and the summary of a read that began at the given time. */
        void accept(IndexEditor segments, PartitionSummary summary, long beganNanos);
    }

    SetReader(BoundedReads reads, Purpose purpose) {
        this.reads = reads;
        this.purpose = purpose;
        this.pause = Deadline.in(Duration.ZERO, reads.ticker);
    }

    /** Queues those of the partitions that are new. Never waits for the store. */
    synchronized void add(Collection<PartitionKey> partitions) {
        for (PartitionKey key : partitions) {
            if (announced.add(key)) {
                unplanned.add(key);
            }
        }
    }

    /** Forgets partitions. Never waits for the store. */
    synchronized void remove(Collection<PartitionKey> partitions) {
        for (PartitionKey key : partitions) {
            announced.remove(key);
            dequeue(key);
        }
    }

    /** Queues all partitions again, because what was read of them is dropped. */
    synchronized void restart() {
        planned.clear();
        unplanned.clear();
        unplanned.addAll(announced);
        pause = Deadline.in(Duration.ZERO, reads.ticker);
    }

    private synchronized void dequeue(PartitionKey key) {
        unplanned.remove(key);
        planned.remove(key);
        awaited.remove(key);
    }

    /** Whether a set will read this partition. */
    synchronized boolean isQueued(PartitionKey key) {
        boolean hasCompany = unplanned.size() > 1 && unplanned.contains(key);
        return pause.passed() && (hasCompany || planned.containsKey(key));
    }

    private synchronized boolean hasWork() {
        return pause.passed() && !(unplanned.isEmpty() && planned.isEmpty());
    }

    /**
     * Reads sets, or waits for another thread's, until a partition has had its chance. A caller that may wait
     * less than {@link #SHORTEST_WAIT} does neither.
     *
     * @param wait how long the store may be silent, and after which time the partition is left out
     * @throws StoreException if the store cannot be read
     */
    void await(PartitionKey key, Duration wait) {
        Deadline deadline = Deadline.in(wait, reads.ticker);
        try {
            while (wait.compareTo(SHORTEST_WAIT) >= 0 && !deadline.passed() && putFirst(key)) {
                stepOrWait(wait, deadline);
            }
        } finally {
            dequeue(key);
        }
    }

    private synchronized boolean putFirst(PartitionKey key) {
        if (!isQueued(key)) {
            return false;
        }
        awaited.add(key);
        return true;
    }

    /**
     * Reads all queued partitions.
     *
     * @throws StoreException if the store cannot be read
     */
    void readAll(Duration idleTimeout) {
        while (hasWork()) {
            stepOrWait(idleTimeout, Deadline.in(idleTimeout, reads.ticker));
        }
    }

    private void stepOrWait(Duration idleTimeout, Deadline deadline) {
        CompletableFuture<Boolean> own = new CompletableFuture<>();
        CompletableFuture<Boolean> other = stepUnderWay.compareAndExchange(null, own);
        if (other != null) {
            waitFor(other, deadline);
            return;
        }
        try {
            step(idleTimeout);
        } catch (StoreException | CatalogueException e) {
            // Kafka interrupts the task of a partition whose leader changes. That says nothing about the store.
            if (!Thread.currentThread().isInterrupted()) {
                pause = Deadline.in(PAUSE_AFTER_FAILURE, reads.ticker);
                own.completeExceptionally(e);
            }
            throw e;
        } finally {
            stepUnderWay.set(null);
            own.complete(true);
        }
    }

    /** Shares a step's failure, so that nobody waits for a silent store twice. */
    private static void waitFor(CompletableFuture<Boolean> step, Deadline deadline) {
        try {
            step.get(deadline.nanosLeft(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            // The store is slow but not silent, or the step would have failed.
        } catch (ExecutionException e) {
            throw (RuntimeException) Objects.requireNonNull(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StoreException.Unavailable("interrupted while waiting for a set of partitions", e);
        }
    }

    private void step(Duration idleTimeout) {
        List<PartitionKey> summaries = nextSummaries();
        if (summaries.isEmpty()) {
            readSegments(nextSelections(purpose.room()), idleTimeout);
        } else {
            readSummaries(summaries, idleTimeout);
        }
    }

    /** Returns nothing while the partitions that are already planned come first. */
    private synchronized List<PartitionKey> nextSummaries() {
        if (!planned.isEmpty() && awaited.stream().noneMatch(unplanned::contains)) {
            return List.of();
        }
        return awaitedFirst(unplanned);
    }

    private List<PartitionKey> awaitedFirst(Set<PartitionKey> queue) {
        return Stream.concat(awaited.stream().filter(queue::contains), queue.stream())
                .distinct()
                .limit(CatalogueStore.MAX_SET_SIZE)
                .toList();
    }

    private void readSummaries(List<PartitionKey> partitions, Duration idleTimeout) {
        Map<PartitionKey, Selection.InSet> selections = new LinkedHashMap<>();
        partitions.forEach(key -> selections.put(key, new Selection.SummaryOnly()));
        Map<PartitionKey, PartitionSummary> summaries = reads.readSet(selections, (key, segment) -> {}, idleTimeout);
        for (PartitionKey key : partitions) {
            recordPlan(key, Optional.ofNullable(summaries.get(key)).flatMap(summary -> purpose.plan(key, summary)));
        }
    }

    private synchronized void recordPlan(PartitionKey key, Optional<Plan> plan) {
        if (unplanned.remove(key)) {
            plan.ifPresent(found -> planned.put(key, found));
        }
    }

    private synchronized Map<PartitionKey, Selection.InSet> nextSelections(long room) {
        Map<PartitionKey, Selection.InSet> selections = new LinkedHashMap<>();
        long segments = 0;
        for (PartitionKey key : awaitedFirst(planned.keySet())) {
            Plan plan = Objects.requireNonNull(planned.get(key));
            if (plan.segments() > Math.min(MAX_SEGMENTS, room - segments)) {
                dequeue(key);
            } else if (segments + plan.segments() <= MAX_SEGMENTS) {
                selections.put(key, plan.selection());
                segments += plan.segments();
            } else {
                break;
            }
        }
        return selections;
    }

    private void readSegments(Map<PartitionKey, Selection.InSet> selections, Duration idleTimeout) {
        if (selections.isEmpty()) {
            return;
        }
        Map<PartitionKey, Receiver> receivers = new LinkedHashMap<>();
        selections.forEach((key, selection) -> receivers.put(key, purpose.beforeRead(key, selection)));
        long began = reads.ticker.nanoTime();
        Map<PartitionKey, IndexEditor> editors = new HashMap<>();
        Map<PartitionKey, PartitionSummary> summaries = reads.readSet(
                selections,
                (key, segment) -> editors.computeIfAbsent(key, unused -> new IndexEditor())
                        .put(segment),
                idleTimeout);
        receivers.forEach((key, receiver) -> {
            PartitionSummary summary = summaries.get(key);
            if (summary != null) {
                receiver.accept(editors.computeIfAbsent(key, unused -> new IndexEditor()), summary, began);
            }
            onRead(key);
        });
    }

    /** A partition that was queued again meanwhile is not planned, and keeps its place. */
    private synchronized void onRead(PartitionKey key) {
        planned.remove(key);
    }
}
