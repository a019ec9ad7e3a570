package dev.shelfmark.config;

import static org.apache.kafka.common.config.ConfigDef.Importance.HIGH;
import static org.apache.kafka.common.config.ConfigDef.Importance.LOW;
import static org.apache.kafka.common.config.ConfigDef.Importance.MEDIUM;
import static org.apache.kafka.common.config.ConfigDef.Range.atLeast;
import static org.apache.kafka.common.config.ConfigDef.Range.between;
import static org.apache.kafka.common.config.ConfigDef.Type.BOOLEAN;
import static org.apache.kafka.common.config.ConfigDef.Type.INT;
import static org.apache.kafka.common.config.ConfigDef.Type.LONG;
import static org.apache.kafka.common.config.ConfigDef.Type.STRING;

import dev.shelfmark.catalogue.CatalogueSettings;
import dev.shelfmark.kafka.Placeholders;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.text.NearestName;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;

/**
 * The settings of the plugin and of its store. The broker has already removed the prefix {@code rlmm.config.}. Unknown
 * settings are rejected.
 */
public final class RlmmConfig {

    /** The prefix that the broker removes by default. */
    public static final String BROKER_PREFIX = "rlmm.config.";

    public static final String STORE = "store";
    public static final String WRITE_TIMEOUT_MS = "write.timeout.ms";
    public static final String WRITE_THREADS = "write.threads";
    public static final String CACHE_MAX_SEGMENTS = "cache.max.segments";
    public static final String CACHE_LEADER_MAX_STALENESS_MS = "cache.leader.max.staleness.ms";
    public static final String CACHE_OUTAGE_MAX_STALENESS_MS = "cache.outage.max.staleness.ms";
    public static final String CLUSTER_STATE_POLL_MS = "cluster.state.poll.ms";
    public static final String STATE_DIRECTORY = "state.directory";
    public static final String RETENTION_PROTECTION_ENABLE = "retention.protection.enable";

    public static final String MIGRATION_LEASE_MS = "migration.lease.ms";

    public static final String PURGE_INTERVAL_MS = "purge.interval.ms";
    public static final String CLOSE_TIMEOUT_MS = "close.timeout.ms";

    /** Settings that the broker passes to every metadata manager. */
    private static final Set<String> FROM_BROKER = Set.of("broker.id", "node.id", "log.dir", "cluster.id");

    /**
     * The prefix that marks a setting for Kafka's own manager. We do not validate these settings, because only a
     * migration or a rollback needs them.
     */
    private static final String TOPIC_BASED_PREFIX = "remote.log.metadata.";

    /**
     * The minimum lease of a ready cluster. It is longer than a slow poll followed by a slow heartbeat, so that
     * slowness alone does not pause tiered storage.
     */
    private static final Duration MIN_LEASE = Duration.ofSeconds(30);

    private static final long DAY_MS = 24L * 60 * 60 * 1000;
    /** A hundred years. */
    private static final long MAX_MS = 36_500 * DAY_MS;

    private final AbstractConfig values;
    private final StoreProvider provider;
    private final Map<String, Object> storeValues;
    private final String clusterId;
    private final int brokerId;
    private final Path logDirectory;
    private final Path stateDirectory;

    /**
     * Reads and checks the settings.
     *
     * @param given the settings that the broker passes to {@code configure}
     * @param stores the class loader in which to look for stores
     * @throws ConfigException if a setting is invalid; the message names it and says what is allowed
     */
    public RlmmConfig(Map<String, ?> given, ClassLoader stores) {
        this(given, storesIn(stores));
    }

    /** Reads and checks the settings, which must name one of the given stores. */
    public RlmmConfig(Map<String, ?> given, Iterable<StoreProvider> stores) {
        values = new AbstractConfig(configDef(), given, false);
        provider = provider(values.getString(STORE), stores);
        rejectUnknownKeys(given.keySet(), provider);
        Placeholders.refuseUnresolved(given, BROKER_PREFIX);
        storeValues = provider.configDef().parse(given);
        clusterId = requireBrokerSetting(given, "cluster.id");
        brokerId =
                Integer.parseInt(requireBrokerSetting(given, given.containsKey("node.id") ? "node.id" : "broker.id"));
        logDirectory = directory("log.dir", Objects.toString(given.get("log.dir"), ""));
        String named = values.getString(STATE_DIRECTORY);
        stateDirectory = named.isEmpty() ? logDirectory : directory(STATE_DIRECTORY, named);
    }

    /** Returns the definitions of the plugin's own settings. The store defines its own. */
    public static ConfigDef configDef() {
        return new ConfigDef()
                .define(
                        STORE,
                        STRING,
                        ConfigDef.NO_DEFAULT_VALUE,
                        new ConfigDef.NonEmptyString(),
                        HIGH,
                        "Where the catalogue is kept: the name of a store on the class path, jdbc (PostgreSQL, recommended) or dynamodb (experimental).")
                .define(
                        WRITE_TIMEOUT_MS,
                        LONG,
                        30_000L,
                        atLeastMs(100),
                        MEDIUM,
                        "How long a write about an uploaded or deleted segment may take, in milliseconds, retries "
                                + "included. After that the write fails, and the broker tries again with its next "
                                + "task.")
                .define(
                        WRITE_THREADS,
                        INT,
                        4,
                        between(1, 64),
                        LOW,
                        "How many threads write to the store. A thread writes all of a partition's waiting changes in one commit. There is no benefit in having more threads than the store has connections.")
                .define(
                        CACHE_MAX_SEGMENTS,
                        LONG,
                        1_000_000L,
                        atLeast(1_000),
                        HIGH,
                        "The maximum number of segments held in memory, at about 88 bytes each plus custom metadata. It should cover all partitions that this broker leads, because Kafka lists their segments every 30 seconds, and a partition that does not fit is read from the store each time.")
                .define(
                        CACHE_LEADER_MAX_STALENESS_MS,
                        LONG,
                        5_000L,
                        atLeastMs(0),
                        MEDIUM,
                        "How long a partition that this broker leads is answered from memory without asking the store "
                                + "whether something changed, in milliseconds. The broker sees its own changes at once, so this only limits how long a former leader can give outdated answers.")
                .define(
                        CACHE_OUTAGE_MAX_STALENESS_MS,
                        LONG,
                        300_000L,
                        atLeastMs(0),
                        MEDIUM,
                        "How long the broker relies on the state of its cluster, and on what it has in memory, while the "
                                + "store cannot be reached, in milliseconds. Unless you set this, a leader goes on "
                                + "serving consumers from memory after that time, for as long as the outage lasts. If you "
                                + "set it, even to its default, their reads of tiered data fail from then on.")
                .define(
                        CLUSTER_STATE_POLL_MS,
                        LONG,
                        5_000L,
                        between(100, 60_000),
                        LOW,
                        "How often the broker reads the state of its cluster from the store, in milliseconds. While the cluster is not ready, the broker reads the state at least once a second.")
                .define(
                        STATE_DIRECTORY,
                        STRING,
                        "",
                        LOW,
                        "The directory for the journal, from which the broker replays commits that the database has lost, and for its notes of replicas that are joining. The journal takes about 50 MiB at most. Each broker needs a directory of its own, on a disk that survives restarts. The directory is created if necessary, and must not be a subdirectory of a log directory. If this is empty, the broker uses its first log directory.")
                .define(
                        RETENTION_PROTECTION_ENABLE,
                        BOOLEAN,
                        true,
                        LOW,
                        "Whether the plugin leaves segments out of the lists that Kafka's retention gets, so that `retention.bytes` deletes no more than it should, for example while deletions fail. If this is false, retention gets its lists unchanged, as with Kafka's own manager, Kafka's task for uploads sees second copies of expired records too, and `shelfmark check` prints a note. Restoring a database backup can then lose records, unless you first lift `retention.bytes` (docs/guides/recovery.md). A leader that is cut off from Kafka then goes on deleting, too, and one that has returned with an empty disk deletes all tiered records of its partitions. Joins are no longer noted or reported, and a late leader deletes tiered records at once, so replace any late replicas first (docs/guides/late-replicas.md).")
                .define(
                        MIGRATION_LEASE_MS,
                        LONG,
                        10_000L,
                        between(2_000, 60_000),
                        LOW,
                        "During a migration or a rollback: how long this broker relies on the state of its cluster after it "
                                + "last read it, in milliseconds. If the store is unreachable for longer, reads of "
                                + "tiered data and writes fail until it is back.")
                .define(
                        Retention.DELETED_SEGMENTS_SETTING,
                        LONG,
                        7 * DAY_MS,
                        atLeastMs(60_000),
                        MEDIUM,
                        "How long the record of a deleted segment is kept for audits, in milliseconds.")
                .define(
                        Retention.HISTORY_SETTING,
                        LONG,
                        7 * DAY_MS,
                        atLeastMs(0),
                        MEDIUM,
                        "How long the history of state changes is kept for `shelfmark history`, in milliseconds. The history records when each segment or partition changed its state, and which broker changed it. 0 turns the history off. A new value applies only to changes that are written from then on.")
                .define(
                        PURGE_INTERVAL_MS,
                        LONG,
                        600_000L,
                        atLeastMs(1_000),
                        LOW,
                        "How often the broker removes expired records of deleted segments and expired history, in "
                                + "milliseconds. The brokers of a cluster share the work.")
                .define(
                        CLOSE_TIMEOUT_MS,
                        LONG,
                        10_000L,
                        atLeastMs(0),
                        LOW,
                        "How long a shutdown waits for writes in progress, in milliseconds.");
    }

    /**
     * Returns the allowed range of a duration. The upper limit prevents overflows when the duration is converted to
     * nanoseconds.
     */
    private static ConfigDef.Range atLeastMs(long minMs) {
        return between(minMs, MAX_MS);
    }

    /**
     * Returns the directory that a setting names. If the setting is empty, returns a placeholder path that does not
     * exist.
     */
    private static Path directory(String key, String name) {
        try {
            return Path.of(name.isEmpty() ? "no-directory-given" : name);
        } catch (InvalidPathException e) {
            throw new ConfigException(key, name, "is not a valid path: " + e.getMessage());
        }
    }

    private static Iterable<StoreProvider> storesIn(ClassLoader loader) {
        DuplicateJarCheck.require(loader);
        return ServiceLoader.load(StoreProvider.class, loader);
    }

    private static StoreProvider provider(String name, Iterable<StoreProvider> stores) {
        List<String> found = new ArrayList<>();
        for (StoreProvider provider : stores) {
            if (provider.name().equals(name)) {
                return provider;
            }
            found.add(provider.name());
        }
        throw new ConfigException(
                STORE,
                name,
                found.isEmpty()
                        ? "there is no store on the class path; point remote.log.metadata.manager.class.path at the"
                                + " plugin's directory"
                        : "the stores on the class path are: " + String.join(", ", found));
    }

    /** Whether the plugin accepts a setting, given without the prefix, if it runs with this store. */
    public static boolean isKnown(String key, StoreProvider store) {
        return isKnown(key, names(store));
    }

    private static boolean isKnown(String key, Set<String> names) {
        return names.contains(key) || FROM_BROKER.contains(key) || key.startsWith(TOPIC_BASED_PREFIX);
    }

    private static Set<String> names(StoreProvider store) {
        Set<String> names = new TreeSet<>(configDef().names());
        names.addAll(store.configDef().names());
        return names;
    }

    /** Throws a {@link ConfigException} for the first setting that is not {@linkplain #isKnown known}. */
    public static void rejectUnknownKeys(Set<String> given, StoreProvider store) {
        Set<String> known = names(store);
        for (String key : new TreeSet<>(given)) {
            if (!isKnown(key, known)) {
                throw new ConfigException("Unknown setting " + BROKER_PREFIX + key + ": "
                        + NearestName.of(key, known)
                                .map(nearest -> "the closest known setting is " + BROKER_PREFIX + nearest)
                                .orElse("the settings are: " + String.join(", ", known)));
            }
        }
    }

    private static String requireBrokerSetting(Map<String, ?> given, String key) {
        Object value = given.get(key);
        if (value == null || value.toString().isEmpty()) {
            throw new ConfigException(key + " is missing, although a broker normally passes it to its plugins");
        }
        return value.toString();
    }

    public StoreProvider provider() {
        return provider;
    }

    public Map<String, Object> storeValues() {
        return storeValues;
    }

    /**
     * Returns the settings for Kafka's own manager. The plugin's settings are left out, because that manager might log
     * them.
     */
    public Map<String, Object> topicBasedValues() {
        Map<String, Object> given = new HashMap<>(values.originals());
        given.keySet().removeIf(key -> !key.startsWith(TOPIC_BASED_PREFIX) && !FROM_BROKER.contains(key));
        return Map.copyOf(given);
    }

    /** Returns how often to read the state of a ready cluster. */
    public Duration clusterStatePoll() {
        return duration(CLUSTER_STATE_POLL_MS);
    }

    /**
     * Returns how long this broker relies on a poll that found the cluster ready. The lease lasts at least as long as
     * the cache may answer during an outage.
     */
    public Duration longLease() {
        Duration outage = Collections.max(List.of(duration(CACHE_OUTAGE_MAX_STALENESS_MS), MIN_LEASE));
        return outage.plus(clusterStatePoll());
    }

    /**
     * Returns for how long a leader may serve consumers from memory during an outage. There is no limit in practice
     * unless the operator has set one.
     */
    public Duration outageReadLimit() {
        return values.originals().containsKey(CACHE_OUTAGE_MAX_STALENESS_MS)
                ? duration(CACHE_OUTAGE_MAX_STALENESS_MS)
                : Duration.ofMillis(MAX_MS);
    }

    /** Returns how long this broker relies on a poll that found a migration or a rollback under way. */
    public Duration shortLease() {
        return duration(MIGRATION_LEASE_MS);
    }

    /** Returns the id of the Kafka cluster, which the broker passes to its plugins. */
    public String clusterId() {
        return clusterId;
    }

    public int brokerId() {
        return brokerId;
    }

    /** Returns the broker's first log directory; it may not exist. */
    public Path logDirectory() {
        return logDirectory;
    }

    /** Returns the directory for this broker's own files; it may not exist. */
    public Path stateDirectory() {
        return stateDirectory;
    }

    /** Returns the error for a {@link #stateDirectory} that is a subdirectory of this log directory. */
    public ConfigException stateDirectoryInside(Path logs) {
        return new ConfigException(
                STATE_DIRECTORY,
                stateDirectory.toString(),
                "it is inside the log directory " + logs + ", where Kafka would take it for a partition and fail to"
                        + " start. Name a directory elsewhere, or the log directory itself");
    }

    /** Returns how many partitions may be written at the same time. */
    public int writeThreads() {
        return values.getInt(WRITE_THREADS);
    }

    /** Whether retention's lists may be shortened to protect records. */
    public boolean protectsRetention() {
        return values.getBoolean(RETENTION_PROTECTION_ENABLE);
    }

    /** Returns the value of a setting whose name ends in {@code .ms}. */
    public Duration duration(String key) {
        return Duration.ofMillis(values.getLong(key));
    }

    /** Returns how long the records of deleted segments and the history are kept. */
    public Retention retention() {
        return new Retention(duration(Retention.DELETED_SEGMENTS_SETTING), duration(Retention.HISTORY_SETTING));
    }

    /** Returns the cache's size and staleness limits. */
    public CatalogueSettings catalogueSettings() {
        return new CatalogueSettings(
                values.getLong(CACHE_MAX_SEGMENTS),
                duration(CACHE_LEADER_MAX_STALENESS_MS),
                CatalogueSettings.defaults().followerMaxStaleness(),
                duration(CACHE_OUTAGE_MAX_STALENESS_MS),
                CatalogueSettings.defaults().readTimeout());
    }
}
