package dev.shelfmark.tool.support.cli;

import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.tool.support.console.Keyboard;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import picocli.CommandLine.Model.CommandSpec;

/**
 * What commands need from their environment.
 *
 * @param providers the available stores
 * @param brokers connects to Kafka clusters
 * @param clock provides the current time, for example to timestamp changes to the catalogue
 * @param environment the environment variables
 * @param user the user who runs the command, as recorded with a change of a cluster's state
 * @param terminal whether standard error is a terminal
 * @param stopped becomes true when the command is asked to stop
 * @param keyboard empty unless an operator can answer questions
 */
public record ToolContext(
        List<StoreProvider> providers,
        Brokers.Connector brokers,
        Clock clock,
        Map<String, String> environment,
        String user,
        boolean terminal,
        BooleanSupplier stopped,
        Optional<Keyboard> keyboard) {

    /** The context of a running command. */
    public static ToolContext of(CommandSpec command) {
        return ((RootCommand) command.root().userObject()).context();
    }

    /** The version in the jar's manifest. */
    public static String version() {
        String version = ToolContext.class.getPackage().getImplementationVersion();
        return version == null ? "(unpackaged build)" : version;
    }

    /** Returns the time of the command's clock. */
    public Instant now() {
        return clock.instant();
    }

    /** Throws if the command has been asked to stop. */
    public void requireRunning() {
        if (stopped.getAsBoolean()) {
            throw CommandException.refused("stopped before the end");
        }
    }

    /** Leaves out the environment, which may contain a password. */
    @Override
    public String toString() {
        return "ToolContext[" + user + "]";
    }
}
