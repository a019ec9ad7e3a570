package dev.shelfmark.compat.broker;

import dev.shelfmark.compat.remote.StorageControl;
import dev.shelfmark.servers.Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One Kafka process: a broker, a controller or both. Its data, properties and log outlive the process, so it can be
 * restarted after {@link #stop} or {@link #kill}.
 */
public final class Broker {

    private static final String CLEAN_SHUTDOWN = ".kafka_cleanshutdown";
    private static final Duration STOP_LIMIT = Duration.ofMinutes(2);
    private static final String STARTED = "Kafka Server started";
    private static final int TAIL = 60;

    private final int id;
    private final Path directory;
    private final NodeRuntime runtime;
    private final Map<String, String> properties;
    private @Nullable ChildProcess process;
    private int earlierStarts;

    Broker(int id, Path directory, NodeRuntime runtime, Map<String, String> properties) {
        this.id = id;
        this.directory = directory;
        this.runtime = runtime;
        this.properties = new TreeMap<>(properties);
        this.properties.put("log.dirs", data().toString());
    }

    /** Kafka's node id. */
    public int id() {
        return id;
    }

    /** The id of the running process. */
    public long pid() {
        return running().pid();
    }

    /** Where Kafka keeps the partitions. */
    public Path data() {
        return directory.resolve("data");
    }

    /** The file with its output since the first start. */
    public Path log() {
        return directory.resolve("broker.log");
    }

    /** Controls this broker's remote storage. */
    public StorageControl storage() {
        return new StorageControl(controlDirectory(directory));
    }

    static Path controlDirectory(Path directory) {
        return directory.resolve("control");
    }

    /** Sets a property for the next start. */
    public void configure(String key, String value) {
        properties.put(key, value);
    }

    /** Replaces all catalogue settings for the next start. */
    public void useCatalogue(Map<String, String> settings) {
        properties.keySet().removeIf(TestCluster::isCatalogueSetting);
        properties.putAll(settings);
    }

    /** Whether the process is running or paused. */
    public boolean alive() {
        return process != null && process.alive();
    }

    /** Starts the process and returns; see {@link TestCluster#awaitUp}. */
    public void start() {
        if (alive()) {
            throw new IllegalStateException(this + " is already running");
        }
        writeProperties();
        earlierStarts = Files.exists(log()) ? logLines(STARTED).size() : 0;
        process = ChildProcess.start(toString(), runtime.broker(propertiesFile()), log(), runtime.tiedToParent());
    }

    /**
     * Sends SIGTERM for a controlled shutdown.
     *
     * @throws IllegalStateException if it takes too long or leaves no clean-shutdown marker
     */
    public void stop() {
        boolean ended = running().terminate(STOP_LIMIT);
        process = null;
        if (!ended) {
            throw new IllegalStateException(this + " did not stop within " + STOP_LIMIT + " and was killed");
        }
        // A pure controller writes no marker.
        boolean hasPartitions = !"controller".equals(properties.get("process.roles"));
        if (hasPartitions && !Files.exists(data().resolve(CLEAN_SHUTDOWN))) {
            throw new IllegalStateException(this + " ended, but not by a clean shutdown");
        }
    }

    /** Sends SIGKILL. */
    public void kill() {
        running().kill();
        process = null;
    }

    /** Sends SIGSTOP, so that the process appears to hang. */
    public void pause() {
        running().signal("STOP");
    }

    /** Sends SIGCONT. */
    public void resume() {
        running().signal("CONT");
    }

    void format(String clusterId) {
        writeProperties();
        Program.run(directory.resolve("format.log"), runtime.format(clusterId, propertiesFile()));
    }

    /** Fails with the tail of the log if the process has exited. */
    void requireAlive() {
        if (!alive()) {
            throw new IllegalStateException(this + " has ended:\n" + logTail());
        }
    }

    /** Whether the current process has finished starting. The log also has the lines of earlier ones. */
    boolean started() {
        return logLines(STARTED).size() > earlierStarts;
    }

    String logTail() {
        return ChildProcess.tail(log(), TAIL);
    }

    /** Returns the log lines that contain a text. */
    public List<String> logLines(String text) {
        return FileTrees.read(log()).lines().filter(line -> line.contains(text)).toList();
    }

    private ChildProcess running() {
        if (process == null) {
            throw new IllegalStateException(this + " is not started");
        }
        return process;
    }

    /** Gives properties Kafka's defaults from the next start on. */
    void unset(String... keys) {
        List.of(keys).forEach(properties::remove);
    }

    void writeProperties() {
        FileTrees.writeProperties(propertiesFile(), properties);
    }

    Path propertiesFile() {
        return directory.resolve("server.properties");
    }

    @Override
    public String toString() {
        return "broker " + id;
    }
}
