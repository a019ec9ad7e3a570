package dev.shelfmark.compat.broker.catalogue;

import dev.shelfmark.compat.broker.KafkaDistribution;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * The directory of jars that an operator puts on a broker.
 *
 * @param directory {@code shelfmark-<store>-<version>}
 */
public record PluginDirectory(Path directory) {

    /** Returns the directory that a store's module has built. */
    public static PluginDirectory ofStore(String store) {
        return new PluginDirectory(KafkaDistribution.built(store + "-store", "shelfmark-" + store + "-"));
    }

    /** The broker's properties that load the plugin from here, and configure it, exactly as in production. */
    public Map<String, String> brokerProperties(Map<String, String> settings) {
        Map<String, String> properties = new HashMap<>();
        properties.put("remote.log.metadata.manager.class.name", "dev.shelfmark.CatalogueRemoteLogMetadataManager");
        properties.put("remote.log.metadata.manager.class.path", directory + "/*");
        settings.forEach((key, value) -> properties.put("rlmm.config." + key, value));
        return properties;
    }
}
