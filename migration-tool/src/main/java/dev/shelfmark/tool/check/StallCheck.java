package dev.shelfmark.tool.check;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.tool.support.cluster.UploadProgress;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/**
 * Finds partitions whose uploads or deletions make no progress. To find out, it may ask the leaders for record
 * timestamps, and read a partition's history.
 */
final class StallCheck {

    private final CatalogueListing listing;
    private final @Nullable Brokers brokers;
    private final Map<TopicIdPartition, PartitionLog> logs;

    /** A time before the rows were read. With a later time, a slow check would mistake its own delay for a stall. */
    private final Instant now;

    /** The stalls of partitions that have never begun an upload, by leader. They may just be waiting for their turn. */
    private final ListMultimap<Integer, Finding> neverStarted = ArrayListMultimap.create();

    private final Set<Integer> leadersCatchingUp = new HashSet<>();
    private final Set<PartitionKey> skipped = new HashSet<>();
    private boolean lackedSizes;

    /** Creates a check after asking the brokers, if any are configured, about the logs of the selected topics. */
    static StallCheck of(Sources sources, Topics topics, Clock clock) {
        Brokers brokers = sources.brokers();
        Map<TopicIdPartition, PartitionLog> logs = brokers == null ? Map.of() : brokers.logs(topics.selectedNames());
        return new StallCheck(sources.listing(), brokers, logs, clock.instant());
    }

    StallCheck(
            CatalogueListing listing,
            @Nullable Brokers brokers,
            Map<TopicIdPartition, PartitionLog> logs,
            Instant now) {
        this.listing = listing;
        this.brokers = brokers;
        this.logs = logs;
        this.now = now;
    }

    /** Leaves out these partitions, and returns this check. */
    StallCheck except(Set<PartitionKey> keys) {
        skipped.addAll(keys);
        return this;
    }

    /**
     * Returns the first offset on the leader's disk when this check was created, or -1. Records that are waiting for
     * their upload are counted from this offset.
     */
    long localStart(TopicIdPartition partition) {
        PartitionLog log = logs.get(partition);
        return log == null ? -1 : log.localStart();
    }

    /**
     * Returns a partition's findings with any stalls added. A stall replaces the findings about the unfinished uploads
     * or deletions that are part of it.
     */
    List<Finding> withStalls(PartitionSnapshot snapshot, List<Finding> findings) {
        if (skipped.contains(snapshot.key())
                || !snapshot.topic().existence().exists()
                || findings.stream().anyMatch(Finding::needsRecovery)) {
            return findings;
        }
        return withStalledDeletion(snapshot, withStalledUpload(snapshot, findings));
    }

    private List<Finding> withStalledDeletion(PartitionSnapshot snapshot, List<Finding> findings) {
        if (snapshot.isTieringOff()) {
            return findings;
        }
        DeletionProgress.Stall stall = new DeletionProgress(
                        listing, snapshot.key(), snapshot.rows().all(), logs.get(snapshot.partition()))
                .stall(now, snapshot.options().stalledAfter)
                .orElse(null);
        if (stall == null) {
            return findings;
        }
        Finding stalled = snapshot.finding(FindingCause.STALLED_DELETION, stall.segment(), stall.detail())
                .withSince(stall.since());
        List<Finding> merged = new ArrayList<>(findings);
        merged.removeIf(finding -> finding.cause() == FindingCause.DANGLING_DELETE
                && Objects.equals(finding.segmentId(), stalled.segmentId()));
        merged.add(stalled);
        return merged;
    }

    private List<Finding> withStalledUpload(PartitionSnapshot snapshot, List<Finding> findings) {
        UploadProgress uploads =
                new UploadProgress(snapshot.rows().summary(), snapshot.rows().all(), logs.get(snapshot.partition()));

        lackedSizes |= uploads.lacksSize();
        if (uploads.isCatchingUp(now, snapshot.options().stalledAfter)) {
            leadersCatchingUp.add(
                    Objects.requireNonNull(logs.get(snapshot.partition())).leader());
        }
        UploadProgress.Stall stall =
                uploads.stall(now, snapshot.options().stalledAfter, brokers).orElse(null);
        if (stall == null) {
            return findings;
        }
        Set<String> attempts = snapshot.rows().in(COPY_SEGMENT_STARTED).stream()
                .filter(uploads::isPendingAttempt)
                .map(row -> TextualId.of(row.segmentId()))
                .collect(Collectors.toSet());
        String unfinished =
                attempts.size() > 1 ? "; " + Formats.count(attempts.size()) + " attempts are unfinished" : "";
        String detail = stall.detail() + unfinished + ". " + stall.advice();

        Finding stalled = Finding.of(FindingCause.STALLED_UPLOAD, snapshot.place(), detail)
                .withSince(stall.since());
        if (stall.cause() == UploadProgress.Cause.NOT_STARTED
                && stall.broker() != null
                && snapshot.rows().summary().version() == 0) {
            neverStarted.put(stall.broker(), stalled);
            return findings;
        }
        List<Finding> merged = new ArrayList<>(findings);
        merged.removeIf(
                finding -> finding.cause() == FindingCause.DANGLING_COPY && attempts.contains(finding.segmentId()));
        merged.add(stalled);
        return merged;
    }

    /**
     * Returns the stalls of the partitions that have never begun an upload. Call this after all partitions have been
     * checked. When tiering is turned on for a large topic, most partitions wait for hours while their leader works
     * through the backlog of a few others.
     *
     * @param queued true to get the partitions that are merely waiting for their turn; false to get those that are
     *     really stalled
     */
    List<Finding> neverStarted(boolean queued) {
        return neverStarted.entries().stream()
                .filter(stall -> leadersCatchingUp.contains(stall.getKey()) == queued)
                .map(Map.Entry::getValue)
                .toList();
    }

    /** Returns why we could not look for uploads that never begin; empty if we could. */
    Optional<String> whyNotExamined() {
        return lackedSizes
                ? Optional.of(
                        "uploads that never begin, for example behind a hanging transaction, cannot be found without the sizes of the brokers' logs. The login needs Describe on the cluster to read them")
                : Optional.empty();
    }
}
