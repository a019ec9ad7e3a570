package dev.shelfmark.tool.migrate.setup;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.cluster.BrokerProblems;
import dev.shelfmark.tool.support.cluster.BrokerSafeguards;
import dev.shelfmark.tool.support.cluster.ClusterRecords;
import dev.shelfmark.tool.support.cluster.MarkerStatus;
import dev.shelfmark.tool.support.cluster.QuarantineStatus;
import dev.shelfmark.tool.support.cluster.Refusals;
import dev.shelfmark.tool.support.cluster.StateMeaning;
import dev.shelfmark.tool.support.console.Column;
import dev.shelfmark.tool.support.console.Column.Form;
import dev.shelfmark.tool.support.console.OutputOption;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark state}: lists the registered clusters, or their brokers. */
@Command(
        name = "state",
        subcommands = {StateSetCommand.class, ForgetBrokerCommand.class, DeleteClusterCommand.class},
        description = {
            "Shows the registered clusters, their states, and the next step.",
            "It also warns about brokers that are silent or have paused tiered storage, about"
                    + " quarantines, and about safeguards that are off. These warnings do not change the exit"
                    + " code, so use 'shelfmark check' for monitoring.",
            "If brokers are configured, it also checks the cutover marker. To change a cluster's"
                    + " state, use 'shelfmark state set'."
        },
        footer = {"", "Example: the clusters, then their brokers", "  shelfmark state", "  shelfmark state --brokers"})
public final class StateCommand extends ToolCommand {

    private static final Duration KAFKA_LIMIT = Duration.ofSeconds(10);

    private static final List<Column<ClusterRecord>> CLUSTERS = List.of(
            Column.of("cluster", ClusterRecord::clusterId),
            Column.of("state", cluster -> StateMeaning.name(cluster.state())),
            Column.of("revision", ClusterRecord::revision),
            Column.of("changedAt", ClusterRecord::changedAt, Form.TIME),
            Column.of("changedBy", ClusterRecord::changedBy),
            Column.of("note", ClusterRecord::note, Form.NOTE));
    private static final List<Column<BrokerHeartbeat>> BROKERS = List.of(
            Column.of("cluster", BrokerHeartbeat::clusterId, Form.GROUP),
            Column.of("broker", BrokerHeartbeat::brokerId),
            Column.of("mode", beat -> beat.mode().name().toLowerCase(Locale.ROOT)),
            Column.of("version", BrokerHeartbeat::version),
            Column.of("actsOn", beat -> beat.acknowledged() == null ? null : StateMeaning.name(beat.acknowledged())),
            Column.of("revision", BrokerHeartbeat::acknowledgedRevision),
            Column.titled("leaseMs", "LEASE", beat -> beat.lease().toMillis(), Form.DURATION),
            Column.of("writtenAt", BrokerHeartbeat::at, Form.TIME),
            Column.of("waitingFor", BrokerHeartbeat::waitingFor, Form.NOTE));

    @Mixin
    private final OutputOption output = new OutputOption();

    @Mixin
    private final BrokerOptions kafka = new BrokerOptions();

    @Option(
            names = "--brokers",
            description = "Show each broker's last heartbeat instead, including its mode and the cluster state"
                    + " that it has acknowledged. LEASE is how long the broker may rely on that state without"
                    + " reaching the store.")
    private boolean brokers;

    @Override
    protected boolean onlyReads() {
        return true;
    }

    @Override
    protected void run() {
        StoreAdministration administration = administrationOfCatalogue();
        List<ClusterRecord> clusters = administration.clusters();
        List<BrokerHeartbeat> beats = clusters.stream()
                .flatMap(cluster -> administration.heartbeats(cluster.clusterId()).stream())
                .toList();
        if (brokers) {
            print(BROKERS, beats, "no broker has written a heartbeat");
            return;
        }
        for (ClusterRecord cluster : clusters) {
            String id = cluster.clusterId();
            String state = id + " is " + StateMeaning.name(cluster.state());
            Refusals refusals = Refusals.read(administration, id, context().now());
            if (refusals.isCatalogueRefused()) {
                // If brokers refuse the catalogue, the stored state may be outdated, so the usual next step for that
                // state could be wrong.
                err().next(id + ": " + Refusals.NEXT_STEP);
            } else {
                StateMeaning.nextStep(cluster).ifPresent(step -> err().next(state + ": " + step));
            }
            List<BrokerProblems.Problem> problems = BrokerProblems.read(
                    administration, cluster, refusals, null, context().now());
            problems.forEach(problem -> err().warning(id + ": " + problem.text()));
            beats.stream()
                    .filter(beat ->
                            beat.clusterId().equals(id) && !beat.waitingFor().isEmpty())
                    .filter(beat -> !refusals.isCatalogueRefused())
                    .filter(beat -> problems.stream().noneMatch(problem -> problem.brokerId() == beat.brokerId()))
                    .forEach(beat ->
                            err().warning(id + ": broker " + beat.brokerId() + " is waiting for " + beat.waitingFor()));
            printSafeguards(administration, id);
            if (cluster.state() == ClusterState.READY && !refusals.isCatalogueRefused()) {
                printQuarantines(id, QuarantineStatus.read(administration, id));
            }
        }
        printMarkers(
                administration,
                clusters.stream().filter(MarkerStatus::isExpected).toList());
        print(CLUSTERS, clusters, ClusterRecords.NO_CLUSTER);
    }

    /**
     * Opens the store. If it has no schema, we give our own advice, because the store would recommend
     * {@code upgrade-schema}, which does not register a cluster.
     */
    private StoreAdministration administrationOfCatalogue() {
        try {
            return target().administration();
        } catch (StoreException.SchemaMismatch e) {
            if (target().schemaAdministration().schema().current() > 0) {
                throw e;
            }
            throw CommandException.store(
                    "found no catalogue in " + target().store().address()
                            + ". If 'shelfmark migrate' or 'shelfmark init' has not completed yet, run it. Otherwise,"
                            + " check the store's settings. If the catalogue has been lost, see docs/guides/restore.md",
                    e);
        }
    }

    private void printSafeguards(StoreAdministration administration, String clusterId) {
        for (BrokerSafeguards.Notice notice :
                BrokerSafeguards.read(administration, clusterId, context().now())) {
            if (notice.level() == BrokerSafeguards.Level.NOTE) {
                err().note(clusterId + ": " + notice.text());
            } else {
                err().warning(clusterId + ": " + notice.text());
            }
        }
    }

    /**
     * Checks the cutover markers. People run this command when things are broken, so if the brokers do not answer, we
     * wait only briefly and print a warning.
     */
    private void printMarkers(StoreAdministration administration, List<ClusterRecord> clusters) {
        if (clusters.isEmpty()) {
            return;
        }
        try (Brokers connected = kafka.connect(context(), null)) {
            String theirCluster = "";
            if (connected != null) {
                connected.endBy(Deadline.in(KAFKA_LIMIT));
                theirCluster = connected.clusterId();
            }
            for (ClusterRecord cluster : clusters) {
                Brokers ofCluster = cluster.clusterId().equals(theirCluster) ? connected : null;
                printMarker(cluster.clusterId(), MarkerStatus.read(administration, cluster, ofCluster));
            }
        } catch (CommandException e) {
            err().warning(MarkerStatus.unreadable(String.valueOf(e.getMessage()))
                    .text());
        }
    }

    private void printMarker(String clusterId, MarkerStatus marker) {
        switch (marker.kind()) {
            case MISSING -> {
                err().warning(clusterId + ": " + marker.text());
                err().next(clusterId
                        + ": run 'shelfmark repair --yes', and do not start any broker with its old settings");
            }
            case UNREADABLE -> err().warning(clusterId + ": " + marker.text());
            case NEVER_WRITTEN, NOT_CONFIGURED -> err().note(clusterId + ": " + marker.text());
            case FINE -> {}
        }
    }

    private void printQuarantines(String clusterId, QuarantineStatus quarantineStatus) {

        quarantineStatus.describeQuarantines(target().listing()).ifPresent(which -> {
            err().warning(clusterId + ": " + which);
            err().next(clusterId + ": " + quarantineStatus.nextStep(clusterId, target().listing()));
        });
    }

    private <R> void print(List<Column<R>> columns, List<R> rows, String ifNone) {
        if (output.isTable() && rows.isEmpty()) {
            out().println(ifNone);
        } else {
            output.print(columns, rows, out());
        }
    }
}
