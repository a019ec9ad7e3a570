package dev.shelfmark.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import dev.shelfmark.store.cluster.Refusal;
import dev.shelfmark.store.cluster.UpgradedRows;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What was last written before schema version 2 keeps its meaning. */
final class UpgradedRowsTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            READY     | 1 | registered as new                     | REGISTERED_AS_NEW
            IMPORTING | 1 | shelfmark migrate                     | ORDINARY
            RESTORING | 1 | 'shelfmark repair' has not finished   | REPAIR_UNFINISHED
            RESTORING | 3 | reconciled with the remote storage    | RECONCILED
            RESTORING | 2 | replaced by cluster abc               | REPLACED
            RESTORING | 1 | waits for 'shelfmark restore finish'  | RESTORE_UNFINISHED
            RESTORING | 2 | a move                                | ORDINARY
            IMPORTING | 4 | [REPAIR_UNFINISHED] by hand           | REPAIR_UNFINISHED
            """)
    void theConditionIsDerivedFromTheNote(
            ClusterState state, long revision, String note, CatalogueCondition condition) {
        assertThat(UpgradedRows.condition(state, revision, note)).isEqualTo(condition);
    }

    @Test
    void aStoppedBrokersRefusalsSurviveTheUpgrade() {
        assertThat(UpgradedRows.status("c", "first", "a b", "why")
                        .about("first")
                        .closedBecause())
                .contains(new Refusal(Refusal.Kind.OLDER_CATALOGUE, "first", Set.of("a", "b"), "why"));

        UUID topic = new UUID(1, 2);
        assertThat(UpgradedRows.status("c", "first in part", "", TextualId.of(topic) + " 3 9 4")
                        .about("first")
                        .quarantine()
                        .partitions())
                .containsExactly(new QuarantinedPartition(
                        new PartitionKey("c", topic, 3), "", Quarantine.rolledBack(1_000_000_000)));
    }
}
