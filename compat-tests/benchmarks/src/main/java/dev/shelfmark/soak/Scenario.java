package dev.shelfmark.soak;

import java.util.Map;

/** The faults of a soak test. */
interface Scenario extends AutoCloseable {

    /** Returns the plugin's settings for the brokers. */
    Map<String, String> brokerSettings();

    /** Causes the faults. The run's traffic continues until this returns. */
    void disturb(SoakRun run);

    /** Removes the objects that the faults may leave without a row. Every other object must have one. */
    default void removeLeftovers(SoakRun run) {}

    /** Makes further checks at the end, when the cluster is quiet. */
    default void check(SoakRun run) {}

    @Override
    void close();
}
