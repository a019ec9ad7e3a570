package dev.shelfmark.tool.setup;

import dev.shelfmark.audit.status.StateMeaning;
import dev.shelfmark.store.cluster.BrokerRegistration;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.cluster.ClusterIdentity;
import dev.shelfmark.tool.support.cluster.ClusterRecords;
import dev.shelfmark.tool.support.cluster.SharedTopics;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.groups.GroupGuard;
import dev.shelfmark.tool.support.groups.LostRange;
import dev.shelfmark.tool.support.groups.SkipOption;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.log.CatalogueGaps;
import dev.shelfmark.tool.support.log.Gap;
import dev.shelfmark.tool.support.log.GivenUpGaps;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code shelfmark state set}: changes a cluster's state. */
@Command(
        name = "set",
        description = {
            "Changes a cluster's state. Brokers notice within seconds.",
            "  recovering  pause tiered storage, for a recovery or a move",
            "  ready       after recovering: resume tiered storage with the catalogue",
            "  importing   after recovering: for a cluster that has not been cut over yet",
            "All other changes are made by 'shelfmark migrate' and 'shelfmark rollback'.",
            "If a change could lose data or stop tiering, the command explains the risk and" + " requires --yes."
        },
        footer = {
            "",
            "Example: pause tiered storage while you restore a backup of the database",
            "  shelfmark state set MkU3OEVBNTcwNTJENDM2Qg recovering --yes \\",
            "      --note 'restoring the backup of 3 May'"
        })
public final class StateSetCommand extends ToolCommand {

    @Parameters(index = "0", paramLabel = "CLUSTER", description = "The cluster's id.")
    private String clusterId = "";

    @Parameters(
            index = "1",
            paramLabel = "STATE",
            description = "The new state: recovering, ready or importing, in upper or lower case.")
    private ClusterState next = ClusterState.IMPORTING;

    @Option(
            names = "--note",
            required = true,
            paramLabel = "TEXT",
            description = "The reason for the change, which is stored with the state.")
    private String note = "";

    @Option(names = "--yes", description = "Confirm a dangerous change.")
    private boolean yes;

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Option(
            names = "--no-broker-check",
            description = "Do not contact the brokers in the configuration file. You confirm that the catalogue"
                    + " has every segment.")
    private boolean noBrokerCheck;

    @Option(
            names = "--accept-data-loss",
            paramLabel = "CLUSTER",
            description = "Accept the loss of the records that the catalogue lacks. Give the cluster's id to confirm.")
    private @Nullable String acceptDataLoss;

    @Mixin
    private final SkipOption skipping = new SkipOption();

    @Override
    protected void run() {
        ClusterRecord current = target().clusters().get(clusterId);
        if (next == ClusterState.RECOVERING && current.condition() == CatalogueCondition.RESTORE_UNFINISHED) {
            stopWaitingForRestore(current);
            return;
        }
        if (current.state() == next) {
            out().println("cluster " + clusterId + " is already " + StateMeaning.name(next) + "; nothing was changed");
            return;
        }
        requireSafe(current);
        target().clusters().move(current, next, note);
        boolean refused = target().status(clusterId).refusals().isCatalogueRefused();
        out().println("cluster " + clusterId + " is " + StateMeaning.name(next) + ": "
                + (refused
                        ? "tiered storage remains paused as long as a broker refuses the catalogue"
                        : StateMeaning.forBrokers(next)));
    }

    /**
     * Turns the pause of an unfinished restore into an ordinary one, which {@code repair} accepts. A database that has
     * gone back to before {@code restore finish} needs this, and every guide that loads a backup runs this command.
     */
    private void stopWaitingForRestore(ClusterRecord current) {
        if (!yes) {
            throw CommandException.refused("cluster " + clusterId + " waits for 'shelfmark restore finish', which could"
                    + " no longer write the saved records and group offsets after this change. That is right only if it"
                    + " has already done so, and the database has gone back in time. Add --yes to continue");
        }
        target().clusters().move(current, ClusterState.RECOVERING, CatalogueCondition.ORDINARY, note);
        progress()
                .warning("the cluster was waiting for 'shelfmark restore finish', which will no longer write the saved"
                        + " records and group offsets. If it has never done so, see"
                        + " docs/guides/restore.md#special-cases-of-a-restore");
        out().println("cluster " + clusterId + " is recovering: " + StateMeaning.forBrokers(next));
    }

    private void requireSafe(ClusterRecord current) {
        ClusterRecords.requireNoUnfinishedRestore(current);
        String change = StateMeaning.name(current.state()) + " to " + StateMeaning.name(next);
        boolean resumes = current.state() == ClusterState.RECOVERING
                && (next == ClusterState.READY || next == ClusterState.IMPORTING);
        // All other changes are part of a migration or a rollback, and must be coordinated with the cutover marker.
        if (!resumes && next != ClusterState.RECOVERING) {
            throw CommandException.refused("cannot change the state from " + change
                    + " manually, because brokers would lose segments. Run 'shelfmark migrate' or 'shelfmark"
                    + " rollback' instead, which also continue an interrupted run");
        }
        if (!yes && (resumes || current.state() == ClusterState.READY)) {
            throw CommandException.refused(
                    "changing the state from " + change + " is dangerous: " + risk() + ". Add --yes to continue");
        }
        if (next == ClusterState.READY) {
            if (current.condition() == CatalogueCondition.RECOVERY_UNFINISHED) {
                throw CommandException.refused(
                        "'shelfmark repair' has not finished, so the segments that the catalogue still lacks"
                                + " would be lost. Run the repair again (docs/guides/recovery.md)");
            }
            SharedTopics.requireNone(target().store().listing(), clusterId, Set.of());
            requireComplete();
        } else if (next == ClusterState.IMPORTING) {
            requireUnusedCatalogue();
        }
    }

    /**
     * Refuses to return to the topic if any broker has used the catalogue, because the topic would lack that broker's
     * commits. Brokers register before their first commit, so we look for registrations. {@code --accept-data-loss}
     * overrides the refusal.
     */
    private void requireUnusedCatalogue() {
        boolean isUsed = target().administration().coordination(clusterId).stream()
                .flatMap(coordination -> coordination.brokers().stream())
                .anyMatch(broker -> broker.registration().state() != BrokerRegistration.State.NONE);
        if (isUsed && !clusterId.equals(acceptDataLoss)) {
            throw CommandException.refused(
                    "brokers have used this catalogue, so Kafka's topic may lack their changes. Set the"
                            + " cluster to ready and run 'shelfmark rollback'. If you have already rolled back since"
                            + " then, confirm with --accept-data-loss " + clusterId + ". Nothing was changed");
        }
    }

    private String risk() {
        return switch (next) {
            case READY ->
                "brokers will use the catalogue immediately. If it lacks any segments, they will"
                        + " permanently raise their log start offsets and delete segments. Only continue if the"
                        + " catalogue is complete";
            case IMPORTING ->
                "brokers will return to Kafka's topic, which lacks everything that was written to the"
                        + " catalogue. To go back without losing anything, use 'shelfmark rollback'";
            default ->
                "within seconds, brokers will stop uploading and deleting segments, and consumers of"
                        + " tiered data will have to wait until the cluster is ready again";
        };
    }

    /**
     * Checks that the catalogue covers all tiered records, because brokers would treat any missing segment as deleted.
     */
    private void requireComplete() {
        if (noBrokerCheck) {
            brokers.ignoreFile();
        }
        try (Brokers cluster = brokers.connect(context(), clusterId)) {
            if (cluster == null && !noBrokerCheck) {
                throw CommandException.usage(
                        "any segments that the catalogue lacks would be lost. Give --bootstrap-server so that"
                                + " the command can check for them, or --no-broker-check if no broker is running");
            }
            if (cluster == null) {
                return;
            }
            new ClusterIdentity(target().store(), cluster)
                    .requireSameCluster(context().now());
            List<Gap> gaps = CatalogueGaps.withoutExpired(
                    CatalogueGaps.find(cluster, target().store(), all -> true),
                    cluster,
                    target().listing(),
                    context().now());
            gaps = GivenUpGaps.notAccepted(gaps, target().listing(), clusterId);
            if (!gaps.isEmpty() && !clusterId.equals(acceptDataLoss)) {
                throw CommandException.refused(
                        "the catalogue has no segment for records that brokers consider to be tiered: "
                                + Gap.describe(gaps)
                                + ". These records would be lost. Rebuild their rows with 'shelfmark repair'"
                                + " (docs/guides/recovery.md). If you cannot, accept the loss with --accept-data-loss "
                                + clusterId + ". Nothing was changed");
            }
            new GroupGuard(cluster.groups(), skipping, progress())
                    .clear(CatalogueGaps.lostRanges(gaps, cluster).stream()
                            .map(LostRange::whilePaused)
                            .toList());
            if (!gaps.isEmpty()) {
                progress().note(GivenUpGaps.HOW_TO_RECORD);
            }
        }
    }
}
