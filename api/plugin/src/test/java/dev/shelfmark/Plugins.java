package dev.shelfmark;

import dev.shelfmark.plugin.bridge.TopicProbe;
import dev.shelfmark.plugin.config.PluginEnvironment;
import java.util.function.Supplier;

/** Creates plugins for tests of a migration that have no Kafka cluster. */
public final class Plugins {

    private Plugins() {}

    /** Creates a plugin whose probes of the metadata topic have these results. */
    public static CatalogueRemoteLogMetadataManager probing(Supplier<TopicProbe.Result> results) {
        return new CatalogueRemoteLogMetadataManager((settings, loader) -> results.get(), PluginEnvironment.SYSTEM);
    }

    /** Same as {@link #probing(Supplier)}, in an environment of the test. */
    public static CatalogueRemoteLogMetadataManager probing(
            Supplier<TopicProbe.Result> results, PluginEnvironment environment) {
        return new CatalogueRemoteLogMetadataManager((settings, loader) -> results.get(), environment);
    }
}
