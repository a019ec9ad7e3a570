package dev.shelfmark.tool.cli;

import dev.shelfmark.tool.cli.failure.FileErrors;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;

/**
 * The plugin's settings, read from a broker's {@code server.properties} or from a file with these settings only. If any
 * key has the prefix that brokers use for the plugin's settings, all other keys are ignored.
 */
public record ConfigFile(Path path, Map<String, Object> settings) {

    private static final String PREFIX_KEY = "remote.log.metadata.manager.impl.prefix";
    private static final String DEFAULT_PREFIX = "rlmm.config.";

    /** Reads a file and resolves placeholders such as {@code ${file:/secrets:password}} as a broker does. */
    public static ConfigFile read(Path path) {
        Properties properties = properties(path);
        Map<String, Object> all = new TreeMap<>();
        properties.stringPropertyNames().forEach(key -> all.put(key, properties.getProperty(key)));
        Map<String, Object> resolved;
        try {
            resolved = new AbstractConfig(new ConfigDef(), all, false).originals();
        } catch (RuntimeException e) {
            throw ToolFailure.usage("the placeholders in " + path + " can't be resolved: " + e.getMessage(), e);
        }
        String prefix = String.valueOf(resolved.getOrDefault(PREFIX_KEY, DEFAULT_PREFIX));
        Map<String, Object> prefixed = new TreeMap<>();
        resolved.forEach((key, value) -> {
            if (key.startsWith(prefix)) {
                prefixed.put(key.substring(prefix.length()), value);
            }
        });
        return new ConfigFile(path, prefixed.isEmpty() ? resolved : prefixed);
    }

    /** Reads a properties file in ISO 8859-1, as brokers and Kafka's commands do, without resolving placeholders. */
    public static Properties properties(Path path) {
        Properties properties = new Properties();
        try (InputStream in = Files.newInputStream(path)) {
            properties.load(in);
        } catch (NoSuchFileException e) {
            throw ToolFailure.usage("there is no file " + path, e);
        } catch (IOException e) {
            throw ToolFailure.usage("the file " + path + " can't be read: " + FileErrors.reason(e), e);
        } catch (IllegalArgumentException e) {
            // The message for a malformed escape quotes nothing from the file.
            throw ToolFailure.usage("the file " + path + " can't be read as properties: " + e.getMessage(), e);
        }
        return properties;
    }

    /** The path only, because the settings may contain secrets. */
    @Override
    public String toString() {
        return path.toString();
    }
}
