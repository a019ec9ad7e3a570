package dev.shelfmark.tool.storage.reader;

import dev.shelfmark.tool.support.cli.ConfigFile;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.Secrets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.utils.internals.ChildFirstClassLoader;
import org.apache.kafka.server.log.remote.storage.RemoteLogManagerConfig;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;

/**
 * The cluster's RemoteStorageManager, loaded from a broker's settings in the same way as the broker would load it. The
 * separate JVM that writes a restored cluster's directories also uses this class, so it must not depend on any library
 * that Kafka does not ship.
 */
public final class StoragePlugin {

    /**
     * We drop the settings with this prefix, because Aiven's plugin empties its disk cache when it starts, and a
     * running broker may be using that directory.
     */
    private static final String CHUNK_CACHE = "fetch.chunk.cache.";

    private static final Pattern SECRET_SETTING =
            Pattern.compile("secret|password|token|credentials\\.json|(account|access)\\.key|connection\\.string");
    private static final Pattern MISSING_KAFKA_CLASS =
            Pattern.compile("(ClassNotFoundException|NoClassDefFoundError): org.apache.kafka.");
    private static final int LONGEST_REASON = 500;

    private final RemoteStorageManager manager;
    private final ClassLoader classLoader;
    private final Map<String, Object> settings;

    private StoragePlugin(RemoteStorageManager manager, ClassLoader classLoader, Map<String, Object> settings) {
        this.manager = manager;
        this.classLoader = classLoader;
        this.settings = settings;
    }

    /**
     * Loads and configures the plugin.
     *
     * @param file the name of the broker's file, for messages
     * @param broker the contents of that file, with placeholders not yet resolved
     * @throws CommandException if the file names no plugin, or the plugin does not start
     */
    public static StoragePlugin start(String file, Map<String, String> broker) {
        RemoteLogManagerConfig config = resolve(file, broker);
        Map<String, Object> settings = new HashMap<>(config.remoteStorageManagerProps());
        settings.keySet().removeIf(key -> key.startsWith(CHUNK_CACHE));
        String id = broker.getOrDefault("node.id", broker.getOrDefault("broker.id", ""))
                .strip();
        int nodeId = id.matches("\\d{1,9}") ? Integer.parseInt(id) : 0;
        settings.put("broker.id", nodeId);
        settings.put("node.id", nodeId);

        ClassLoader loader = classLoader(Objects.requireNonNullElse(config.remoteStorageManagerClassPath(), ""));
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        Thread.currentThread().setContextClassLoader(loader);
        try {
            RemoteStorageManager manager = loader.loadClass(config.remoteStorageManagerClassName())
                    .asSubclass(RemoteStorageManager.class)
                    .getConstructor()
                    .newInstance();
            manager.configure(settings);
            return new StoragePlugin(manager, loader, settings);
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            Throwable safe = withoutSecrets(e, settings);
            throw CommandException.usage(
                    "cannot start the RemoteStorageManager of " + file + ": " + safe.getMessage() + "; " + cure(safe),
                    safe);
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }

    /**
     * Returns advice for a plugin that does not start. If a Kafka class is missing, moving to another machine would not
     * help, because the command bundles its own release of Kafka.
     */
    private static String cure(Throwable failure) {
        return MISSING_KAFKA_CLASS.matcher(String.valueOf(failure.getMessage())).find()
                ? "this command's release of Kafka lacks that class, so name a jar that has it, for example from the"
                        + " broker's libs directory, in the environment variable CLASSPATH"
                : "run this command on a machine that is set up like that broker, with the plugin's jars in"
                        + " remote.log.storage.manager.class.path, and as a user who can read those jars and the"
                        + " files that the plugin's settings name";
    }

    /**
     * Returns the settings that a broker passes to its plugin, without their prefix. They may hold secrets.
     *
     * @throws CommandException if the file names no plugin, or its placeholders cannot be resolved
     */
    public static Map<String, Object> settings(String file, Map<String, String> broker) {
        return resolve(file, broker).remoteStorageManagerProps();
    }

    private static RemoteLogManagerConfig resolve(String file, Map<String, String> broker) {
        if (broker.getOrDefault(RemoteLogManagerConfig.REMOTE_STORAGE_MANAGER_CLASS_NAME_PROP, "")
                .isBlank()) {
            throw CommandException.usage(
                    file + " does not set remote.log.storage.manager.class.name; give a broker's server.properties");
        }
        Map<String, String> settings = resolveOwnSettings(new ConfigFile(file, broker), broker);
        try {
            return new RemoteLogManagerConfig(new AbstractConfig(RemoteLogManagerConfig.configDef(), settings, false));
        } catch (RuntimeException e) {
            Throwable safe = withoutSecrets(e, settings);
            throw CommandException.usage("cannot read the settings in " + file + ": " + safe.getMessage(), safe);
        }
    }

    /**
     * Resolves only the plugin's settings, because the others may use config providers that exist only on the broker.
     */
    private static Map<String, String> resolveOwnSettings(ConfigFile file, Map<String, String> broker) {
        String prefixKey = RemoteLogManagerConfig.REMOTE_STORAGE_MANAGER_CONFIG_PREFIX_PROP;
        String prefix = file.resolve(
                prefixKey,
                broker.getOrDefault(prefixKey, RemoteLogManagerConfig.DEFAULT_REMOTE_STORAGE_MANAGER_CONFIG_PREFIX));
        Map<String, String> own = new HashMap<>(broker);
        own.keySet().removeIf(key -> !key.startsWith(prefix) && !key.startsWith("remote.log.storage.manager."));
        return file.resolve(own);
    }

    private static ClassLoader classLoader(String classPath) {
        ClassLoader own = StoragePlugin.class.getClassLoader();
        return classPath.isBlank() ? own : new ChildFirstClassLoader(classPath, new WithoutCloudClients(own));
    }

    /** Returns the plugin itself. Call it on a thread whose context class loader is {@link #classLoader()}. */
    public RemoteStorageManager manager() {
        return manager;
    }

    /** Returns the loader of the plugin's classes. */
    public ClassLoader classLoader() {
        return classLoader;
    }

    /** Returns the root cause of a plugin's failure, with a single-line message from which secrets are removed. */
    public Throwable withoutSecrets(Throwable failure) {
        return withoutSecrets(failure, settings);
    }

    private static Throwable withoutSecrets(Throwable failure, Map<String, ?> settings) {
        List<Throwable> causes = causes(failure);
        Throwable root = causes.get(causes.size() - 1);
        Secrets secrets = new Secrets(settings.entrySet().stream()
                .filter(setting -> SECRET_SETTING.matcher(setting.getKey()).find())
                .map(setting -> String.valueOf(setting.getValue()))
                .toList());
        String reason = secrets.hide(root.toString()).replaceAll("\\R", " ");
        Throwable safe = new Exception(reason.substring(0, Math.min(reason.length(), LONGEST_REASON)));
        safe.setStackTrace(root.getStackTrace());
        return safe;
    }

    /** Returns a failure and its causes, the root cause last. */
    static List<Throwable> causes(Throwable failure) {
        List<Throwable> causes = new ArrayList<>();
        for (Throwable cause = failure; cause != null && !causes.contains(cause); cause = cause.getCause()) {
            causes.add(cause);
        }
        return causes;
    }
}
