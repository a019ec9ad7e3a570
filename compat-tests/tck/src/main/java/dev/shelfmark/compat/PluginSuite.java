package dev.shelfmark.compat;

import dev.shelfmark.compat.plugin.DeletionContract;
import dev.shelfmark.compat.plugin.FailoverContract;
import dev.shelfmark.compat.plugin.FreshnessContract;
import dev.shelfmark.compat.plugin.GapsContract;
import dev.shelfmark.compat.plugin.GateContract;
import dev.shelfmark.compat.plugin.ModelContract;
import dev.shelfmark.compat.plugin.OutageContract;
import dev.shelfmark.compat.plugin.ReportsContract;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The base class for testing the plugin on top of a store. See {@link StoreSuite}. */
public abstract class PluginSuite {

    private static final List<Class<?>> CONTRACTS = List.of(
            ReportsContract.class,
            DeletionContract.class,
            GateContract.class,
            FailoverContract.class,
            OutageContract.class,
            FreshnessContract.class,
            GapsContract.class,
            ModelContract.class);

    @Test
    void runsEveryContract() {
        StoreSuite.assertRuns(getClass(), CONTRACTS);
    }
}
