package dev.shelfmark.tool.migrate.comparison;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.tool.migrate.ImportFixture;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Changes what a store in memory returns for one partition, as if the stored values had changed. */
final class TamperedStore {

    /** May change the rows that were read, and returns the summary to go with them. */
    interface Tampering {
        PartitionSummary apply(PartitionSummary summary, List<SegmentRecord> rows);
    }

    private final CatalogueStore real = ImportFixture.storeInMemory();
    private int partition = -1;
    private Tampering tampering = (summary, rows) -> summary;

    final CatalogueStore store = (CatalogueStore)
            Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {CatalogueStore.class}, this::invoke);

    /** Replaces any earlier tampering. */
    void tamper(int withPartition, Tampering how) {
        partition = withPartition;
        tampering = how;
    }

    @SuppressWarnings("unchecked") // The arguments of CatalogueStore.read.
    private Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        if (method.isDefault()) {
            return InvocationHandler.invokeDefault(proxy, method, arguments);
        }
        if (!method.getName().equals("read") || ((PartitionKey) arguments[0]).partition() != partition) {
            return method.invoke(real, arguments);
        }
        List<SegmentRecord> rows = new ArrayList<>();
        PartitionSummary summary =
                tampering.apply(real.read((PartitionKey) arguments[0], (Selection) arguments[1], rows::add), rows);
        rows.forEach((Consumer<SegmentRecord>) arguments[2]);
        return summary;
    }
}
