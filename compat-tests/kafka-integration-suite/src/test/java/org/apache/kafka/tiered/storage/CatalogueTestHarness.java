package org.apache.kafka.tiered.storage;

import dev.shelfmark.kafkasuite.SharedCatalogue;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.replica.ReplicaSelector;
import org.apache.kafka.server.log.remote.storage.RemoteLogManagerConfig;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs one of Kafka's tests on brokers that keep their metadata in the catalogue. Kafka's classes are final, so this class
 * wraps one of them, runs its steps, and changes only the manager in the brokers' properties.
 */
abstract class CatalogueTestHarness extends TieredStorageTestHarness {

    @RegisterExtension
    static final SharedCatalogue CATALOGUE = new SharedCatalogue();

    private final TieredStorageTestHarness test;

    CatalogueTestHarness(TieredStorageTestHarness test) {
        this.test = test;
    }

    @Override
    public final Properties overridingProps() {
        Properties properties = super.overridingProps();
        // Only the test's own properties. The others name a directory and a prefix that we do not use.
        test.overridingProps().forEach((key, value) -> {
            if (!key.toString().startsWith("rsm.config.") && !key.toString().startsWith("rlmm.config.")) {
                properties.putIfAbsent(key, value);
            }
        });
        // The tests count reads of the remote storage, and a consumer repeats one that takes longer than this.
        properties.putIfAbsent(RemoteLogManagerConfig.REMOTE_FETCH_MAX_WAIT_MS_PROP, "20000");
        CATALOGUE.configure(properties);
        return properties;
    }

    /** Registers the cluster once it has started. Until then, the catalogue does not know it. */
    @BeforeEach
    @Override
    public void setUp(TestInfo testInfo) {
        super.setUp(testInfo);
        CATALOGUE.register(brokers().head().clusterId());
    }

    @Override
    public final int brokerCount() {
        return test.brokerCount();
    }

    @Override
    protected final int numRemoteLogMetadataPartitions() {
        return test.numRemoteLogMetadataPartitions();
    }

    @Override
    protected final Optional<Class<ReplicaSelector>> readReplicaSelectorClass() {
        return test.readReplicaSelectorClass();
    }

    @Override
    protected final void writeTestSpecifications(TieredStorageTestBuilder builder) {
        test.writeTestSpecifications(builder);
        addSteps(builder.complete());
    }

    /** Lets a subclass insert steps of its own among those of Kafka's test. */
    void addSteps(List<TieredStorageTestAction> steps) {}

    @Override
    protected final void overrideConsumerConfig(Properties consumerConfig) {
        test.overrideConsumerConfig(consumerConfig);
        // Before 4.4.0, the new consumer marks a fetch as consumed before it moves its position, and its network thread
        // may fetch the same offset again in between (KAFKA-15529). If a poll ends at the last record, it is the next
        // poll that sets the mark.
        consumerConfig.putIfAbsent(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, "1");
    }
}
