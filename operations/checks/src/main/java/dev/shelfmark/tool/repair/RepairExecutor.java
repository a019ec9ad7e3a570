package dev.shelfmark.tool.repair;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;

import com.google.common.collect.Lists;
import dev.shelfmark.catalogue.rules.DeletionMark;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.catalogue.rules.WriteOutcome;
import dev.shelfmark.retry.Backoff;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StateChange;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.support.cluster.DeletionMarks;
import dev.shelfmark.tool.support.cluster.StaleOffsets;
import dev.shelfmark.tool.support.log.Actor;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Applies repairs with optimistic concurrency, as brokers do: it reads the rows, decides what to change, and commits
 * only if the partition's version is still the same. After a conflict or an unknown outcome it reads again, so a
 * broker's change is never overwritten. All steps for one segment go into the same commit, so a run that is killed
 * never leaves a segment half repaired.
 */
final class RepairExecutor {

    private static final Duration LIMIT = Duration.ofMinutes(1);
    private static final Backoff PAUSES = new Backoff(Duration.ofMillis(20), Duration.ofMillis(500));

    private final CatalogueStore store;
    private final Runnable beforeCommit;
    private final AtomicLong changes = new AtomicLong();

    /**
     * Creates an executor.
     *
     * @param beforeCommit called before each attempt to commit; throws to prevent it
     */
    RepairExecutor(CatalogueStore store, Runnable beforeCommit) {
        this.store = store;
        this.beforeCommit = beforeCommit;
    }

    /** Returns how many actions are known to have been applied. Thread-safe. */
    long changes() {
        return changes.get();
    }

    /**
     * Carries out the actions of one partition's findings, changing the summary before the rows. Returns the findings
     * whose action could not be applied.
     */
    Set<Finding> apply(List<Finding> findings) {
        Set<Finding> failed = new HashSet<>();
        List<Finding> rows = new ArrayList<>();
        for (Finding finding : findings) {
            PartitionKey key = finding.place().key();
            if (finding.action() instanceof Finding.PutSummary put) {
                if (!putSummary(key, put)) {
                    return Set.copyOf(findings);
                }
            } else if (finding.action() instanceof Finding.RaiseHighestOffset raise) {
                retry(() -> raiseHighestOffset(key, raise));
            } else if (finding.action() instanceof Finding.WithdrawOffsets withdraw) {
                withdrawOffsets(key, withdraw.offAt());
            } else if (finding.action() instanceof Finding.DiscardUnreadable) {
                retry(() -> store.administration().discardUnreadable(key));
            } else {
                rows.add(finding);
                continue;
            }
            changes.incrementAndGet();
        }
        Lists.partition(rows, store.maxSegmentsPerCommit()).forEach(batch -> putRows(batch, failed));
        // Kafka has abandoned the deletion that follows when tiering is switched off, so finish it as the broker would
        // have, by withdrawing the partition's highest offsets.
        rows.stream()
                .filter(finding -> finding.cause().withdrawsOffsets())
                .findFirst()
                .ifPresent(retired -> withdrawOffsets(
                        retired.place().key(),
                        Instant.ofEpochMilli(put(retired).after().eventTimestampMs())));
        return failed;
    }

    private void withdrawOffsets(PartitionKey key, Instant offAt) {
        retry(() -> StaleOffsets.withdraw(store, key, offAt, beforeCommit));
    }

    /**
     * Replaces a summary with a recounted one, and returns whether the change was applied.
     */
    private boolean putSummary(PartitionKey key, Finding.PutSummary put) {
        PartitionSummary summary = put.summary();
        retry(() -> {
            send(key, new PartitionCommit(put.expectedVersion(), summary, List.of(), List.of()));
            commitNothingAfter(key, summary);
        });
        // A conflict may be caused by our own earlier attempt, if its response was lost, so read back the result.
        try {
            return store.listing().summary(key).version() > summary.version();
        } catch (StoreException.Corrupt | StoreException.PartialCommit e) {
            // The partition is still damaged. Report it, and carry on with the other partitions.
            return false;
        }
    }

    /**
     * Adds an empty commit after a recounted summary, so that the partition can be read again.
     *
     * <p>The DynamoDB store detects a partly visible commit by counting: the rows that are newer than the previous
     * summary must be exactly those that the last commit wrote. A recount writes no rows, but any rows that survived
     * the loss of their summary do look newer, so the count would never match. No row is newer than the recounted
     * summary, however, so after one more empty commit the count is right.
     */
    private void commitNothingAfter(PartitionKey key, PartitionSummary recounted) {
        send(key, advance(recounted, Map.of()));
    }

    /**
     * Moves a partition's version to a new generation, which tells brokers that the partition is complete.
     *
     * @param proved the summary as it was when the partition was verified
     * @return false if the partition has changed since
     */
    boolean beginGeneration(Finding.Place place, PartitionSummary proved, long version) {
        PartitionSummary next = at(version, proved, place.topic());
        // A conflict may be caused by our own earlier attempt, if its response was lost, so read back the result.
        retry(() -> send(place.key(), new PartitionCommit(proved.lastCommit(), next, List.of(), List.of())));
        return store.listing().summary(place.key()).version() >= version;
    }

    /** Writes a row that stands for a gap. It is deleted from the start, and so changes only the summary's version. */
    void putGapRow(PartitionKey key, String topic, SegmentRecord row) {
        retry(() -> {
            List<SegmentRecord> stored = new ArrayList<>();
            PartitionSummary summary = store.read(key, new Selection.ById(Set.of(row.segmentId())), stored::add);
            if (stored.stream().anyMatch(earlier -> earlier.brokerId() == row.brokerId())) {
                return;
            }
            long version = summary.version() + 1;
            // Without an entry in the history, a feed would take the row's version for a lost change.
            StateChange change = new StateChange.OfSegment(
                    version,
                    row.segmentId(),
                    stored.isEmpty() ? null : row.state(),
                    row.state(),
                    row.brokerId(),
                    row.eventTimestampMs());
            commit(
                    key,
                    new PartitionCommit(
                            summary.lastCommit(),
                            at(version, summary, topic),
                            List.of(row.toBuilder().version(version).build()),
                            List.of(change)));
        });
    }

    /** Returns a commit's summary that changes nothing but the version, and names the topic of a new partition. */
    private static PartitionSummary at(long version, PartitionSummary summary, String topic) {
        return new PartitionSummary(
                version,
                summary.version() == 0 ? topic : summary.topicName(),
                summary.liveSegments(),
                summary.maxOffsetSpan(),
                summary.deletion(),
                Collections.emptyNavigableMap());
    }

    private void raiseHighestOffset(PartitionKey key, Finding.RaiseHighestOffset raise) {
        PartitionSummary summary = store.listing().summary(key);
        if (summary.highestOffsets().getOrDefault(raise.epoch(), -1L) < raise.offset()) {
            commit(key, advance(summary, Map.of(raise.epoch(), raise.offset())));
        }
    }

    private static PartitionCommit advance(PartitionSummary summary, Map<Integer, Long> raised) {
        PartitionSummary next = summary.with(summary.version() + 1, new TreeMap<>(raised));
        return new PartitionCommit(summary.lastCommit(), next, List.of(), List.of());
    }

    private void putRows(List<Finding> batch, Set<Finding> failed) {
        try {
            retry(() -> commitRows(batch.get(0).place(), batch, failed));
            changes.addAndGet(
                    batch.stream().filter(finding -> !failed.contains(finding)).count());
        } catch (StoreException.Unsupported e) {
            // A segment that exceeds the store's limits must not fail the rest of its batch.
            if (batch.size() == 1) {
                failed.addAll(batch);
            } else {
                batch.forEach(finding -> putRows(List.of(finding), failed));
            }
        }
    }

    private void commitRows(Finding.Place place, List<Finding> batch, Set<Finding> failed) {
        Set<UUID> ids =
                batch.stream().map(finding -> put(finding).after().segmentId()).collect(Collectors.toSet());
        Map<UUID, SegmentRecord> rows = new HashMap<>();
        PartitionSummary summary =
                store.read(place.key(), new Selection.ById(ids), row -> rows.put(row.segmentId(), row));
        if (DeletionMark.isOn(summary)
                && batch.stream().anyMatch(finding -> put(finding).after().finished())) {
            // A partition with a deletion mark accepts no finished row, so the mark is lifted first.
            DeletionMarks.lift(store, place.key(), beforeCommit);
            commitRows(place, batch, failed);
            return;
        }
        rows.replaceAll((id, row) -> DeletionMark.applyTo(row, summary));
        // Hide retired rows from Kafka's state rules, which do not allow a deleted segment to come back.
        PartitionUpdate update = new PartitionUpdate(summary, id -> live(rows.get(id)) ? rows.get(id) : null);
        for (Finding finding : batch) {
            SegmentRecord after = put(finding).after();
            SegmentRecord row = rows.get(after.segmentId());
            boolean done;
            if (Objects.equals(row, put(finding).before())) {
                done = events(row, after).stream()
                        .allMatch(event -> update.apply(place.topic(), event) instanceof WriteOutcome.Done);
            } else {
                // The row has changed since the check. If it is already as we want it, for example because the response
                // to an earlier attempt was lost, that counts as success.
                done = row != null
                        && row.state() == after.state()
                        && Objects.equals(row.customMetadata(), after.customMetadata());
            }
            if (!done) {
                failed.add(finding);
            }
        }

        update.commit().ifPresent(commit -> commit(place.key(), replacingRetiredRows(rows.keySet(), commit)));
    }

    private static Finding.PutRow put(Finding finding) {
        return (Finding.PutRow) Objects.requireNonNull(finding.action());
    }

    private static boolean live(@Nullable SegmentRecord row) {
        return row != null && row.state().live();
    }

    /**
     * Returns the events with which a broker would bring a row to its repaired state. A missing row is passed as null.
     */
    private static List<MetadataEvent> events(@Nullable SegmentRecord row, SegmentRecord after) {
        Function<SegmentState, MetadataEvent> to = state -> new MetadataEvent.UpdateSegment(
                after.segmentId(), state, after.customMetadata(), after.brokerId(), after.eventTimestampMs());
        if (!live(row)) {
            SegmentRecord started =
                    after.toBuilder().state(COPY_SEGMENT_STARTED).build();
            return List.of(new MetadataEvent.AddSegment(started), to.apply(after.state()));
        }
        if (after.state().live()) {
            return List.of(to.apply(after.state()));
        }
        return List.of(to.apply(DELETE_SEGMENT_STARTED), to.apply(DELETE_SEGMENT_FINISHED));
    }

    /** Rewrites a commit's state changes so that a segment with a retired row is recorded as rebuilt, not as new. */
    private static PartitionCommit replacingRetiredRows(Set<UUID> existing, PartitionCommit commit) {
        List<StateChange> changes = new ArrayList<>();
        for (StateChange change : commit.changes()) {
            if (change instanceof StateChange.OfSegment added
                    && added.from() == null
                    && existing.contains(added.segmentId())) {
                changes.add(new StateChange.OfSegment(
                        added.version(),
                        added.segmentId(),
                        DELETE_SEGMENT_FINISHED,
                        added.to(),
                        Actor.REPAIR,
                        added.eventTimestampMs()));
            } else {
                changes.add(change);
            }
        }
        return new PartitionCommit(commit.expected(), commit.summary(), commit.segments(), changes);
    }

    /** Commits, and throws after a conflict so that {@link #retry} tries again. */
    private void commit(PartitionKey key, PartitionCommit commit) {
        if (!(send(key, commit) instanceof CommitResult.Committed)) {
            throw new StoreException.Unavailable(
                    "partition " + key + " keeps changing; run the same command again", null);
        }
    }

    private CommitResult send(PartitionKey key, PartitionCommit commit) {
        return store.commit(key, commit.stamped(ThreadLocalRandom.current()));
    }

    private void retry(Runnable attempt) {
        Deadline deadline = Deadline.in(LIMIT);
        for (int attempts = 1; ; attempts++) {
            try {
                beforeCommit.run();
                attempt.run();
                return;
            } catch (StoreException.OutcomeUnknown | StoreException.Unavailable e) {
                if (deadline.passed() || !Ticker.SYSTEM.sleep(PAUSES.pause(attempts))) {
                    throw e;
                }
            }
        }
    }
}
