package dev.shelfmark.plugin.config;

import dev.shelfmark.plugin.broker.ControllerMetrics;
import dev.shelfmark.plugin.broker.LocalLogs;
import dev.shelfmark.plugin.broker.LogDirectories;
import dev.shelfmark.retry.Ticker;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Objects;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;

/**
 * The plugin's access to time, threads, files and JMX. Brokers use the defaults, while the simulation replaces them so
 * that it can run several plugins deterministically on one thread.
 */
public interface PluginEnvironment {

    PluginEnvironment SYSTEM = new PluginEnvironment() {};

    default Ticker ticker() {
        return Ticker.SYSTEM;
    }

    /** Returns the clock for times that people and other processes read. */
    default Clock clock() {
        return Clock.systemUTC();
    }

    default ThreadPoolExecutor pool(int brokerId, String purpose, int threads, int maxQueued) {
        return new PluginThreads(brokerId, purpose).pool(threads, maxQueued);
    }

    default ScheduledExecutorService scheduler(int brokerId, String purpose) {
        return new PluginThreads(brokerId, purpose).scheduler();
    }

    /**
     * Returns the directory in which the broker keeps its journal and its checkpoint. A write creates the directory if
     * necessary, unless it is the broker's first log directory.
     */
    default StateDirectory stateDirectory(Path path, Path logDirectory) {
        return new DiskStateDirectory(path, logDirectory);
    }

    default LocalLogs localLogs(LogDirectories directories) {
        return directories;
    }

    /** Estimates the free heap, from each memory pool's usage after its last garbage collection. */
    default long freeHeapBytes() {
        long live = ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP)
                .map(MemoryPoolMXBean::getCollectionUsage)
                .filter(Objects::nonNull)
                .mapToLong(MemoryUsage::getUsed)
                .sum();
        return Runtime.getRuntime().maxMemory() - live;
    }

    default boolean hasJmx() {
        return true;
    }

    default ControllerMetrics controllerMetrics(int brokerId) {
        return ControllerMetrics.read(brokerId);
    }
}
