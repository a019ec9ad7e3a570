package dev.shelfmark.compat.dynamodb;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.PluginSuite;
import dev.shelfmark.compat.harness.CorruptibleHarness;
import dev.shelfmark.compat.plugin.DegradedStoreContract;
import dev.shelfmark.compat.plugin.DeletionContract;
import dev.shelfmark.compat.plugin.FailoverContract;
import dev.shelfmark.compat.plugin.FreshnessContract;
import dev.shelfmark.compat.plugin.GapsContract;
import dev.shelfmark.compat.plugin.GateContract;
import dev.shelfmark.compat.plugin.ModelContract;
import dev.shelfmark.compat.plugin.OutageContract;
import dev.shelfmark.compat.plugin.ReportsContract;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The plugin on DynamoDB. */
@ExtendWith(DynamoDbBackEnd.class)
@Execution(ExecutionMode.CONCURRENT)
@Tag("dynamodb")
final class DynamoDbPluginTest extends PluginSuite {

    @Nested
    final class Reports extends ReportsContract {

        /** Without a mark, each half of this deletion takes longer than the 5 seconds for which the store may be silent. */
        @Test
        @Tag("long-plugin")
        void topicDeletionWithinTheThroughputOfOneKey() throws Exception {
            assertPartitionIsDeleted(
                    ((CorruptibleHarness) harness()).openDegradable().store(), 1_500);
        }
    }

    @Nested
    final class Deletions extends DeletionContract {
        @Test
        @Tag("long-plugin")
        void markedDeletionWithinTheThroughputOfOneKey() throws Exception {
            assertDeletedWithOneMark(
                    ((CorruptibleHarness) harness()).openDegradable().store(),
                    Integer.getInteger("deletion.segments", 1_000));
        }
    }

    @Nested
    final class Gate extends GateContract {}

    @Nested
    final class Failovers extends FailoverContract {}

    @Nested
    final class UnderOutages extends OutageContract {}

    @Nested
    final class Gaps extends GapsContract {}

    @Nested
    final class Freshness extends FreshnessContract {

        @ParameterizedTest
        @ValueSource(ints = {3, 20})
        void aStartNeedsFourRequestsForEachReplica(int partitions) throws Exception {
            assertThat(requestsOfAStart(partitions)).isEqualTo(4L * 2 * partitions);
        }
    }

    @Nested
    final class Model extends ModelContract {}

    @Nested
    final class DegradedStore extends DegradedStoreContract {}
}
