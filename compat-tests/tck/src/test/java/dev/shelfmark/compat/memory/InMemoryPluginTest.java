package dev.shelfmark.compat.memory;

import dev.shelfmark.compat.PluginSuite;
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
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The plugin on the reference store. */
@ExtendWith(InMemoryBackEnd.class)
@Execution(ExecutionMode.CONCURRENT)
final class InMemoryPluginTest extends PluginSuite {

    @Nested
    final class Reports extends ReportsContract {}

    @Nested
    final class Deletions extends DeletionContract {}

    @Nested
    final class Gate extends GateContract {}

    @Nested
    final class Failovers extends FailoverContract {}

    @Nested
    @Tag("integration")
    final class UnderOutages extends OutageContract {}

    @Nested
    final class Gaps extends GapsContract {}

    @Nested
    final class Freshness extends FreshnessContract {}

    @Nested
    final class Model extends ModelContract {}

    @Nested
    @Tag("integration")
    final class ModelWithMoreSequences extends ModelContract {
        @Override
        protected int sequences() {
            return 40;
        }
    }
}
