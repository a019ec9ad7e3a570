package dev.shelfmark.tool.migrate.brokerfile;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.text.TextFiles;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.shared.Obstacle.Kind;
import dev.shelfmark.tool.migrate.strimzi.KafkaResource;
import dev.shelfmark.tool.migrate.strimzi.ManifestChange;
import dev.shelfmark.tool.migrate.strimzi.Manifests;
import dev.shelfmark.tool.support.cli.ConfigFile;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.stream.Stream;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigTransformer;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The settings with which a broker is going to be started. They come from its {@code server.properties}, or from the
 * new version of Strimzi's resource.
 *
 * @param settings the file's settings, whose placeholders are not resolved yet
 * @param change null for a properties file
 * @param resolvesPlaceholders true only if the command has the broker's own access. Otherwise, whoever can change the
 *     file could make the command read the operator's secrets
 */
public record BrokerFile(
        Path path, Map<String, String> settings, @Nullable ManifestChange change, boolean resolvesPlaceholders) {

    static final String PREFIX = "remote.log.metadata.manager.impl.prefix";

    private static final String PROVIDERS = AbstractConfig.CONFIG_PROVIDERS_CONFIG;

    /** Reads a file exactly as Kafka does. Its placeholders will never be resolved. */
    public static BrokerFile read(Path path) {
        try {
            byte[] content = TextFiles.bytes(path, TextFiles.SMALL);
            return new BrokerFile(path, Utils.propsToStringMap(TextFiles.brokerProperties(content)), null, false);
        } catch (IOException e) {
            throw CommandException.usage("the file " + path + " cannot be read: " + FileErrors.reason(e), e);
        }
    }

    /** Returns the file for a command that runs as Kafka's user. */
    public BrokerFile resolvingPlaceholders() {
        return new BrokerFile(path, settings, change, true);
    }

    /** Returns the settings of a resource, for a command whose pod has the brokers' volumes. */
    public static BrokerFile ofResource(Manifests file, KafkaResource running) {
        ManifestChange change = new ManifestChange(file, running);
        return new BrokerFile(file.path(), change.settings(), change, true);
    }

    /** Returns the placeholders in some values, apart from those whose provider the file does not declare. */
    Stream<MatchResult> placeholders(Collection<String> values) {
        List<String> declared = split(settings.getOrDefault(PROVIDERS, "")).toList();
        return values.stream()
                .flatMap(value ->
                        ConfigTransformer.DEFAULT_PATTERN.matcher(value).results())
                .filter(found -> declared.contains(found.group(1)));
    }

    private static Stream<String> split(String list) {
        return Stream.of(list.split(",", -1)).map(String::trim);
    }

    /** Whether some of these values have a placeholder, so that only the broker knows them. */
    boolean hidesAnyOf(Collection<String> values) {
        return !resolvesPlaceholders && placeholders(values).findAny().isPresent();
    }

    /** Returns the files that Kafka's providers would read. The provider for directories takes the key as the name. */
    Stream<Path> filesInPlaceholders() {
        return placeholders(settings.values())
                .filter(found -> !Objects.requireNonNullElse(found.group(3), "").isEmpty())
                .map(found -> Files.isDirectory(Path.of(found.group(3)))
                        ? Path.of(found.group(3), found.group(4))
                        : Path.of(found.group(3)));
    }

    private Map<String, String> resolve(Map<String, String> wanted) {
        return resolvesPlaceholders ? new ConfigFile(path.toString(), settings).resolve(wanted) : wanted;
    }

    /** Returns a setting, or an empty string if it is not set. */
    String get(String key) {
        return resolve(Map.of(key, settings.getOrDefault(key, "")))
                .getOrDefault(key, "")
                .trim();
    }

    /** Returns the prefix of the settings that the broker passes to the plugin. */
    String prefix() {
        String prefix = get(PREFIX);
        return prefix.isEmpty() ? RlmmConfig.BROKER_PREFIX : prefix;
    }

    /** Returns the settings that the broker passes to the plugin, without the prefix and with their placeholders. */
    Map<String, String> prefixed() {
        return Utils.entriesWithPrefix(settings, prefix());
    }

    /** Returns the part of {@link #prefixed} that is meant for the plugin itself. */
    Map<String, String> ownSettings() {
        Map<String, String> own = new TreeMap<>(prefixed());
        // The plugin does not validate the settings of Kafka's own manager.
        own.keySet().removeIf(key -> key.startsWith("remote.log.metadata."));
        return own;
    }

    /** Returns the settings as the plugin gets them, except for the settings of Kafka's own manager. */
    Map<String, String> forPlugin(String clusterId) {
        Map<String, String> given = new TreeMap<>(resolve(ownSettings()));
        // Kafka's parser would start any providers that are declared behind the prefix.
        given.remove(PROVIDERS);
        given.put("cluster.id", clusterId);
        given.put("node.id", Integer.toString(brokerId().orElse(0)));
        if (resolvesPlaceholders) {
            given.put("log.dir", logDirectories().get(0).toString());
        }
        return given;
    }

    /** Returns the broker's id; empty if the file has no numeric id, for example because it is a template. */
    public Optional<Integer> brokerId() {
        return Stream.of("node.id", "broker.id")
                .map(key -> settings.getOrDefault(key, "").trim())
                .filter(id -> id.matches("\\d{1,9}"))
                .map(Integer::valueOf)
                .findFirst();
    }

    /** Returns the log directories, or Kafka's default if the file names none. */
    public List<Path> logDirectories() {
        List<Path> named = split(get(settings.containsKey("log.dirs") ? "log.dirs" : "log.dir"))
                .filter(name -> !name.isEmpty())
                .map(name -> Path.of(name).normalize())
                .toList();
        return named.isEmpty() ? List.of(Path.of("/tmp/kafka-logs")) : named;
    }

    /** Returns an error in this file. */
    public Obstacle wrong(String problem, String cure) {
        return Obstacle.error(Kind.BROKER_SETTING, this + ": " + problem, cure);
    }

    /** Returns the warning that something about this file was not tested. */
    public Obstacle notTried(String problem, String cure) {
        return Obstacle.warning(Kind.NOT_TRIED, this + ": " + problem, cure);
    }

    /** Returns only the path, because the settings may contain secrets. */
    @Override
    public String toString() {
        return path.toString();
    }
}
