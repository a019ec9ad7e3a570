package dev.shelfmark.tool.setup;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.audit.status.StateMeaning;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.support.cli.Confirmation;
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.cluster.Statuses;
import dev.shelfmark.tool.support.console.EscapingWriter;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code shelfmark state delete}: deletes the catalogue of a cluster that no longer exists. */
@Command(
        name = "delete",
        description = {
            "Deletes all catalogue data of a cluster that no longer exists. The cluster's objects"
                    + " remain in the remote storage.",
            "The command refuses if a broker has written a heartbeat within the last day, or within"
                    + " five minutes if the cluster is recovering. If the command is interrupted, run it again."
        },
        footer = {
            "",
            "Example: a dry run, then the deletion",
            "  shelfmark state delete MkU3OEVBNTcwNTJENDM2Qg",
            "  shelfmark state delete MkU3OEVBNTcwNTJENDM2Qg --yes"
        })
public final class DeleteClusterCommand extends ToolCommand {

    private static final int TOPICS_SHOWN = 10;

    @Parameters(paramLabel = "CLUSTER", description = "The cluster's id.")
    private String clusterId = "";

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Option(
            names = "--brokers-are-gone",
            description = "Confirm that the brokers which refused the catalogue are no longer running.")
    private boolean brokersAreGone;

    @Override
    protected void run() {
        ClusterRecord cluster = target().administration()
                .cluster(clusterId)
                .orElseThrow(() -> CommandException.refused(
                        "the catalogue has no cluster " + clusterId + "; see 'shelfmark state'"));
        out().println("cluster " + clusterId + " is " + StateMeaning.name(cluster.state()) + ": " + cluster.note());
        showContents();
        requireNoRunningBrokers(cluster);
        if (confirmation.isGiven()) {
            delete(cluster);
        } else {
            out().println("nothing was changed; add --yes to delete all of this");
        }
    }

    private void requireNoRunningBrokers(ClusterRecord cluster) {
        ClusterStatus status = target().status(clusterId);
        if (!brokersAreGone && status.refusals().isCatalogueRefused()) {
            throw CommandException.refused("brokers of cluster " + clusterId
                    + " may still be running, because brokers that have refused the catalogue do not write"
                    + " heartbeats. Follow docs/guides/recovery.md, or add --brokers-are-gone");
        }
        // We require a day of silence, so that maintenance or an outage is not mistaken for a cluster that is gone. If
        // the cluster is already recovering, a few minutes are enough.
        Duration silence = cluster.state() == ClusterState.RECOVERING ? ClusterStatus.SILENCE : Duration.ofDays(1);
        status.heartbeats().stream()
                .max(Comparator.comparing(BrokerHeartbeat::at))
                .ifPresent(last -> {
                    Statuses.requireSilence(status, last, silence);
                    out().println("its last heartbeat was at " + Formats.time(last.at()));
                });
    }

    private void delete(ClusterRecord cluster) {
        // The cluster is paused first, so that a broker that comes back does not read half a catalogue.
        target().clusters()
                .move(cluster, ClusterState.RECOVERING, "deleted in part; 'shelfmark state delete' finishes it");
        target().administration().deleteCluster(clusterId, partitions -> {
            progress().showStatus(() -> "deleted " + Formats.count(partitions, "partition"));
            if (context().stopped().getAsBoolean()) {
                throw CommandException.refused("stopped after " + Formats.count(partitions, "partition")
                        + "; run this again to delete the rest");
            }
        });
        progress().end();
        out().println("deleted the cluster's catalogue; its objects are still in the remote storage");
    }

    private void showContents() {
        Set<String> topics = new TreeSet<>();
        long segments = 0;
        for (ListedPartition partition :
                target().listing().partitions(clusterId).onUnreadable(row -> topics.add("(unreadable)"))) {
            topics.add(EscapingWriter.oneLine(partition.topicName()));
            segments += partition.liveSegments();
        }
        out().println("it has " + Formats.count(segments, "segment") + " of " + Formats.count(topics.size(), "topic"));
        topics.stream().limit(TOPICS_SHOWN).forEach(topic -> out().println("  " + topic));
        if (topics.size() > TOPICS_SHOWN) {
            out().println("  and " + (topics.size() - TOPICS_SHOWN) + " more");
        }
    }
}
