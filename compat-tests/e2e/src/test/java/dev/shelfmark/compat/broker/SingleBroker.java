package dev.shelfmark.compat.broker;

import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import java.time.Duration;
import java.util.Map;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;

/** One broker with its own catalogue, for tests that stop either. */
public final class SingleBroker implements AutoCloseable {

    /** Several of the broker's passes over every partition, at half a second each. */
    private static final Duration SEVERAL_PASSES = Duration.ofSeconds(4);

    private final CatalogueServer catalogue;
    private final TestCluster cluster;

    public SingleBroker(Supplier<CatalogueServer> store, Map<String, String> brokerConfig) {
        catalogue = store.get();
        try {
            cluster = TestCluster.builder()
                    .catalogue(catalogue.brokerProperties())
                    .brokerConfig(brokerConfig)
                    .start();
        } catch (RuntimeException e) {
            catalogue.close();
            throw e;
        }
    }

    public CatalogueServer catalogue() {
        return catalogue;
    }

    public TestCluster cluster() {
        return cluster;
    }

    public Broker broker() {
        return cluster.broker(1);
    }

    /** Asserts that a condition holds now and during the broker's next passes. */
    public static void stays(String what, ThrowingRunnable assertion) {
        Awaitility.await(what)
                .during(SEVERAL_PASSES)
                .atMost(SEVERAL_PASSES.multipliedBy(3))
                .pollInterval(Duration.ofMillis(250))
                .untilAsserted(assertion);
    }

    /** Prints the broker's log when a test fails. */
    public void run(Runnable test) {
        try {
            test.run();
        } catch (RuntimeException | AssertionError e) {
            cluster.printLogs(System.err);
            throw e;
        }
    }

    @Override
    public void close() {
        cluster.close();
        catalogue.close();
    }
}
