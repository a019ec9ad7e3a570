package dev.shelfmark.compat.broker;

import dev.shelfmark.compat.remote.StorageControl;
import dev.shelfmark.servers.ChildProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.Awaitility;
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
        return process().pid();
    }

    /** Where Kafka keeps the partitions. */
    public Path data() {
        return directory.resolve("data");
    }

    /** The base offsets of a partition's local segments that are not marked for deletion, ascending. */
    public List<Long> baseOffsets(TopicPartition partition) {
        return FileTrees.names(data().resolve(partition.toString())).stream()
                .filter(name -> name.endsWith(".log"))
                .map(name -> Long.parseLong(name.replace(".log", "")))
                .toList();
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
        earlierStarts = logLines(STARTED).size();
        process = runtime.start(toString(), propertiesFile(), log());
    }

    /**
     * Sends SIGTERM for a controlled shutdown.
     *
     * @throws IllegalStateException if it takes too long or leaves no clean-shutdown marker
     */
    public void stop() {
        if (!process().terminate(STOP_LIMIT)) {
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
        process().kill();
    }

    /** Sends SIGSTOP, so that the process appears to hang. */
    public void pause() {
        process().signal("STOP");
    }

    /** Sends SIGCONT. */
    public void resume() {
        process().signal("CONT");
    }

    /** Makes the JVM write a thread dump to the log, and returns the names of the threads in it. */
    public List<String> threadNames() {
        process().signal("QUIT");
        Awaitility.await("the end of the thread dump")
                .until(() -> !logLines("JNI global refs").isEmpty());
        return logLines(" prio=").stream()
                .filter(line -> line.startsWith("\""))
                .map(line -> line.substring(1, line.lastIndexOf('"')))
                .toList();
    }

    void format(String clusterId) {
        writeProperties();
        ChildProcess.run(directory.resolve("format.log"), runtime.format(clusterId, propertiesFile()));
    }

    /** Whether the current process has finished starting. Fails with the tail of the log if it has exited. */
    boolean started() {
        if (!alive()) {
            throw new IllegalStateException(this + " has ended:\n" + logTail());
        }
        return logLines(STARTED).size() > earlierStarts;
    }

    String logTail() {
        List<String> lines = logLines("");
        return String.join("\n", lines.subList(Math.max(0, lines.size() - TAIL), lines.size()));
    }

    /** Returns the log lines that contain a text. */
    public List<String> logLines(String text) {
        String output = process != null && Files.exists(log()) ? process.output() : "";
        return output.lines().filter(line -> line.contains(text)).toList();
    }

    private ChildProcess process() {
        if (process == null) {
            throw new IllegalStateException(this + " was never started");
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
