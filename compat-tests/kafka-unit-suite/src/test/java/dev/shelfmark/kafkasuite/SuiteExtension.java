package dev.shelfmark.kafkasuite;

import dev.shelfmark.CatalogueRemoteLogMetadataManager;
import org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Closes the store after the last test. Fails the run if Kafka's own manager comes first on the class path, because the
 * tests would then pass without testing the plugin. JUnit loads it as a service.
 */
public final class SuiteExtension implements BeforeAllCallback {

    /** For {@link java.util.ServiceLoader}. */
    public SuiteExtension() {}

    @Override
    public void beforeAll(ExtensionContext context) {
        Class<?> tested = TopicBasedRemoteLogMetadataManager.class;
        if (!CatalogueRemoteLogMetadataManager.class.isAssignableFrom(tested)) {
            throw new IllegalStateException("instead of the plugin, the tests would run " + tested + " from "
                    + tested.getProtectionDomain().getCodeSource());
        }
        // JUnit closes the root's store after the last test.
        context.getRoot()
                .getStore(ExtensionContext.Namespace.GLOBAL)
                .getOrComputeIfAbsent(SuiteStore.class, unused -> SuiteCluster.store(), SuiteStore.class);
    }
}
