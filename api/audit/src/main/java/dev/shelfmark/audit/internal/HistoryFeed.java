package dev.shelfmark.audit.internal;

import dev.shelfmark.audit.AuditException;
import dev.shelfmark.audit.Change;
import dev.shelfmark.audit.Changes;
import dev.shelfmark.audit.Filter;
import dev.shelfmark.audit.HistoryGapException;
import dev.shelfmark.audit.Partition;
import dev.shelfmark.audit.internal.PartitionFeed.Gap;
import dev.shelfmark.audit.internal.PartitionFeed.Step;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One poll of a feed that follows the history. {@link PartitionFeed} decides what counts as a gap. */
final class HistoryFeed {

    private static final int CHANGES_OF_A_POLL = 10_000;
    private static final int PARTITIONS_IN_MESSAGE = 10;

    /** On DynamoDB, a commit's entry can become visible a few milliseconds after its summary. */
    private static final Duration UNTIL_SECOND_LOOK = Duration.ofMillis(250);

    private final CatalogueRows rows;
    private final FeedPosition from;
    private final List<ClusterRecord> clusters;
    private final List<ListedPartition> partitions;

    HistoryFeed(CatalogueRows rows, FeedPosition from) {
        this.rows = rows;
        this.from = from;
        // The clusters come first, so that the import of a cluster that is in use has ended before we list its
        // partitions.
        this.clusters = rows.clusters(from.filter());
        // A partition that a handler let us leave out would look as if it had been removed.
        this.partitions = rows.onUnreadable(ListingCatalogue::fail).partitions(from.filter());
    }

    /** Returns a first position, with the given cursor in each partition. */
    static String begin(CatalogueRows rows, Filter filter, Function<ListedPartition, Cursor> cursor) {
        if (!filter.states().isEmpty()
                || filter.fromOffset().isPresent()
                || Stream.of(filter.segment(), filter.olderThan(), filter.since(), filter.until())
                        .anyMatch(Optional::isPresent)) {
            throw new IllegalArgumentException(
                    "a position selects only by cluster, topic and partition, so filter the changes yourself: "
                            + filter);
        }
        HistoryFeed feed = new HistoryFeed(rows, new FeedPosition(filter, Set.of(), Map.of()));
        Map<PartitionKey, Cursor> cursors = new LinkedHashMap<>();
        feed.partitions.forEach(partition -> cursors.put(partition.key(), cursor.apply(partition)));
        return new FeedPosition(filter, feed.clustersInUse(), cursors).text();
    }

    /**
     * Delivers what the outdated clusters have recorded, and fails once that is done. A quarantine does not stop a feed,
     * because the changes that it misses meanwhile come later, or are reported as a gap.
     */
    Changes poll(boolean allowsOutdated) {
        List<String> outdated = clusters.stream()
                .filter(cluster ->
                        !allowsOutdated && cluster.state().sourceOfTruth() != ClusterState.SourceOfTruth.CATALOGUE)
                .map(ClusterRecord::clusterId)
                .toList();
        Map<ListedPartition, Step> steps = readSteps();
        requireNoGap(steps);

        Map<PartitionKey, Cursor> cursors = new LinkedHashMap<>();
        List<Change> changes = new ArrayList<>();
        boolean hasMore = false;
        for (ListedPartition partition : partitions) {
            Step step = steps.get(partition);
            Cursor next = step == null ? cursor(partition) : step.next();
            cursors.put(partition.key(), next);
            hasMore |= step == null || next.version() < partition.version();
            if (step != null) {
                rows.changes(partition, step.changes().iterator()).forEach(changes::add);
            }
        }
        // The partitions that we have not reached may still have an import ahead of them.
        Set<String> inUse = hasMore ? from.clustersInUse() : clustersInUse();
        // After an outdated cluster's last changes, the caller should ask again at once, and so learn why they have
        // ended.
        hasMore |= changes.stream()
                .anyMatch(change -> outdated.contains(change.partition().cluster()));
        if (!hasMore) {
            Warnings.requireNone(outdated.stream()
                    .map(id -> "The rows of cluster " + id
                            + " may be out of date, because the catalogue is not its source of truth.")
                    .toList());
        }
        return new Changes(changes, new FeedPosition(from.filter(), inUse, cursors).text(), hasMore);
    }

    /** Reads partitions until the answer is full. After a gap we look at all of them, so that one failure names them all. */
    private Map<ListedPartition, Step> readSteps() {
        Map<ListedPartition, Step> steps = new HashMap<>();
        List<ListedPartition> suspects = new ArrayList<>();
        int room = CHANGES_OF_A_POLL;
        boolean hasGap = false;
        for (ListedPartition partition : partitions) {
            if (room <= 0 && !hasGap) {
                break;
            }
            Step step = read(partition, Math.max(room, 1));
            steps.put(partition, step);
            room -= step.changes().size();
            hasGap |= step.gap().isPresent();
            if (step.gap().isPresent() || endsWithoutEntry(partition, step)) {
                suspects.add(partition);
            }
        }
        if (!suspects.isEmpty()) {
            if (!Ticker.SYSTEM.sleep(UNTIL_SECOND_LOOK)) {
                throw new AuditException(AuditException.Kind.UNAVAILABLE, "the thread is interrupted", null);
            }
            suspects.forEach(partition -> steps.put(partition, read(partition, CHANGES_OF_A_POLL)));
        }
        return steps;
    }

    /** An entry about the whole partition changes no row, so it leaves no gap while it is not visible yet. */
    private boolean endsWithoutEntry(ListedPartition partition, Step step) {
        long reached = step.next().version();
        return reached > cursor(partition).version()
                && reached > step.next().lastEntry().version();
    }

    private Step read(ListedPartition partition, int limit) {
        Optional<Instant> importedBefore = clusters.stream()
                .filter(cluster -> cluster.clusterId().equals(partition.key().clusterId()))
                .filter(cluster -> !from.clustersInUse().contains(cluster.clusterId())
                        && cluster.condition() != CatalogueCondition.REGISTERED_AS_NEW)
                .map(ClusterRecord::changedAt)
                .findAny();
        return new PartitionFeed(rows, partition, cursor(partition), importedBefore).read(limit);
    }

    private Cursor cursor(ListedPartition partition) {
        return from.cursors().getOrDefault(partition.key(), Cursor.before(partition));
    }

    /**
     * A cluster stays in use while it is paused, and after a rollback. The next migration imports what has changed since the
     * rollback without any history, and that must be a gap, because the caller already has the older state.
     */
    private Set<String> clustersInUse() {
        return clusters.stream()
                .filter(cluster -> cluster.state().sourceOfTruth() == ClusterState.SourceOfTruth.CATALOGUE
                        || cluster.state() == ClusterState.BRIDGED
                        || from.clustersInUse().contains(cluster.clusterId()))
                .map(ClusterRecord::clusterId)
                .collect(Collectors.toSet());
    }

    private void requireNoGap(Map<ListedPartition, Step> steps) {
        Map<Partition, Gap> gaps = new LinkedHashMap<>();
        Map<PartitionKey, Cursor> accepting = new LinkedHashMap<>();
        for (ListedPartition partition : partitions) {
            accepting.put(partition.key(), cursor(partition));
            Step step = steps.get(partition);
            if (step != null && step.gap().isPresent()) {
                gaps.put(Values.partition(partition), step.gap().get());
                accepting.put(partition.key(), step.next());
            }
        }
        from.cursors().forEach((key, cursor) -> {
            // It is normal that a repair removes the summary of a deleted topic, once its last segment has gone.
            if (!accepting.containsKey(key) && cursor.liveSegments() != 0) {
                gaps.put(
                        new Partition(
                                key.clusterId(), cursor.topicName(), TextualId.of(key.topicId()), key.partition()),
                        Gap.REMOVED);
            }
        });
        if (!gaps.isEmpty()) {
            throw new HistoryGapException(
                    describe(gaps),
                    List.copyOf(gaps.keySet()),
                    new FeedPosition(from.filter(), from.clustersInUse(), accepting).text());
        }
    }

    private static String describe(Map<Partition, Gap> gaps) {
        String named = gaps.entrySet().stream()
                .limit(PARTITIONS_IN_MESSAGE)
                .map(each -> each.getKey().toString().replaceAll("\\p{C}", "?") + " (" + each.getValue().text + ")")
                .collect(Collectors.joining(", "));
        int others = gaps.size() - PARTITIONS_IN_MESSAGE;
        return "the history has a gap in " + named + (others > 0 ? " and " + others + " more" : "")
                + ". To accept that, continue from the position that this exception offers";
    }
}
