package dev.shelfmark.tool.migrate;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.cli.BrokerOptions;
import dev.shelfmark.tool.cli.Target;
import dev.shelfmark.tool.cli.ToolCommand;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.cluster.StateMeaning;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.migrate.cutover.BrokerAcknowledgements;
import dev.shelfmark.tool.migrate.cutover.CatchUp;
import dev.shelfmark.tool.migrate.cutover.ClusterStateChange;
import dev.shelfmark.tool.migrate.cutover.Cutover;
import dev.shelfmark.tool.migrate.cutover.CutoverToCatalogue;
import dev.shelfmark.tool.migrate.cutover.OfflineCheck;
import dev.shelfmark.tool.migrate.cutover.Precondition;
import dev.shelfmark.tool.migrate.importing.ImportPreflight;
import dev.shelfmark.tool.migrate.importing.SkippedEvents;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark cutover}: makes the catalogue the source of truth while the brokers run. */
@Command(
        name = "cutover",
        description = {
            "Moves a cluster from Kafka's metadata topic to the catalogue, while its brokers run in bridge mode "
                    + "(rlmm.config.migration.mode=bridge): importing, draining_to_ready, ready. Nothing is changed "
                    + "unless every broker is in bridge mode, the import is up to date and the catalogue verified.",
            "While draining, brokers' writes of metadata wait; producers and consumers do not. It gives up after "
                    + "the deadline and returns to"
                    + " importing. If a run was killed, run the command again: it finishes the work or undoes it."
        },
        footer = {
            "",
            "Example:",
            "  shelfmark cutover --config server.properties --user shelfmark_owner \\",
            "      --bootstrap-server broker:9092 --command-config client.properties"
        })
public final class CutoverCommand extends ToolCommand {

    private static final String RISK =
            "the catalogue does not get the segments that brokers copy from now on: brokers that use it raise "
                    + "log start offsets permanently and never delete those segments";

    @Mixin
    private final BrokerOptions brokers = new BrokerOptions();

    @Mixin
    private final PauseOptions pause = new PauseOptions();

    @Option(names = "--verify-once", description = "Do not compare everything a second time while writes wait.")
    private boolean verifyOnce;

    @Option(
            names = "--offline",
            description = "Without bridge mode: brokers use the catalogue after their next restart. Refused unless "
                    + "copying is disabled (remote.log.copy.disable) on every tiered topic.")
    private boolean offline;

    @Option(
            names = "--force",
            description = "With --offline: continue although segments are still copied, or topics are hidden. The "
                    + "command names the risk.")
    private boolean force;

    @Option(
            names = ImportPreflight.ACCEPT_TRUNCATED,
            description = "As in 'shelfmark import': continue although part of the history is or may be gone.")
    private boolean acceptTruncated;

    @Option(
            names = "--skipped-events",
            paramLabel = "FILE",
            description = "As in 'shelfmark import': append events that changed nothing to FILE.")
    private @Nullable Path skippedEvents;

    private final Set<String> accepted = new HashSet<>();

    public CutoverCommand(ToolContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        if (force && !offline) {
            throw ToolFailure.usage("--force is for --offline; a cutover in bridge mode has no risk to accept");
        }
        Target where = target();
        try (Brokers cluster = context.brokers().connect(brokers.required());
                CatalogueListing listing = where.listing();
                StoreAdministration administration = where.administration();
                CatalogueStore store = where.store()) {
            SchemaCheck.ensureCurrent(administration);
            String id = cluster.clusterId();
            CatchUp catchUp = new CatchUp(
                    store,
                    administration,
                    cluster,
                    id,
                    context.user(),
                    new ImportPreflight(acceptTruncated),
                    skippedEvents != null ? skippedEvents : SkippedEvents.defaultFile(id),
                    progress(),
                    progress()::line,
                    context.stopped());
            Precondition check = new Precondition(store, listing, cluster, progress(), context.stopped());
            CutoverToCatalogue work =
                    new CutoverToCatalogue(cluster, catchUp, check, pause.deadline(), !verifyOnce, progress()::line);
            ClusterStateChange clusterState =
                    new ClusterStateChange(administration, id, context.clock(), context.user());
            BrokerAcknowledgements acknowledgements = new BrokerAcknowledgements(
                    cluster, administration, id, pause.absent(), progress()::line, context.stopped());
            if (offline) {
                offline(cluster, listing, clusterState, acknowledgements, work);
            } else {
                new Cutover(
                                Cutover.Route.TO_THE_CATALOGUE,
                                clusterState,
                                acknowledgements,
                                cluster,
                                work,
                                pause.deadline(),
                                progress()::line)
                        .run();
            }
        } finally {
            progress().end();
        }
        return ExitCode.OK.code();
    }

    private void offline(
            Brokers cluster,
            CatalogueListing listing,
            ClusterStateChange clusterState,
            BrokerAcknowledgements acknowledgements,
            CutoverToCatalogue work) {
        ClusterRecord found = clusterState.current();
        if (found.state() == ClusterState.READY) {
            progress().line("cluster " + found.clusterId() + " is ready since " + found.changedAt());
            return;
        }
        if (found.state() != ClusterState.IMPORTING) {
            throw ToolFailure.refused("cluster " + found.clusterId() + " is " + StateMeaning.name(found.state())
                    + "; --offline is for one that is importing");
        }
        ensureNothingIsCopied(found.clusterId(), cluster, listing, acknowledgements);
        work.prepare();
        // Catching up may have taken long, and may have brought in topics that the catalogue did not know before.
        ensureNothingIsCopied(found.clusterId(), cluster, listing, acknowledgements);
        clusterState.move(found, ClusterState.READY, "shelfmark cutover --offline" + (force ? " --force" : ""));
        progress().line("ready: restart the brokers with the plugin, then enable copying again");
    }

    private void ensureNothingIsCopied(
            String clusterId, Brokers cluster, CatalogueListing listing, BrokerAcknowledgements acknowledgements) {
        List<Integer> bridged = acknowledgements.onTheBridge();
        if (!bridged.isEmpty()) {
            throw ToolFailure.refused(
                    "the brokers " + bridged + " are in bridge mode: what they write during the cutover would be "
                            + "lost. Leave out --offline, which is for clusters without bridge mode");
        }
        List<String> copying = OfflineCheck.copying(cluster);
        if (!copying.isEmpty()) {
            String objection = copying.size() + " tiered topics are still copied (" + String.join(", ", first(copying))
                    + "): " + RISK;
            object(
                    objection,
                    "Set remote.log.copy.disable=true on each, wait until their last copies are done, and run this again;"
                            + " --force proceeds anyway");
        }
        List<String> unseen = OfflineCheck.unseen(listing, clusterId, cluster);
        if (!unseen.isEmpty()) {
            String objection = unseen.size()
                    + " topics with segments in the catalogue are hidden from this login ("
                    + String.join(", ", first(unseen))
                    + "), so it is not known whether they are still copied: " + RISK;
            object(
                    objection,
                    "Grant it Describe and DescribeConfigs on every topic; if these topics are deleted, use --force");
        }
    }

    private void object(String objection, String nextStep) {
        if (!force) {
            throw ToolFailure.refused(objection + ". " + nextStep);
        }
        if (accepted.add(objection)) {
            progress().line("warning  " + objection + " (accepted by --force)");
        }
    }

    private static List<String> first(List<String> topics) {
        return topics.subList(0, Math.min(5, topics.size()));
    }
}
