package dev.shelfmark.tool.support.cli;

import dev.shelfmark.tool.support.console.Shell;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options that name a Kafka cluster, with the same names as in Kafka's own tools. */
public final class BrokerOptions {

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--bootstrap-server",
            paramLabel = "HOST:PORT",
            description = "The brokers to connect to, separated by commas, or none.%nIn the file: "
                    + CommandKeys.BOOTSTRAP_SERVERS + ".")
    private @Nullable String bootstrapServer;

    @Option(
            names = "--command-config",
            paramLabel = "FILE",
            description = "A file with Kafka client properties, such as those for SASL and TLS.%nIn the file: kafka.*.")
    private @Nullable Path commandConfig;

    private boolean usesFile = true;

    /** Ignores the configuration file's brokers, because the operator has chosen to work without brokers. */
    public void ignoreFile() {
        usesFile = false;
    }

    /**
     * Whether {@code --bootstrap-server} was omitted, so that the address, if any, comes from the configuration file.
     */
    public boolean isLeftToFile() {
        return bootstrapServer == null;
    }

    /** Whether the command line and the configuration file both name brokers, but different ones. */
    public boolean differFromFile() {
        return address().isPresent()
                && addressInFile().isPresent()
                && !address().equals(addressInFile());
    }

    /** Whether the operator has chosen {@code none} as the brokers. */
    public boolean isNone() {
        return configuredAddress().equals(Optional.of(CommandKeys.NONE));
    }

    private Optional<String> address() {
        return isNone() ? Optional.empty() : configuredAddress();
    }

    private Optional<String> configuredAddress() {
        return Optional.ofNullable(bootstrapServer).or(this::addressInFile);
    }

    private Optional<String> addressInFile() {
        return usesFile ? ConfigOption.of(spec).setting(CommandKeys.BOOTSTRAP_SERVERS) : Optional.empty();
    }

    /** Returns the connection, or empty if no brokers are configured. */
    public Optional<KafkaConnection> connection() {
        if (commandConfig != null && address().isEmpty()) {
            throw CommandException.usage("--command-config needs --bootstrap-server HOST:PORT, too");
        }
        return address().map(address -> new KafkaConnection(address, clientProperties()));
    }

    /** Returns the options with which one of Kafka's own tools reaches these brokers. */
    public String forKafkasTools() {
        String file = commandConfig == null ? "CLIENT_PROPERTIES" : Shell.quote(commandConfig.toString());
        return "--bootstrap-server " + Shell.quote(required().toString())
                + (clientProperties().isEmpty() ? "" : " --command-config " + file);
    }

    /** Returns the options with which another of our commands reaches these brokers, each after a space. */
    public String forShelfmark() {
        return option(ConfigOption.NAME, ConfigOption.of(spec).path().orElse(null))
                + option("--bootstrap-server", bootstrapServer)
                + option("--command-config", commandConfig);
    }

    private static String option(String name, @Nullable Object value) {
        return value == null ? "" : " " + name + " " + Shell.quote(value.toString());
    }

    private Properties clientProperties() {
        return commandConfig == null ? ConfigOption.of(spec).clientProperties() : ConfigFile.properties(commandConfig);
    }

    /**
     * Connects to the brokers, or returns null if none are configured.
     *
     * @param clusterId the cluster to which the brokers must belong, or null to accept any
     */
    public @Nullable Brokers connect(ToolContext context, @Nullable String clusterId) {
        Brokers brokers = connection().map(context.brokers()::connect).orElse(null);
        if (brokers != null && clusterId != null) {
            try {
                if (!brokers.clusterId().equals(clusterId)) {
                    throw CommandException.refused("the brokers at " + address().orElseThrow() + " belong to cluster "
                            + brokers.clusterId() + ", not " + clusterId + "; check the address and the cluster's id");
                }
            } catch (RuntimeException e) {
                brokers.close();
                throw e;
            }
        }
        return brokers;
    }

    /** Returns the connection, and fails if no brokers are configured. */
    public KafkaConnection required() {
        return connection()
                .orElseThrow(() -> CommandException.usage(
                        "--bootstrap-server HOST:PORT is missing, and no configuration file sets "
                                + CommandKeys.BOOTSTRAP_SERVERS));
    }
}
