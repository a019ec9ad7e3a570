package dev.shelfmark.dynamodb.partition;

import static dev.shelfmark.store.PartitionSummary.WITHDRAWN;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.dynamodb.items.Item;
import dev.shelfmark.dynamodb.items.ItemKeys;
import dev.shelfmark.dynamodb.items.SummaryItem;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The highest offsets that one query of the index {@code changes} yields. */
final class CommitVisibilityTest {

    private final CommitVisibility changes = new CommitVisibility(SummaryItem.NEW, segment -> {});

    @Test
    void anItemThatChangesDuringTheQueryCountsWithItsLaterValues() {
        changes.add(offsetOfEpochFour(ItemKeys.highest(0), 1, 49));
        changes.add(offsetOfEpochFour(ItemKeys.highest(0), 2, WITHDRAWN));

        assertThat(changes.highest().byEpoch()).isEqualTo(Map.of(4, WITHDRAWN));
    }

    @Test
    void anEpochInSeveralItemsHasTheHighestOfTheirValues() {
        changes.add(offsetOfEpochFour(ItemKeys.highestAt(1), 1, 99));
        changes.add(offsetOfEpochFour(ItemKeys.highest(0), 2, 49));

        assertThat(changes.highest().byEpoch()).isEqualTo(Map.of(4, 99L));
    }

    private static Item offsetOfEpochFour(String sortKey, long version, long offset) {
        return Item.of("partition", sortKey).with(ItemKeys.VERSION, version).with("4", offset);
    }
}
