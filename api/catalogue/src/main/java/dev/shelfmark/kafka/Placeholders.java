package dev.shelfmark.kafka;

import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigException;

/** Finds config provider placeholders that Kafka has left unresolved. */
public final class Placeholders {

    private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{([A-Za-z0-9_.-]+):[^}]+\\}");

    private Placeholders() {}

    /**
     * Rejects settings that still contain a placeholder, which would otherwise be used literally as the user, the
     * password or the URL.
     *
     * @param prefix prepended to the keys in the message
     * @throws ConfigException if a setting contains a placeholder; the message names the setting and the provider
     */
    public static void refuseUnresolved(Map<String, ?> given, String prefix) {
        for (String key : new TreeSet<>(given.keySet())) {
            Matcher found = PLACEHOLDER.matcher(String.valueOf(given.get(key)));
            if (found.find()) {
                String provider = found.group(1);
                throw new ConfigException("Invalid value for configuration " + prefix + key
                        + ": it still has the placeholder of a config provider, '" + provider
                        + "', so either that provider has no such value, or the file does not define it. To define it,"
                        + " add it to config.providers and name its class in config.providers." + provider + ".class");
            }
        }
    }
}
