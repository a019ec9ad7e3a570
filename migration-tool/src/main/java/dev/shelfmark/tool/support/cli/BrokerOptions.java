package dev.shelfmark.tool.support.cli;

import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that name a Kafka cluster, called as in Kafka's own tools. */
public final class BrokerOptions {

    @Option(
            names = "--bootstrap-server",
            paramLabel = "HOST:PORT",
            description = "Brokers of the Kafka cluster, separated by commas.")
    private @Nullable String bootstrapServer;

    @Option(
            names = "--command-config",
            paramLabel = "FILE",
            description = "Properties of the Kafka client, such as those for SASL and TLS.")
    private @Nullable Path commandConfig;

    /** The connection; empty if no brokers are named. */
    public Optional<KafkaConnection> connection() {
        if (bootstrapServer == null) {
            if (commandConfig != null) {
                throw CommandException.usage("--command-config needs --bootstrap-server HOST:PORT, too");
            }
            return Optional.empty();
        }
        Properties properties = commandConfig == null ? new Properties() : ConfigFile.properties(commandConfig);
        return Optional.of(new KafkaConnection(bootstrapServer, properties));
    }

    /**
     * Connects; returns null if no brokers are named.
     *
     * @param clusterId the cluster that they must form, or null for any
     */
    public @Nullable Brokers connect(ToolContext context, @Nullable String clusterId) {
        Brokers brokers = connection().map(context.brokers()::connect).orElse(null);
        if (brokers != null && clusterId != null) {
            try {
                if (!brokers.clusterId().equals(clusterId)) {
                    throw CommandException.refused("the brokers at " + bootstrapServer + " form the cluster "
                            + brokers.clusterId() + ", not " + clusterId + "; check both");
                }
            } catch (RuntimeException e) {
                brokers.close();
                throw e;
            }
        }
        return brokers;
    }

    /** The connection, for commands that need brokers. */
    public KafkaConnection required() {
        return connection().orElseThrow(() -> CommandException.usage("--bootstrap-server HOST:PORT is missing"));
    }
}
