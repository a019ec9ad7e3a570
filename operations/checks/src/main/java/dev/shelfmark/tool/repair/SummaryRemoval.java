package dev.shelfmark.tool.repair;

import dev.shelfmark.store.Generations;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.tool.check.CheckSession;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.snapshot.Topics;
import dev.shelfmark.tool.support.console.Formats;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Removes the partition summaries of topics that were deleted long ago. An idle
 * partition of an existing topic may have no rows either, and its brokers would mistake a missing summary for lost
 * commits. So a topic's summaries are removed only if all of this holds:
 *
 * <ul>
 *   <li>The brokers confirm that the topic's id no longer exists.
 *   <li>None of its partitions has a row, live or deleted, an entry in the history, a quarantine or a listed object.
 *   <li>None of its partitions has begun a new generation in the last day. Deleting a topic begins one.
 * </ul>
 *
 * <p>With the brokers of a clone, we may still remove the summary of an idle partition that exists in the original. No
 * record is lost, because that partition had no rows, and its leader replays or quarantines it as after a failover.
 */
final class SummaryRemoval {

    private final CheckSession session;
    private final ConsistencyChecker checker;

    SummaryRemoval(CheckSession session, ConsistencyChecker checker) {
        this.session = session;
        this.checker = checker;
    }
    /**
     * How old a partition's generation must be. This is longer than a broker's journal keeps a deletion, with a margin
     * for clock skew.
     */
    private static final Duration JOURNAL_HORIZON = Duration.ofDays(1);

    /** The page size. One item would do, but the store filters out expired entries, and may have to skip many. */
    private static final int PAGE = 100;

    void preview() {
        for (List<ListedPartition> topic : removableTopics()) {
            session.print("would remove " + describe(topic.size(), topic.get(0)) + "; add --yes to do so");
        }
    }

    void apply() {
        StoreAdministration administration = session.store().administration();
        for (List<ListedPartition> topic : removableTopics()) {
            checker.requireReady();
            int removed = 0;
            for (ListedPartition partition : topic) {
                checker.requireRunning();
                removed += administration.removeSummary(partition.key(), partition.version()) ? 1 : 0;
            }
            session.print("removed " + describe(removed, topic.get(0)));
        }
    }

    private static String describe(int summaries, ListedPartition partition) {
        return "the summaries of " + Formats.count(summaries, "partition") + " of the deleted topic "
                + partition.topicName() + " (" + TextualId.of(partition.key().topicId()) + ")";
    }

    /**
     * Returns the partitions of each topic whose summaries can be removed. A topic qualifies as a whole or not at all.
     */
    private Collection<List<ListedPartition>> removableTopics() {
        Topics topics = checker.topics();
        Map<UUID, List<ListedPartition>> byTopic = topics.listed().values().stream()
                .filter(partition -> topics.isDeletedCompletely(partition.key()))
                .collect(Collectors.groupingBy(
                        partition -> partition.key().topicId(), LinkedHashMap::new, Collectors.toList()));
        byTopic.values()
                .removeIf(topic -> !topic.stream()
                        .allMatch(partition -> topics.isSelected(partition.key()) && isBeyondHorizon(partition)));
        byTopic.values().removeIf(topic -> topic.stream().anyMatch(partition -> hasRecords(partition.key())));
        return byTopic.values();
    }

    private boolean isBeyondHorizon(ListedPartition partition) {
        Instant generation = Instant.ofEpochSecond(Generations.of(partition.version()));
        return generation.plus(JOURNAL_HORIZON).isBefore(checker.now());
    }

    /** Whether a partition has any rows or history entries. Unreadable rows count too. */
    private boolean hasRecords(PartitionKey key) {
        checker.requireRunning();
        CatalogueListing listing = session.listing();
        return hasItem(after -> listing.segments(key, CatalogueListing.Kept.DELETED, after, PAGE))
                || hasItem(after -> listing.history(key, after, PAGE))
                || hasItem(after -> listing.segments(key, CatalogueListing.Kept.LIVE, after, PAGE));
    }

    private static boolean hasItem(Function<@Nullable String, CatalogueListing.Page<?>> pages) {
        CatalogueListing.Page<?> page = pages.apply(null);
        while (page.items().isEmpty() && page.next() != null) {
            page = pages.apply(page.next());
        }
        return !page.items().isEmpty();
    }
}
