package dev.shelfmark.tool.support.cli;

import dev.shelfmark.config.RlmmConfig;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;

/**
 * The keys that a configuration file may contain besides the store's. Each one corresponds to a command-line option.
 */
public final class CommandKeys {

    /** The prefix of the Kafka client's settings. */
    static final String CLIENT_PREFIX = "kafka.";

    static final String BOOTSTRAP_SERVERS = CLIENT_PREFIX + "bootstrap.servers";

    public static final String BUCKET = "bucket";
    public static final String BUCKET_PREFIX = "bucket.prefix";
    public static final String BUCKET_ENDPOINT = "bucket.endpoint";
    public static final String BUCKET_REGION = "bucket.s3.region";
    public static final String BUCKET_ADDRESSING = "bucket.s3.addressing";
    public static final String BUCKET_LAYOUT = "bucket.layout";
    public static final String BUCKET_CUSTOM_METADATA = "bucket.aiven.custom.metadata";
    public static final String BROKER_CONFIG = "broker.config";

    /**
     * The value of {@code --bootstrap-server} or {@code --bucket} that means "ignore what the file says, and use none".
     */
    public static final String NONE = "none";

    private static final Set<String> OWN = Set.of(
            BOOTSTRAP_SERVERS,
            BUCKET,
            BUCKET_PREFIX,
            BUCKET_ENDPOINT,
            BUCKET_REGION,
            BUCKET_ADDRESSING,
            BUCKET_LAYOUT,
            BUCKET_CUSTOM_METADATA,
            BROKER_CONFIG);

    /** The prefixes of Kafka's own settings, which may appear alongside the plugin's. */
    private static final List<String> KAFKAS_PREFIXES = List.of("remote.log.", "rsm.config.", "config.providers");

    private static final Pattern LOOKS_LIKE_A_KEY = Pattern.compile("[a-z][a-z0-9._-]*");

    private CommandKeys() {}

    /** Whether a key consists of {@link #CLIENT_PREFIX} and a setting of Kafka's admin client, consumer or producer. */
    static boolean isClientSetting(String key) {
        return key.startsWith(CLIENT_PREFIX) && clientKeys().anyMatch(key::equals);
    }

    private static Stream<String> clientKeys() {
        return Stream.of(AdminClientConfig.configNames(), ConsumerConfig.configNames(), ProducerConfig.configNames())
                .flatMap(Set::stream)
                .map(name -> CLIENT_PREFIX + name);
    }

    /**
     * Fails at the first key that would be ignored, such as a misspelt one. A store's own keys are checked later, when
     * the store is opened.
     *
     * @param file the file's name, for the error message
     * @param prefix the prefix of the plugin's settings in this file, which may be empty
     */
    static void refuseUnknown(String file, Map<String, String> settings, String prefix, List<StoreProvider> providers) {
        Set<String> stores = new TreeSet<>(
                Set.of(settings.getOrDefault(prefix + RlmmConfig.STORE, "").trim()));
        providers.forEach(provider -> stores.add(provider.name()));
        for (String key : new TreeSet<>(settings.keySet())) {
            if (isOwnOrKafkas(key)
                    || (key.startsWith(prefix) && isPluginSetting(key.substring(prefix.length()), stores))) {
                continue;
            }
            if (isPluginSetting(key, stores)) {
                throw CommandException.usage(
                        file + ": the key '" + key + "' would be ignored, because other settings of"
                                + " the plugin have a prefix: write '" + prefix + key + "'");
            }
            throw unknown(file, key, settings.getOrDefault(key, ""), prefix, providers);
        }
    }

    private static boolean isOwnOrKafkas(String key) {
        return OWN.contains(key) || KAFKAS_PREFIXES.stream().anyMatch(key::startsWith) || isClientSetting(key);
    }

    private static boolean isPluginSetting(String key, Set<String> stores) {
        return stores.stream().anyMatch(store -> key.startsWith(store + "."))
                || RlmmConfig.configDef().names().contains(key)
                || key.startsWith("remote.log.");
    }

    private static CommandException unknown(
            String file, String key, String value, String prefix, List<StoreProvider> providers) {
        if (value.isEmpty() || !LOOKS_LIKE_A_KEY.matcher(key).matches()) {
            return CommandException.usage(
                    file + " contains a line that is not a valid setting. The line is not shown, because it may be"
                            + " part of a secret. To continue a value on the next line, end the line with a backslash");
        }
        Set<String> known = new TreeSet<>(OWN);
        RlmmConfig.configDef().names().forEach(name -> known.add(prefix + name));
        clientKeys().forEach(known::add);
        providers.forEach(provider -> provider.configDef().names().forEach(name -> known.add(prefix + name)));
        String meant = Stream.of(CLIENT_PREFIX + key, key.replace(prefix, ""))
                .filter(known::contains)
                .findFirst()
                .orElse(key);
        return CommandException.usage(file + ": unknown key '" + key + "'"
                + CommandException.didYouMean(meant, known, "; docs/reference/command.md lists the keys"));
    }
}
