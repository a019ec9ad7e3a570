package dev.shelfmark.tool.cli;

import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.tool.kafka.Brokers;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * What commands need from their environment.
 *
 * @param providers the available stores
 * @param brokers connects to Kafka clusters
 * @param clock dates changes to the catalogue
 * @param environment the environment variables
 * @param user the user who runs the command, as recorded with a change of a cluster's state
 * @param terminal whether the error stream is a terminal
 * @param stopped true once the command was asked to stop
 */
public record ToolContext(
        List<StoreProvider> providers,
        Brokers.Connector brokers,
        Clock clock,
        Map<String, String> environment,
        String user,
        boolean terminal,
        BooleanSupplier stopped) {

    /** Leaves out the environment, which may contain a password. */
    @Override
    public String toString() {
        return "ToolContext[" + user + "]";
    }
}
