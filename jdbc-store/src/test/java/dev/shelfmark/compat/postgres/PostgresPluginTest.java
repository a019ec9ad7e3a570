package dev.shelfmark.compat.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.PluginSuite;
import dev.shelfmark.compat.harness.StoreHarness;
import dev.shelfmark.compat.plugin.DegradedStoreContract;
import dev.shelfmark.compat.plugin.DeletionContract;
import dev.shelfmark.compat.plugin.FailoverContract;
import dev.shelfmark.compat.plugin.FreshnessContract;
import dev.shelfmark.compat.plugin.GapsContract;
import dev.shelfmark.compat.plugin.GateContract;
import dev.shelfmark.compat.plugin.ModelContract;
import dev.shelfmark.compat.plugin.OutageContract;
import dev.shelfmark.compat.plugin.ReportsContract;
import dev.shelfmark.store.StoreListener;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The plugin on PostgreSQL. */
@ExtendWith(PostgresBackEnd.class)
@Execution(ExecutionMode.CONCURRENT)
@Tag("integration")
final class PostgresPluginTest extends PluginSuite {

    @Nested
    final class Reports extends ReportsContract {}

    @Nested
    final class Deletions extends DeletionContract {

        @Test
        @Tag("long-plugin")
        void topicDeletionOfAHundredThousandSegments() throws Exception {
            assertDeletedWithOneMark(harness().open(StoreHarness.A_DAY, StoreListener.NONE), 100_000);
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
        @ValueSource(ints = {3, 100})
        void aStartNeedsTwoStatementsForTheLedPartitionsAndTwoForTheFollowed(int partitions) throws Exception {
            assertThat(requestsOfAStart(partitions)).isEqualTo(4);
        }
    }

    @Nested
    final class Model extends ModelContract {}

    @Nested
    final class DegradedStore extends DegradedStoreContract {}
}
