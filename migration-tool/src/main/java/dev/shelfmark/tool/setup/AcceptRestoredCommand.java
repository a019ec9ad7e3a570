package dev.shelfmark.tool.setup;

import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerProgress.Regression;
import dev.shelfmark.store.cluster.CatalogueProgress;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.cli.ToolCommand;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.cluster.ClusterRecords;
import dev.shelfmark.tool.cluster.StateMeaning;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code shelfmark state accept-restored}: lets brokers use a catalogue that they refuse because it is older than what
 * they have seen, or a different one.
 */
@Command(
        name = "accept-restored",
        description = {
            "Lets brokers use a catalogue that they refuse because it is older than what they have seen or is a different one: after a"
                    + " backup was restored, a standby without every change was promoted, or the catalogue was rebuilt.",
            "Shows what the brokers reported, and changes nothing without --yes. Reconcile the catalogue with "
                    + "the remote storage first: what it lacks is lost from then on."
        },
        footer = {
            "",
            "Example:",
            "  shelfmark state accept-restored MkU3OEVBNTcwNTJENDM2Qg --yes \\",
            "      --config server.properties"
        })
public final class AcceptRestoredCommand extends ToolCommand {

    @Parameters(index = "0", paramLabel = "CLUSTER", description = "The cluster's id.")
    private String clusterId = "";

    @Option(
            names = "--replaces",
            paramLabel = "ID",
            split = ",",
            description =
                    "Also take the place of the catalogues with these ids, as in the log of a broker that is down.")
    private List<String> replaces = new ArrayList<>();

    @Option(names = "--yes", description = "Accept it.")
    private boolean yes;

    public AcceptRestoredCommand(ToolContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        try (StoreAdministration administration = target().administration()) {
            ClusterState state = administration
                    .cluster(clusterId)
                    .orElseThrow(() -> ClusterRecords.notRegistered(clusterId, administration.clusters()))
                    .state();
            if (state != ClusterState.RESTORING) {
                throw ToolFailure.refused("cluster " + clusterId + " is " + StateMeaning.name(state)
                        + ", so brokers would use the catalogue at once, with whatever it lacks; run 'shelfmark state set "
                        + clusterId + " restoring' and follow docs/restore.md. Nothing was changed");
            }
            accept(administration);
        }
        return ExitCode.OK.code();
    }

    private void accept(StoreAdministration administration) {
        Optional<CatalogueProgress> found = administration.progress(clusterId);
        Set<String> replaced = new TreeSet<>(replaces);
        boolean reported = false;
        if (found.isPresent()) {
            CatalogueProgress progress = found.get();
            for (var broker : progress.brokers()) {
                Regression regression = broker.regression();
                if (regression.catalogueId().equals(progress.catalogueId())) {
                    reported = true;
                    out().println("broker " + broker.brokerId() + " reports: " + regression.reason());
                    replaced.addAll(regression.seenIds());
                }
            }
            replaced.add(progress.catalogueId());
            replaced.addAll(progress.replaces());
        }
        if (!reported && replaces.isEmpty()) {
            out().println("no broker refuses the catalogue of cluster " + clusterId + "; nothing was changed");
            return;
        }
        if (!yes) {
            throw ToolFailure.refused("nothing was changed. When the catalogue of cluster " + clusterId
                    + " is reconciled with the remote storage, --yes accepts it");
        }
        String next = TextualId.of(UUID.randomUUID());
        if (!administration.accept(clusterId, found.map(CatalogueProgress::catalogueId), next, replaced)) {
            throw ToolFailure.refused("someone else accepted the catalogue of cluster " + clusterId
                    + " meanwhile; run this again to see what brokers report now");
        }
        out().println("accepted: the catalogue of cluster " + clusterId + " is " + next + " now, in the place of "
                + String.join(", ", replaced));
    }
}
