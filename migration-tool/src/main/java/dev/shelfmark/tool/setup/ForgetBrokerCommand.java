package dev.shelfmark.tool.setup;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.Confirmation;
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.cluster.ClusterIdentity;
import dev.shelfmark.tool.support.cluster.Statuses;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code shelfmark state forget-broker}: removes the records of a broker that has permanently left its cluster. */
@Command(
        name = "forget-broker",
        description = {
            "Removes a broker that has permanently left the cluster, so that commands no longer list"
                    + " it or wait for it. The segments that it uploaded are kept.",
            "The command refuses if the broker is still registered with Kafka, or has written a"
                    + " heartbeat within the last five minutes."
        },
        footer = {"", "Example:", "  shelfmark state forget-broker MkU3OEVBNTcwNTJENDM2Qg 3 --yes"})
public final class ForgetBrokerCommand extends ToolCommand {

    @Parameters(index = "0", paramLabel = "CLUSTER", description = "The cluster's id.")
    private String clusterId = "";

    @Parameters(index = "1", paramLabel = "BROKER", description = "The broker's id.")
    private int brokerId;

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Override
    protected void run() {
        String broker = "broker " + brokerId + " of cluster " + clusterId;
        StoreAdministration administration = target().administration();
        requireUnregistered();
        ClusterStatus status = target().status(clusterId);
        Optional<BrokerHeartbeat> last = status.heartbeats().stream()
                .filter(beat -> beat.brokerId() == brokerId)
                .findFirst();
        if (last.isEmpty() && !hasProgress(administration)) {
            throw CommandException.refused(
                    "the catalogue has no record of " + broker + "; see 'shelfmark state --brokers'");
        }
        last.ifPresent(beat -> Statuses.requireSilence(status, beat, ClusterStatus.SILENCE));
        if (confirmation.isGiven()) {
            administration.forgetBroker(clusterId, brokerId);
        }
        out().println(broker
                + (confirmation.isGiven()
                        ? " has been forgotten"
                        : " is gone. Nothing was changed; add --yes to forget it"));
    }

    /**
     * Asks Kafka whether the broker is gone. Missing heartbeats are no proof, because the broker may be using a copy of
     * the database.
     */
    private void requireUnregistered() {
        try (Brokers cluster = brokers.connect(context(), clusterId)) {
            if (cluster == null) {
                throw CommandException.usage("--bootstrap-server HOST:PORT is missing");
            }
            new ClusterIdentity(target().store(), cluster)
                    .requireSameCluster(context().now());
            if (cluster.registeredBrokers().containsKey(brokerId)) {
                throw CommandException.refused(
                        "broker " + brokerId + " is registered with Kafka; once it has stopped permanently,"
                                + " run 'kafka-cluster.sh unregister --id " + brokerId + "'");
            }
        }
    }

    /**
     * Whether the broker appears in the coordination state. It can appear there without a heartbeat if it was killed
     * soon after it started.
     */
    private boolean hasProgress(StoreAdministration administration) {
        return administration.coordination(clusterId).stream()
                .flatMap(progress -> progress.brokers().stream())
                .anyMatch(progress -> progress.brokerId() == brokerId);
    }
}
