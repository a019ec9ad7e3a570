package dev.shelfmark.tool.cli;

import dev.shelfmark.tool.cli.failure.CommandException;
import dev.shelfmark.tool.cli.failure.FileErrors;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;

/** Reads configuration files as brokers do. */
public final class ConfigFile {

    private static final String PREFIX_KEY = "remote.log.metadata.manager.impl.prefix";

    private ConfigFile() {}

    /**
     * Reads the plugin's settings, and resolves placeholders such as {@code ${file:/secrets:password}}. If any key has
     * the prefix that brokers use for these settings, all other keys are ignored.
     */
    static Map<String, Object> pluginSettings(Path path) {
        Properties properties = properties(path);
        try {
            AbstractConfig all = new AbstractConfig(new ConfigDef(), properties, false);
            String prefix = String.valueOf(all.originals().getOrDefault(PREFIX_KEY, "rlmm.config."));
            Map<String, Object> prefixed = all.originalsWithPrefix(prefix);
            return prefixed.isEmpty() ? all.originals() : prefixed;
        } catch (RuntimeException e) {
            throw CommandException.usage("the placeholders in " + path + " can't be resolved: " + e.getMessage(), e);
        }
    }

    /** Reads a properties file in ISO 8859-1, as brokers and Kafka's commands do, without resolving placeholders. */
    public static Properties properties(Path path) {
        Properties properties = new Properties();
        try (InputStream in = Files.newInputStream(path)) {
            properties.load(in);
        } catch (NoSuchFileException e) {
            throw CommandException.usage("there is no file " + path, e);
        } catch (IOException e) {
            throw CommandException.usage("the file " + path + " can't be read: " + FileErrors.reason(e), e);
        } catch (IllegalArgumentException e) {
            // The message for a malformed escape quotes nothing from the file.
            throw CommandException.usage("the file " + path + " can't be read as properties: " + e.getMessage(), e);
        }
        return properties;
    }
}
