package dev.shelfmark.tool.migrate.brokerfile;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.tool.migrate.shared.BrokerInstructions;
import dev.shelfmark.tool.migrate.strimzi.KafkaResource;
import dev.shelfmark.tool.migrate.strimzi.ManifestChange;
import dev.shelfmark.tool.migrate.strimzi.Manifests;
import dev.shelfmark.tool.support.cli.ConfigFile;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigTransformer;
import org.apache.kafka.common.config.provider.DirectoryConfigProvider;
import org.apache.kafka.common.config.provider.EnvVarConfigProvider;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The settings with which a broker is going to be restarted. They come from its {@code server.properties}, or from
 * the new version of Strimzi's resource.
 *
 * @param settings the file's settings, whose placeholders are not resolved yet
 * @param change null for a properties file
 * @param distrust who else can change the file, or a file in one of its placeholders; null if nobody can. The
 *     placeholders of a distrusted file are never resolved
 */
public record BrokerFile(
        Path path,
        Map<String, String> settings,
        @Nullable ManifestChange change,
        @Nullable String distrust) {

    /** Where systemd puts a service's credentials, and only while that service runs. */
    static final String SERVICE_CREDENTIALS = "/run/credentials/";

    private static final String PROVIDERS = AbstractConfig.CONFIG_PROVIDERS_CONFIG;
    private static final List<String> READERS_OF_FILES =
            List.of(FileConfigProvider.class.getName(), DirectoryConfigProvider.class.getName());

    /** A placeholder such as {@code ${file:/etc/kafka/secrets:password}}, whose path may be empty. */
    private record Placeholder(String provider, String path, String key) {

        /** Returns the file that one of Kafka's providers would read. That for directories takes the key as its name. */
        Optional<Path> file() {
            return Optional.of(path)
                    .filter(name -> !name.isEmpty())
                    .map(name -> Files.isDirectory(Path.of(name)) ? Path.of(name, key) : Path.of(name));
        }
    }

    public static BrokerFile read(Path path, TrustedFiles trusted) {
        Optional<String> ofFile = trusted.objectionTo(path);
        Map<String, String> settings = properties(path);
        Optional<String> distrust = ofFile.or(() -> placeholders(settings, settings.values())
                .flatMap(placeholder -> placeholder.file().flatMap(trusted::objectionTo).stream())
                .findFirst());
        return new BrokerFile(path, settings, null, distrust.orElse(null));
    }

    private static Map<String, String> properties(Path path) {
        return Utils.propsToStringMap(ConfigFile.properties(path));
    }

    public static BrokerFile ofResource(Manifests file, KafkaResource running) {
        ManifestChange change = new ManifestChange(file, running);
        return new BrokerFile(file.path(), change.settings(), change, null);
    }

    /** Returns the placeholders in some values, apart from those whose provider the file does not declare. */
    private static Stream<Placeholder> placeholders(Map<String, String> settings, Collection<String> values) {
        List<String> declared = Stream.of(settings.getOrDefault(PROVIDERS, "").split(",", -1))
                .map(String::trim)
                .toList();
        return values.stream()
                .flatMap(value ->
                        ConfigTransformer.DEFAULT_PATTERN.matcher(value).results())
                .map(found ->
                        new Placeholder(found.group(1), Objects.requireNonNullElse(found.group(3), ""), found.group(4)))
                .filter(placeholder -> declared.contains(placeholder.provider()));
    }

    /** Says why this command cannot tell what some of the file's values will be on the broker. */
    Optional<String> whyUnknown(Collection<String> values) {
        if (change != null) {
            return Optional.empty();
        }
        return placeholders(settings, values)
                .flatMap(placeholder -> Optional.ofNullable(distrust).or(() -> onlyInService(placeholder)).stream())
                .findFirst();
    }

    private Optional<String> onlyInService(Placeholder placeholder) {
        String provider = settings.getOrDefault(PROVIDERS + "." + placeholder.provider() + ".class", "")
                .trim();
        if (READERS_OF_FILES.contains(provider) && !Path.of(placeholder.path()).isAbsolute()) {
            return Optional.of("the path in a placeholder is relative to the broker's working directory");
        }
        if (provider.equals(EnvVarConfigProvider.class.getName())) {
            return Optional.of(
                    "this command cannot see the variable " + placeholder.key() + " of the broker's service");
        }
        return Optional.of(placeholder.path())
                .filter(name -> name.startsWith(SERVICE_CREDENTIALS))
                .map(name -> "only the broker's service has " + name);
    }

    private Map<String, String> resolve(Map<String, String> wanted) {
        return distrust == null ? new ConfigFile(path.toString(), settings).resolve(wanted) : wanted;
    }

    /** Returns a setting with its placeholders resolved, or an empty string if it is not set. */
    String get(String key) {
        return resolve(Map.of(key, settings.getOrDefault(key, "")))
                .getOrDefault(key, "")
                .trim();
    }

    /** Returns the prefix of the settings that the broker passes to the plugin. */
    String prefix() {
        String prefix = get("remote.log.metadata.manager.impl.prefix");
        return prefix.isEmpty() ? RlmmConfig.BROKER_PREFIX : prefix;
    }

    /**
     * Returns the settings that the broker passes to the plugin, with the prefix removed and the placeholders still
     * unresolved.
     */
    Map<String, String> prefixed() {
        return Utils.entriesWithPrefix(settings, prefix());
    }

    /** Returns the settings as the plugin gets them, except for the settings of Kafka's own manager. */
    Map<String, String> forPlugin(String clusterId) {
        Map<String, String> given = new TreeMap<>(resolve(ownSettings()));
        // Kafka's parser would start any providers that are declared behind the prefix. The plugin rejects their
        // classes as unknown settings anyway.
        given.remove(PROVIDERS);
        given.put("cluster.id", clusterId);
        given.put("node.id", Integer.toString(brokerId().orElse(0)));
        return given;
    }

    /** Returns the part of {@link #prefixed} that is meant for the plugin itself. */
    Map<String, String> ownSettings() {
        Map<String, String> own = new TreeMap<>(prefixed());
        // The plugin does not validate the settings of Kafka's own manager, and their placeholders may refer to secrets
        // that exist only on the broker.
        own.keySet().removeIf(key -> key.startsWith("remote.log.metadata."));
        return own;
    }

    /** Returns the broker's id; empty if the file has no numeric id, for example because it is a template. */
    Optional<Integer> brokerId() {
        return brokerId(settings);
    }

    private static Optional<Integer> brokerId(Map<String, String> settings) {
        return Stream.of("node.id", "broker.id")
                .map(key -> settings.getOrDefault(key, "").trim())
                .filter(id -> id.matches("\\d{1,9}"))
                .map(Integer::valueOf)
                .findFirst();
    }

    /**
     * Whether the command runs on the broker's host, or in a pod with the broker's volumes. Only then can we expect the
     * paths in the file to exist.
     */
    boolean isOnItsBroker() {
        return change != null || localLogDirectory().isPresent();
    }

    List<Path> logDirectories() {
        return Stream.of(settings.getOrDefault("log.dirs", settings.getOrDefault("log.dir", ""))
                        .split(",", -1))
                .filter(name -> !name.isBlank())
                .map(name -> Path.of(name.trim()).normalize())
                .toList();
    }

    /** Returns the broker's first log directory; empty if that directory is not on the local host. */
    Optional<Path> localLogDirectory() {
        return logDirectories().stream().findFirst().filter(first -> {
            Path meta = first.resolve("meta.properties");
            return Files.exists(meta) && !isOfAnotherBroker(meta);
        });
    }

    /**
     * Whether a log directory belongs to a broker other than the one that this file configures. Brokers usually have
     * identical paths, so we cannot tell from the path alone.
     */
    private boolean isOfAnotherBroker(Path meta) {
        Optional<Integer> local = Files.isReadable(meta) ? brokerId(properties(meta)) : Optional.empty();
        return local.isPresent() && brokerId().isPresent() && !local.equals(brokerId());
    }

    /** Returns the existing files that the settings of the plugin and of Kafka's own manager name. */
    List<Path> namedFiles() {
        return pathsIn(prefixed()).stream().filter(Files::isRegularFile).toList();
    }

    /** Returns the files that a test of the broker's login may have to read, whether or not they exist. */
    List<Path> loginFiles() {
        Map<String, String> own = ownSettings();
        own.remove(RlmmConfig.STATE_DIRECTORY);
        return pathsIn(own);
    }

    /**
     * Returns the absolute paths in settings, where they can be a whole value, a parameter of a URL, or part of a
     * placeholder such as {@code ${file:/etc/kafka/secrets:password}}.
     */
    private static List<Path> pathsIn(Map<String, String> settings) {
        return settings.values().stream()
                .flatMap(value -> Stream.of(value.split("[=&:]")))
                .flatMap(BrokerFile::absolutePath)
                .filter(named -> !named.startsWith(SERVICE_CREDENTIALS))
                .distinct()
                .sorted()
                .toList();
    }

    /** Returns the class path's entries, without the wildcard with which Kafka lists a directory. */
    List<Path> classPathEntries() {
        return Stream.of(get(BrokerInstructions.CLASS_PATH).split(File.pathSeparator, -1))
                .flatMap(entry -> absolutePath(entry.replaceFirst("\\*$", "")))
                .toList();
    }

    private static Stream<Path> absolutePath(String text) {
        try {
            return Stream.of(Path.of(text.trim())).filter(Path::isAbsolute);
        } catch (InvalidPathException notAPath) {
            return Stream.empty();
        }
    }

    /** Returns only the path, because the settings may contain secrets. */
    @Override
    public String toString() {
        return path.toString();
    }
}
