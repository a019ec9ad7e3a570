package dev.shelfmark.plugin.bridge;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.kafka.KafkaExceptions;
import dev.shelfmark.kafka.TopicCall;
import dev.shelfmark.plugin.config.PluginEnvironment;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates and closes Kafka's own manager. That manager runs only while the metadata topic is the source of
 * truth, and a rollback gets a new instance. This class remembers the broker's partitions, so that it can announce them
 * to each new instance.
 *
 * <p>Kafka's class exists only on the broker's class path, so we load it by name. The manager shuts the whole broker
 * down if it cannot reach a broker in time, or if the topic has an unexpected number of partitions. We therefore create
 * it only after a {@link TopicProbe} has succeeded. Before the probe, we wait for the broker's listener, because this
 * plugin is never told when the broker is ready: from 4.2 on, a broker tells only Kafka's own manager.
 */
final class TopicManager {

    static final String CLASS =
            "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager";

    static final Duration AFTER_FAILED_PROBE = Duration.ofSeconds(3);

    private static final Logger LOG = LoggerFactory.getLogger(TopicManager.class);
    private static final String BOOTSTRAP = "remote.log.metadata.common.client.bootstrap.servers";
    private static final int CONNECT_MS = 1_000;
    private static final long RETRY_MS = 250;
    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(10);
    private static final boolean HAS_IS_READY = Arrays.stream(RemoteLogMetadataManager.class.getMethods())
            .anyMatch(method -> method.getName().equals("isReady"));

    private final Map<String, Object> settings;
    private final ClassLoader loader;
    private final TopicProbe probe;
    private final Runnable whenOpened;
    private final ScheduledExecutorService thread;
    private final Set<TopicIdPartition> partitions = new HashSet<>();
    private long openings;

    /**
     * Identifies the latest attempt to start a manager, so that outdated attempts give up. 0 if no manager is wanted.
     */
    private long wanted;

    private boolean closed;
    private volatile @Nullable RemoteLogMetadataManager current;

    /** Whether the current manager has been ready for all partitions at least once. */
    private boolean loaded;

    /** Why the requested manager has not started yet. */
    private TopicManagerStatus notStarted = TopicManagerStatus.CHECKING;

    /** The result of the last probe, so that only changes are logged. */
    private volatile TopicManagerStatus lastProbed = TopicManagerStatus.STARTABLE;

    /**
     * Kafka's own manager and its settings are not touched until {@link #open} or {@link #probe} is called.
     *
     * @param whenOpened runs after each start of a manager, on a thread of this class
     */
    TopicManager(
            RlmmConfig config,
            ClassLoader loader,
            TopicProbe probe,
            Runnable whenOpened,
            PluginEnvironment environment) {
        this.settings = config.topicBasedValues();
        this.loader = loader;
        this.probe = probe;
        this.whenOpened = whenOpened;
        // A single thread, so that starts and closes stay in order.
        this.thread = environment.scheduler(config.brokerId(), "topic");
    }

    /** Returns why Kafka's own manager would reject its settings, if it would. */
    private Optional<String> wrongSettings() {
        if (settings.getOrDefault(BOOTSTRAP, "").toString().isEmpty()) {
            return Optional.of("remote.log.metadata.manager.listener.name is not set");
        }
        try {
            Class.forName(CLASS + "Config", true, loader)
                    .getConstructor(Map.class)
                    .newInstance(settings);
            return Optional.empty();
        } catch (InvocationTargetException e) {
            return Optional.of("it rejects its settings: "
                    + Objects.requireNonNullElse(e.getCause(), e).getMessage());
        } catch (ReflectiveOperationException e) {
            return Optional.of("the broker's class path has no " + CLASS + ": " + e);
        }
    }

    /** Returns the partitions that this broker leads or follows. Kafka's own manager caches all their segments. */
    synchronized Set<TopicIdPartition> partitions() {
        return Set.copyOf(partitions);
    }

    Optional<RemoteLogMetadataManager> current() {
        return Optional.ofNullable(current);
    }

    /** Reads from Kafka's own manager. If the manager is starting or closing, throws an exception that Kafka retries. */
    <T> T read(TopicCall<T> question) throws RemoteStorageException {
        RemoteLogMetadataManager manager = current()
                .orElseThrow(() -> KafkaExceptions.notReady(
                        "Kafka's metadata topic is the source of truth, and Kafka's own manager has not started yet"));
        try {
            return question.on(manager);
        } catch (IllegalStateException e) {
            throw KafkaExceptions.notReady("Kafka's own manager is starting or closing: " + e.getMessage());
        } catch (RemoteResourceNotFoundException e) {
            if (current == manager) {
                throw e;
            }
            // The manager was closed during the call.
            throw KafkaExceptions.notReady("a cutover or a rollback is in progress");
        }
    }

    /**
     * Returns the manager if it has finished reading a partition. Kafka 3.9 has no {@code isReady}, so there we try to
     * list the partition.
     */
    Optional<RemoteLogMetadataManager> readyFor(TopicIdPartition partition) {
        Optional<RemoteLogMetadataManager> manager = current();
        if (manager.isEmpty() || HAS_IS_READY) {
            return manager.filter(started -> started.isReady(partition));
        }
        try {
            manager.get().listRemoteLogSegments(partition);
            return manager;
        } catch (ReplicaNotAvailableException | RemoteStorageException notYet) {
            return Optional.empty();
        }
    }

    boolean isReady(TopicIdPartition partition) {
        try {
            return readyFor(partition).isPresent();
        } catch (RuntimeException | Error e) {
            LOG.debug("Kafka's own manager cannot tell whether it is ready", e);
            return false;
        }
    }

    /** Returns the status of the manager requested by {@link #open}. */
    TopicManagerStatus status() {
        RemoteLogMetadataManager manager;
        Set<TopicIdPartition> assigned;
        synchronized (this) {
            manager = current;
            if (manager == null) {
                return notStarted;
            }
            if (loaded) {
                return TopicManagerStatus.RUNNING;
            }
            assigned = Set.copyOf(partitions);
        }
        // Ask outside the lock, so that we do not block the broker's metadata thread.
        boolean ready = assigned.stream().allMatch(this::isReady);
        synchronized (this) {
            loaded = ready && current == manager;
            return loaded ? TopicManagerStatus.RUNNING : TopicManagerStatus.LOADING;
        }
    }

    /**
     * Finds out whether a manager could start now. If a broker is reachable, any new obstacle is logged as a warning.
     * May wait for several seconds.
     */
    TopicManagerStatus probe() {
        if (!isBrokerReachable()) {
            return TopicManagerStatus.NO_CONNECTION;
        }
        return probeTopic();
    }

    private TopicManagerStatus probeTopic() {
        TopicProbe.Result result = wrongSettings()
                .map(cause -> new TopicProbe.Result(TopicManagerStatus.START_FAILED, cause))
                .orElseGet(() -> probe.probe(settings, loader));
        if (result.status().isFailure() && result.status() != lastProbed) {
            LOG.warn(
                    "Kafka's own manager cannot start on this broker: {}. The broker needs it before a cutover"
                            + " and for a rollback. Check {}remote.log.metadata.* and"
                            + " remote.log.metadata.manager.listener.name (docs/guides/migration.md)",
                    result.detail(),
                    RlmmConfig.BROKER_PREFIX);
        }
        lastProbed = result.status();
        return result.status();
    }

    /** Starts a manager in the background, unless one is already running or starting. */
    synchronized void open() {
        if (wanted == 0 && !closed) {
            openAfter(0);
        }
    }

    private synchronized void openAfter(long delayMs) {
        // Scheduling can fail, for example if no thread can be created. The next call to open() must then try again.
        wanted = 0;
        long opening = ++openings;
        Future<?> unused = thread.schedule(() -> openWhenReachable(opening), delayMs, TimeUnit.MILLISECONDS);
        wanted = opening;
    }

    /** Stops using the manager and closes it in the background. */
    synchronized void drop() {
        wanted = 0;
        detach().ifPresent(old -> thread.execute(() -> close(old)));
    }

    private synchronized Optional<RemoteLogMetadataManager> detach() {
        Optional<RemoteLogMetadataManager> old = current();
        current = null;
        loaded = false;
        notStarted = TopicManagerStatus.CHECKING;
        return old;
    }

    private synchronized boolean isWanted(long opening) {
        return wanted == opening && !closed;
    }

    private void openWhenReachable(long opening) {
        long retryMs = RETRY_MS;
        TopicManagerStatus found = TopicManagerStatus.NO_CONNECTION;
        try {
            if (isWanted(opening) && isBrokerReachable()) {
                found = probeTopic();
                if (found.isFailure()) {
                    retryMs = AFTER_FAILED_PROBE.toMillis();
                } else {
                    start(opening);
                    whenOpened.run();
                }
            }
        } catch (ReflectiveOperationException | RuntimeException | Error e) {
            found = TopicManagerStatus.START_FAILED;
            LOG.error("Kafka's own manager cannot be started; trying again", e);
        } finally {
            // Retry even if logging the failure throws.
            synchronized (this) {
                if (isWanted(opening) && current == null) {
                    notStarted = found;
                    openAfter(retryMs);
                }
            }
        }
    }

    /**
     * Whether a broker is listening at one of the bootstrap addresses. Also true if an address is malformed, so that
     * Kafka gets to report the mistake.
     */
    private boolean isBrokerReachable() {
        for (String listed : settings.getOrDefault(BOOTSTRAP, "").toString().split(",", -1)) {
            String address = listed.strip();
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

    private void start(long opening) throws ReflectiveOperationException {
        RemoteLogMetadataManager manager = Class.forName(CLASS, true, loader)
                .asSubclass(RemoteLogMetadataManager.class)
                .getConstructor()
                .newInstance();
        boolean inUse = false;
        try {
            manager.configure(settings);
            Set<TopicIdPartition> assigned;
            synchronized (this) {
                if (!isWanted(opening)) {
                    return;
                }
                assigned = Set.copyOf(partitions);
                manager.onPartitionLeadershipChanges(assigned, Set.of());
                current = manager;
            }
            try {
                manager.getClass().getMethod("onBrokerReady").invoke(manager);
            } catch (NoSuchMethodException before42) {
                LOG.debug("Brokers before 4.2 start their manager when they configure it", before42);
            }
            LOG.info("Kafka's own manager has started (assigned partitions: {})", assigned.size());
            inUse = true;
        } finally {
            if (!inUse) {
                // The manager may already have clients and threads. Detaching is safe, because only this thread starts
                // managers.
                detach();
                close(manager);
            }
        }
    }

    private static void close(RemoteLogMetadataManager manager) {
        try {
            manager.close();
            LOG.info("Kafka's own manager has been closed, which frees its memory");
        } catch (IOException | RuntimeException | Error e) {
            LOG.warn("Kafka's own manager could not be closed", e);
        }
    }

    /** Kafka's own manager treats leaders and followers alike, and keeps a partition until Kafka stops it. */
    synchronized void onLeadershipChanges(Set<TopicIdPartition> leaders, Set<TopicIdPartition> followers) {
        partitions.addAll(leaders);
        partitions.addAll(followers);
        notifyManager(manager -> manager.onPartitionLeadershipChanges(leaders, followers));
    }

    synchronized void onStopPartitions(Set<TopicIdPartition> stopped) {
        partitions.removeAll(stopped);
        notifyManager(manager -> manager.onStopPartitions(stopped));
    }

    private void notifyManager(Consumer<RemoteLogMetadataManager> callback) {
        try {
            current().ifPresent(callback);
        } catch (RuntimeException | Error e) {
            // Kafka reports each change only once, so this manager might never load or release the partition. We
            // therefore replace the manager. We log in the background, because logging can fail too, and the caller is
            // the broker's metadata thread.
            thread.execute(
                    () -> LOG.error("Kafka's own manager failed in a leadership callback; it will be replaced", e));
            drop();
            open();
        }
    }

    /**
     * Closes the manager, but waits only for a limited time, to avoid a deadlock. If the manager has failed to start,
     * one of its threads is shutting the broker down. Closing the manager waits for that thread, which in turn waits
     * for this call.
     */
    void close() {
        Optional<RemoteLogMetadataManager> last;
        synchronized (this) {
            closed = true;
            last = detach();
        }
        Optional<Future<?>> closing = last.map(manager -> thread.submit(() -> close(manager)));
        thread.shutdown();
        closing.ifPresent(TopicManager::awaitClosed);
    }

    private static void awaitClosed(Future<?> closing) {
        try {
            closing.get(CLOSE_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            LOG.warn("Kafka's own manager has not closed within {} s", CLOSE_LIMIT.toSeconds(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
