package dev.shelfmark.tool.setup;

import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.cli.ToolCommand;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.console.Column;
import dev.shelfmark.tool.cli.console.OutputOption;
import dev.shelfmark.tool.cli.console.Table;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.cluster.ClusterRecords;
import dev.shelfmark.tool.cluster.Refusals;
import dev.shelfmark.tool.cluster.StateMeaning;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark state}: lists the registered clusters, or their brokers. */
@Command(
        name = "state",
        description = {
            "Shows the registered clusters, their states, and the next step.",
            "'shelfmark state set' changes a cluster's state."
        },
        footer = {
            "",
            "Example:",
            "  shelfmark state --config server.properties --output json",
        })
public final class StateCommand extends ToolCommand {

    private static final List<Column> CLUSTERS = List.of(
            Column.of("cluster"),
            Column.of("state"),
            Column.of("revision"),
            Column.time("changedAt"),
            Column.of("changedBy"),
            Column.note("note"));
    private static final List<Column> BROKERS = List.of(
            Column.group("cluster"),
            Column.of("broker"),
            Column.of("mode"),
            Column.of("version"),
            Column.of("actsOn"),
            Column.of("revision"),
            Column.duration("leaseMs").titled("LEASE"),
            Column.time("writtenAt"),
            Column.note("waitingFor"));

    @Mixin
    private final OutputOption output = new OutputOption();

    @Option(
            names = "--brokers",
            description =
                    "Show each broker's last heartbeat instead: its mode, and the cluster's state that it acts on. LEASE says for"
                            + " how long it may act on that state without reaching the store.")
    private boolean brokers;

    public StateCommand(ToolContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        if (brokers) {
            printBrokers();
            return ExitCode.OK.code();
        }
        Table table = new Table(CLUSTERS);
        StoreAdministration administration = target().administration();
        Refusals.warn(administration, administration.clusters(), err());
        for (ClusterRecord record : administration.clusters()) {
            table.row(
                    record.clusterId(),
                    StateMeaning.name(record.state()),
                    record.revision(),
                    record.changedAt(),
                    record.changedBy(),
                    record.note());
            StateMeaning.nextStep(record.state())
                    .ifPresent(step -> err().println("next     " + record.clusterId() + " is "
                            + StateMeaning.name(record.state()) + ": " + step));
            Refusals.ofProcesses(
                            administration, record.clusterId(), context.clock().instant())
                    .forEach(why -> err().println("warning  " + record.clusterId() + ": " + why));
            administration.heartbeats(record.clusterId()).stream()
                    .filter(beat -> !beat.waitingFor().isEmpty())
                    .forEach(beat -> err().println("warning  " + record.clusterId() + ": broker " + beat.brokerId()
                            + " waits for " + beat.waitingFor()));
        }
        if (output.isTable() && table.rows().isEmpty()) {
            out().println(ClusterRecords.NO_CLUSTER);
        } else {
            output.print(table, out());
        }
        return ExitCode.OK.code();
    }

    private void printBrokers() {
        Table table = new Table(BROKERS);
        StoreAdministration administration = target().administration();
        Refusals.warn(administration, administration.clusters(), err());
        for (ClusterRecord record : administration.clusters()) {
            for (BrokerHeartbeat beat : administration.heartbeats(record.clusterId())) {
                ClusterState acknowledged = beat.acknowledged();
                table.row(
                        beat.clusterId(),
                        beat.brokerId(),
                        beat.mode().name().toLowerCase(Locale.ROOT),
                        beat.version(),
                        acknowledged == null ? null : StateMeaning.name(acknowledged),
                        beat.acknowledgedRevision(),
                        beat.lease().toMillis(),
                        beat.at(),
                        beat.waitingFor());
            }
        }
        if (output.isTable() && table.rows().isEmpty()) {
            out().println("no broker has written a heartbeat");
        } else {
            output.print(table, out());
        }
    }
}
