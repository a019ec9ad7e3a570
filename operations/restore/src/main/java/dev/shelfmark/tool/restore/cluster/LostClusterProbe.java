package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import java.time.Duration;
import java.util.Optional;
import java.util.Properties;
import java.util.function.Consumer;
import org.apache.kafka.common.errors.AuthenticationException;

/**
 * Checks that the brokers of a supposedly lost cluster no longer answer. The catalogue alone cannot prove this, because
 * the brokers may still be running against another database.
 */
final class LostClusterProbe {

    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private final String clusterId;
    private final Brokers.Connector connector;
    private final Consumer<String> report;

    /**
     * @param clusterId the lost cluster's id
     * @param report receives a line for each address at which no cluster answers
     */
    LostClusterProbe(String clusterId, Brokers.Connector connector, Consumer<String> report) {
        this.clusterId = clusterId;
        this.connector = connector;
        this.report = report;
    }

    /**
     * Probes the address that the operator has given, using the operator's client settings.
     *
     * @throws CommandException if the lost cluster answers, or the login is refused
     */
    void requireGone(KafkaConnection connection) {
        if (!anotherClusterAnswers(connection)) {
            report.accept("no cluster answers at " + connection);
        }
    }

    /**
     * Probes the address that is saved in a backup, if there is one. A backup contains no TLS or SASL settings, so a
     * listener that we cannot talk to may well be the lost cluster.
     *
     * @throws CommandException if the lost cluster answers, or if something accepts connections but does not give its
     *     cluster id
     */
    void requireGone(SettingsBackup backup) {
        KafkaConnection connection = new KafkaConnection(backup.bootstrapServers(), new Properties());
        if (backup.bootstrapServers().isEmpty() || anotherClusterAnswers(connection)) {
            return;
        }
        if (connection.acceptsConnections()) {
            throw CommandException.refused(
                    "cluster " + clusterId + " may still be running, because something is listening at " + connection
                            + " that may need TLS or a login. Give --bootstrap-server and --command-config");
        }
        report.accept("no cluster answers at " + connection);
    }

    /** Returns false if no cluster answers, and throws if the lost cluster answers. */
    private boolean anotherClusterAnswers(KafkaConnection connection) {
        Optional<String> answer = readClusterId(connection);
        if (answer.equals(Optional.of(clusterId))) {
            throw CommandException.refused("cluster " + clusterId + " is still running at " + connection
                    + ". Two clusters would delete each other's segments; stop all its brokers first");
        }
        return answer.isPresent();
    }

    private Optional<String> readClusterId(KafkaConnection connection) {
        try (Brokers brokers = connector.connect(connection)) {
            brokers.endBy(Deadline.in(TIMEOUT));
            return Optional.of(brokers.clusterId());
        } catch (CommandException e) {
            if (e.getCause() instanceof AuthenticationException) {
                throw e;
            }
            return Optional.empty();
        }
    }
}
