package dev.shelfmark.simulation;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import dev.shelfmark.SimulatedPlugins;
import dev.shelfmark.plugin.broker.LocalLogs;
import dev.shelfmark.plugin.broker.LogDirectories;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** One start of a broker, with a real plugin at its default settings. */
final class BrokerProcess {

    final int id;
    final Disk disk;
    final SimulatedStore store;
    final CatalogueRemoteLogMetadataManager plugin;

    /** Completes when the process ends. Its own futures never do then. */
    final CompletableFuture<Void> ended = new CompletableFuture<>();

    private final EventLoop loop;
    private final SimulatedEnvironment environment;

    /** Starts a process that has no replicas, such as a copy of a broker. */
    BrokerProcess(int id, Disk disk, Database database, EventLoop loop) {
        this(id, disk, new LogDirectories(Path.of("no-such-directory"), id), database, loop);
    }

    BrokerProcess(int id, Disk disk, LocalLogs logs, Database database, EventLoop loop) {
        this.id = id;
        this.disk = disk;
        this.loop = loop;
        this.environment = new SimulatedEnvironment(loop, disk, logs);
        this.store = new SimulatedStore(database, loop, environment);
        this.plugin = SimulatedPlugins.in(environment);
        Map<String, Object> settings = Map.of(
                "store",
                SimulatedStoreProvider.NAME,
                "cluster.id",
                Database.CLUSTER,
                "node.id",
                id,
                "log.dir",
                "no-such-directory",
                // Nothing else runs while a plugin waits for its writes.
                "close.timeout.ms",
                0);
        SimulatedStoreProvider.offer(store, () -> plugin.configure(settings));
    }

    boolean isRunning() {
        return !environment.hasEnded();
    }

    /** Runs the writes that are queued, now. */
    void runWriters() {
        environment.runWriters();
    }

    /** Records a broken promise. A process that was killed during the call has answered nobody. */
    void violate(String what) {
        if (isRunning()) {
            loop.violate("broker " + id + " " + what);
        }
    }

    void kill() {
        environment.end();
        ended.complete(null);
    }

    void stop() {
        plugin.close();
        kill();
    }
}
