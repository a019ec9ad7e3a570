package dev.shelfmark.kafkasuite;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.Uuid;

/**
 * A ready Kafka cluster without segments.
 *
 * @param settings the plugin's settings, apart from those that every broker passes
 */
public record SuiteCluster(Map<String, Object> settings) {

    public SuiteCluster {
        settings = Map.copyOf(settings);
    }

    /** Registers a new cluster. */
    public static SuiteCluster registerNew() {
        String clusterId = Uuid.randomUuid().toString();
        Map<String, Object> settings = new HashMap<>(Shared.STORE.register(clusterId));
        settings.put("cluster.id", clusterId);
        return new SuiteCluster(settings);
    }

    /** The run's store. It is static because Kafka's tests create their manager themselves. */
    static SuiteStore store() {
        return Shared.STORE;
    }

    private static final class Shared {
        private static final SuiteStore STORE = SuiteStore.start();
    }
}
