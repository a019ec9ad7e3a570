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
 * Batches the first reads of many partitions, so that a starting broker does not send a request for each one. Kafka
 * announces all partitions at once, and then asks for them one by one in the same order. The first caller therefore
 * reads its own partition together with the following ones. Such a batch is called a <em>set</em>.
 *
 * <p>A set is read in two steps. First we read the summaries, which show how large the partitions are. Then we read the
 * segments of as many partitions as fit into {@link #MAX_SEGMENTS}. Only one step runs at a time, which leaves the
 * store's other connections free for lookups and commits.
 *
 * <p>Sets are only an optimisation. Each partition is considered once, and if it is left out, the caller reads it
 * separately. Thread-safe.
 */
final class SetReader {

    /** The maximum number of segments that one step reads, according to the counts in the summaries. */
    static final int MAX_SEGMENTS = 10_000;

    /** How long sets are suspended after a failure. The store may still cope with single partitions. */
    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(30);

    /**
     * A caller waits for a set only if its timeout is at least this long, which is true of background tasks but not of
     * lookups.
     */
    private static final Duration SHORTEST_WAIT = Duration.ofSeconds(10);

    private final BoundedReads reads;
    private final Purpose purpose;
    private final AtomicReference<@Nullable CompletableFuture<Boolean>> stepUnderWay = new AtomicReference<>();

    /** All partitions, in the order in which Kafka announced them. */
    private final Set<PartitionKey> announced = new LinkedHashSet<>();

    /** The partitions whose summaries have not been read yet. */
    private final Set<PartitionKey> unplanned = new LinkedHashSet<>();

    /** The partitions whose summaries have been read, but whose segments have not. */
    private final Map<PartitionKey, Plan> planned = new LinkedHashMap<>();

    /** The partitions that a caller is waiting for, which are read first. */
    private final Set<PartitionKey> awaited = new LinkedHashSet<>();

    private volatile Deadline pause;

    /** Decides what to read for each partition, and receives the result. */
    interface Purpose {

        /** Returns what to read for a partition with this summary, or empty to leave the partition out. */
        Optional<Plan> plan(PartitionKey key, PartitionSummary summary);

        /** Returns how many more segments may be read. Partitions that exceed this are left out. */
        long room();

        /** Returns the receiver for a read that begins after this call. */
        Receiver beforeRead(PartitionKey key, Selection.InSet selection);
    }

    /**
     * What to read for a partition.
     *
     * @param segments the maximum number of segments that the read will return
     */
    record Plan(Selection.InSet selection, long segments) {}

    /** Receives one partition's share of a set. */
    interface Receiver {

        /** Takes the result of a read that began at {@code beganNanos}. */
        void accept(IndexEditor segments, PartitionSummary summary, long beganNanos);
    }

    SetReader(BoundedReads reads, Purpose purpose) {
        this.reads = reads;
        this.purpose = purpose;
        this.pause = Deadline.in(Duration.ZERO, reads.ticker);
    }

    /** Queues the partitions that have not been announced before. Never waits for the store. */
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

    /** Queues all partitions again, because the caller has discarded what was read. */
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
     * Reads sets, or waits while another thread does, until the partition has been read or left out. Returns at once if
     * {@code wait} is shorter than {@link #SHORTEST_WAIT}.
     *
     * @param wait how long the store may be silent. The partition is also left out if no set has read it within this
     *     time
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
            // Kafka interrupts a partition's task when its leader changes, so an interrupt is no sign of a store
            // failure.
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

    /**
     * Waits for another thread's step. If that step fails, we throw the same exception, so that this caller does not
     * wait for an unresponsive store a second time.
     */
    private static void waitFor(CompletableFuture<Boolean> step, Deadline deadline) {
        try {
            step.get(deadline.nanosLeft(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            // The store is only slow. If it were silent, the step would have failed.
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

    /** Returns the partitions whose summaries to read next, or none if the planned partitions should be read first. */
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

    /** Takes a partition off the plan. If {@link #restart} has queued it again in the meantime, it stays queued. */
    private synchronized void onRead(PartitionKey key) {
        planned.remove(key);
    }
}
