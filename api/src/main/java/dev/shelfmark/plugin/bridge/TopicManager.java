package dev.shelfmark.plugin.bridge;

import dev.shelfmark.plugin.config.PluginThreads;
import dev.shelfmark.plugin.config.RlmmConfig;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates and closes Kafka's own metadata manager. It exists while the metadata topic is the source of truth; after a
 * rollback there is a new instance. This class remembers the broker's partitions for it.
 *
 * <p>Kafka's class is on the broker's class path only, so it is loaded by name. If it finds no broker within its time
 * limit, it ends the process. So it is created only when the broker's listener accepts connections: from 4.2 on,
 * brokers notify Kafka's manager when they are ready, but not this plugin.
 */
final class TopicManager implements AutoCloseable {

    static final String CLASS =
            "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager";

    private static final Logger LOG = LoggerFactory.getLogger(TopicManager.class);
    private static final String BOOTSTRAP = "remote.log.metadata.common.client.bootstrap.servers";
    private static final int CONNECT_MS = 1_000;
    private static final long RETRY_MS = 250;
    private static final boolean HAS_IS_READY = Arrays.stream(RemoteLogMetadataManager.class.getMethods())
            .anyMatch(method -> method.getName().equals("isReady"));

    private final Map<String, Object> settings;
    private final ClassLoader loader;
    private final Runnable whenOpened;
    private final ScheduledExecutorService thread;
    private final Object lock = new Object();
    private final Set<TopicIdPartition> partitions = new HashSet<>();
    private long wanted;
    private boolean closed;
    private volatile @Nullable RemoteLogMetadataManager current;

    /**
     * Checks the settings; {@link #open} creates the manager.
     *
     * @param whenOpened runs after each start of a manager, on a thread of this class
     * @throws ConfigException if Kafka's manager rejects its settings or does not exist
     */
    TopicManager(RlmmConfig config, ClassLoader loader, Runnable whenOpened) {
        this.settings = config.topicBasedValues();
        this.loader = loader;
        this.whenOpened = whenOpened;
        check();
        // A single thread, so that starts and closes stay in order.
        ScheduledThreadPoolExecutor executor =
                new ScheduledThreadPoolExecutor(1, new PluginThreads(config.brokerId(), "topic"));
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        this.thread = executor;
    }

    private void check() {
        if (settings.getOrDefault(BOOTSTRAP, "").toString().isEmpty()) {
            throw new ConfigException(RlmmConfig.BROKER_PREFIX + RlmmConfig.MIGRATION_MODE + "=bridge needs the way to"
                    + " Kafka's metadata topic: set remote.log.metadata.manager.listener.name");
        }

        try {
            Class.forName(CLASS + "Config", true, loader)
                    .getConstructor(Map.class)
                    .newInstance(settings);
        } catch (InvocationTargetException e) {
            Throwable cause = e.getCause();
            throw new ConfigException("Kafka's own metadata manager refuses its settings (" + RlmmConfig.BROKER_PREFIX
                    + "remote.log.metadata.*): " + (cause == null ? e : cause.getMessage()));
        } catch (ReflectiveOperationException e) {
            throw new ConfigException("the broker's class path has no " + CLASS + ": " + e);
        }
    }

    /** Returns Kafka's manager, if it is started. */
    Optional<RemoteLogMetadataManager> current() {
        return Optional.ofNullable(current);
    }

    /** Whether a manager has read a partition's events. That of Kafka 3.9 shows it only by refusing to list them. */
    static boolean hasRead(RemoteLogMetadataManager manager, TopicIdPartition partition) {
        if (HAS_IS_READY) {
            return manager.isReady(partition);
        }
        try {
            manager.listRemoteLogSegments(partition);
            return true;
        } catch (ReplicaNotAvailableException | RemoteStorageException notYet) {
            return false;
        }
    }

    /** Starts a manager in the background, unless there is one or it is being started. */
    void open() {
        synchronized (lock) {
            if (wanted == 0 && !closed) {
                long opening = ++openings;
                // Do this before setting the field, because it can fail, for example if no thread can be created. The
                // next call must then try again.
                run(() -> openWhenReachable(opening));
                wanted = opening;
            }
        }
    }

    private long openings;

    /** Stops using the manager and closes it in the background. */
    void drop() {
        synchronized (lock) {
            wanted = 0;
            RemoteLogMetadataManager old = current;
            current = null;
            if (old != null) {
                run(() -> close(old));
            }
        }
    }

    private void run(Runnable task) {
        try {
            thread.execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("Closing", e);
        }
    }

    private boolean isWanted(long opening) {
        synchronized (lock) {
            return wanted == opening && !closed;
        }
    }

    private void openWhenReachable(long opening) {
        if (!isWanted(opening)) {
            return;
        }
        try {
            if (reachable()) {
                open(opening);
                tellOpened();
                return;
            }
        } catch (ReflectiveOperationException | RuntimeException | Error e) {
            // First, because logging the failure can fail too, and then nobody would try again.
            tryAgain(opening);
            LOG.error("Kafka's own metadata manager can't be started; trying again", e);
            return;
        }
        tryAgain(opening);
    }

    private void tryAgain(long opening) {
        synchronized (lock) {
            if (closed || wanted != opening || current != null) {
                return;
            }
            try {
                var unused = thread.schedule(() -> openWhenReachable(opening), RETRY_MS, TimeUnit.MILLISECONDS);
            } catch (RuntimeException | Error e) {
                // The next call of open() starts again.
                wanted = 0;
                throw e;
            }
        }
    }

    /**
     * Whether a broker listens at one of the addresses. True if an address cannot be parsed, so that Kafka reports the
     * error.
     */
    private boolean reachable() {
        List<String> addresses = new ArrayList<>();
        for (String address : settings.getOrDefault(BOOTSTRAP, "").toString().split(",", -1)) {
            addresses.add(address.strip());
        }
        for (String address : addresses) {
            int colon = address.lastIndexOf(':');
            try (Socket socket = new Socket()) {
                String host = address.substring(0, colon).replaceAll("^\\[|]$", "");
                socket.connect(new InetSocketAddress(host, Integer.parseInt(address.substring(colon + 1))), CONNECT_MS);
                return true;
            } catch (IOException notYet) {
                LOG.debug("No listener at {} yet", address, notYet);
            } catch (IllegalArgumentException | IndexOutOfBoundsException unreadable) {
                return true;
            }
        }
        return false;
    }

    private void tellOpened() {
        try {
            whenOpened.run();
        } catch (RuntimeException | Error e) {
            LOG.error("A callback failed after Kafka's own metadata manager had started", e);
        }
    }

    private void open(long opening) throws ReflectiveOperationException {
        RemoteLogMetadataManager manager = Class.forName(CLASS, true, loader)
                .asSubclass(RemoteLogMetadataManager.class)
                .getConstructor()
                .newInstance();
        boolean open = false;
        try {
            open = open(manager, opening);
        } finally {
            if (!open) {
                giveUp(manager);
            }
        }
    }

    /** Returns true if the manager is in use, false if it is no longer wanted. */
    private boolean open(RemoteLogMetadataManager manager, long opening) throws ReflectiveOperationException {
        manager.configure(settings);
        synchronized (lock) {
            if (wanted != opening || closed) {
                return false;
            }
            manager.onPartitionLeadershipChanges(Set.copyOf(partitions), Set.of());
            current = manager;
        }
        try {
            manager.getClass().getMethod("onBrokerReady").invoke(manager);
        } catch (NoSuchMethodException before42) {
            LOG.debug("Brokers before 4.2 start their manager when they configure it", before42);
        }
        LOG.info("Kafka's own metadata manager is started for {} partitions", partitionCount());
        return true;
    }

    /**
     * Closes a manager that could not be started. It may already have a consumer, a producer and threads, and another
     * one will be created.
     */
    private void giveUp(RemoteLogMetadataManager manager) {
        synchronized (lock) {
            if (current == manager) {
                current = null;
            }
        }
        close(manager);
    }

    private int partitionCount() {
        synchronized (lock) {
            return partitions.size();
        }
    }

    private static void close(RemoteLogMetadataManager manager) {
        try {
            manager.close();
            LOG.info("Kafka's own metadata manager is closed: its memory is freed");
        } catch (IOException | RuntimeException | Error e) {
            LOG.warn("Kafka's own metadata manager could not be closed", e);
        }
    }

    /** Kafka's manager treats leaders and followers alike, and has a partition until it is stopped. */
    void leadershipChanged(Set<TopicIdPartition> leaders, Set<TopicIdPartition> followers) {
        synchronized (lock) {
            partitions.addAll(leaders);
            partitions.addAll(followers);
            tell(manager -> manager.onPartitionLeadershipChanges(leaders, followers));
        }
    }

    void stopped(Set<TopicIdPartition> stopped) {
        synchronized (lock) {
            partitions.removeAll(stopped);
            tell(manager -> manager.onStopPartitions(stopped));
        }
    }

    private void tell(java.util.function.Consumer<RemoteLogMetadataManager> callback) {
        RemoteLogMetadataManager manager = current;
        if (manager == null) {
            return;
        }
        try {
            callback.accept(manager);
        } catch (RuntimeException | Error e) {
            // Kafka reports a change once, so this manager may never be ready for a partition, or never release it. Log
            // in the background, because logging can fail too, and the caller is the broker's metadata thread.
            run(() ->
                    LOG.error("Kafka's own metadata manager failed in a leadership callback; it will be replaced", e));
            drop();
            open();
        }
    }

    /** Closes the manager and waits for that. */
    @Override
    public void close() {
        RemoteLogMetadataManager last;
        synchronized (lock) {
            closed = true;
            last = current;
            current = null;
        }
        thread.shutdown();
        if (last != null) {
            close(last);
        }
    }
}
