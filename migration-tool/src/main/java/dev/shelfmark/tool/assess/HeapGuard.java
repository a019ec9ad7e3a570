package dev.shelfmark.tool.assess;

import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.util.List;

/**
 * Stops the import with a clear error before the heap is full. Otherwise the JVM would spend minutes collecting garbage
 * before it failed.
 */
final class HeapGuard {

    private static final double FULL = 0.85;
    private static final int EVENTS_PER_LOOK = 10_000;

    /** The pools for long-lived objects, which we recognise because only they support a usage threshold. */
    private final List<MemoryPoolMXBean> pools = ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getType() == MemoryType.HEAP && pool.isUsageThresholdSupported())
            .toList();

    /**
     * Fails if live objects nearly fill the heap. Call it after each event, with the number of events so far. To keep
     * it cheap, most calls skip the check.
     */
    void check(long events) {
        if (events % EVENTS_PER_LOOK != 0 || !isFull()) {
            return;
        }
        System.gc();
        if (isFull()) {
            throw CommandException.usage("the cluster's segments do not fit into "
                    + Formats.bytes(Runtime.getRuntime().maxMemory()) + " of heap (full after "
                    + Formats.count(events, "event")
                    + "). Give Java 1 GB per million live segments, for example with SHELFMARK_JAVA_OPTS=-Xmx4g");
        }
    }

    private boolean isFull() {
        return pools.stream()
                .map(MemoryPoolMXBean::getUsage)
                .anyMatch(usage -> usage.getMax() > 0 && usage.getUsed() > FULL * usage.getMax());
    }
}
