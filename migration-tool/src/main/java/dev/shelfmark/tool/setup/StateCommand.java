package dev.shelfmark.tool.setup;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.audit.status.Problem;
import dev.shelfmark.audit.status.StateMeaning;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.rules.ClusterRules;
import dev.shelfmark.tool.support.cli.BrokerOptions;
import dev.shelfmark.tool.support.cli.ClusterOption;
import dev.shelfmark.tool.support.cli.StoreHandle;
import dev.shelfmark.tool.support.cli.ToolCommand;
import dev.shelfmark.tool.support.cluster.ClusterRecords;
import dev.shelfmark.tool.support.cluster.MarkerStatus;
import dev.shelfmark.tool.support.cluster.Statuses;
import dev.shelfmark.tool.support.console.Column;
import dev.shelfmark.tool.support.console.Column.Form;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.OutputOption;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark state}: lists the registered clusters, or their brokers. */
@Command(
        name = "state",
        subcommands = {StateSetCommand.class, ForgetBrokerCommand.class, DeleteClusterCommand.class},
        description = {
            "Shows the state of the brokers' cluster, or of every registered cluster, and the next step.",
            "It also warns about brokers that are silent or have paused tiered storage, about"
                    + " quarantines, and about safeguards that are off. These warnings do not change the exit"
                    + " code, so use 'shelfmark check' for monitoring.",
            "If brokers are configured, it asks them which brokers run, and checks the cutover marker. To change a cluster's"
                    + " state, use 'shelfmark state set'."
        },
        footer = {"", "Example: the clusters, then their brokers", "  shelfmark state", "  shelfmark state --brokers"})
public final class StateCommand extends ToolCommand {

    private static final Duration KAFKA_LIMIT = Duration.ofSeconds(10);

    /** What a heartbeat says about safeguards that are off or limited, for which the table of brokers has no column. */
    private static final Set<Problem.Kind> OF_SAFEGUARDS =
            Set.of(Problem.Kind.UNPROTECTED_BROKER, Problem.Kind.DEGRADED_BROKER, Problem.Kind.NOTE);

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
            Column.of("state", beat -> beat.acknowledged() == null ? null : StateMeaning.name(beat.acknowledged())),
            Column.of("revision", BrokerHeartbeat::acknowledgedRevision),
            Column.titled("leaseMs", "LEASE", beat -> beat.lease().toMillis(), Form.DURATION),
            Column.of("writtenAt", BrokerHeartbeat::at, Form.TIME),
            Column.of("waitingFor", BrokerHeartbeat::waitingFor, Form.NOTE));

    @Mixin
    private final OutputOption output = new OutputOption();

    @Mixin
    private final ClusterOption cluster = new ClusterOption();

    @Mixin
    private final BrokerOptions kafka = new BrokerOptions();

    @Option(
            names = "--brokers",
            description = "Show each broker's last heartbeat instead. STATE and REVISION are the cluster's state as"
                    + " the broker last acknowledged it, so they should match those of 'shelfmark state'. LEASE is"
                    + " how long the broker may rely on that state without reaching the store. MODE is 'bridge'"
                    + " during a migration and during or after a rollback, and otherwise 'catalogue'.")
    private boolean brokers;

    @Override
    protected boolean onlyReads() {
        return true;
    }

    @Override
    protected void run() {
        List<ClusterStatus> all = readStatuses();
        Map<String, List<Problem>> problems = readProblems(all);
        List<ClusterStatus> statuses = chosen(all);
        if (brokers) {
            statuses.forEach(status -> Statuses.print(
                    status.clusterId(),
                    status.problems().stream()
                            .filter(problem ->
                                    StoreHandle.isAlwaysShown(problem) || OF_SAFEGUARDS.contains(problem.kind()))
                            .map(StateCommand::withKind)
                            .toList(),
                    err()));
            print(
                    BROKERS,
                    statuses.stream()
                            .flatMap(status -> status.heartbeats().stream())
                            .toList(),
                    "no broker has written a heartbeat");
            return;
        }

        statuses.forEach(status -> printProblems(status, Objects.requireNonNull(problems.get(status.clusterId()))));
        print(
                CLUSTERS,
                statuses.stream().flatMap(status -> status.record().stream()).toList(),
                ClusterRecords.NO_CLUSTER);
    }

    private List<ClusterStatus> chosen(List<ClusterStatus> all) {
        List<ClusterStatus> chosen = all.stream()
                .filter(status -> cluster.includes(status.clusterId()))
                .toList();
        if (chosen.isEmpty() && !all.isEmpty()) {
            throw ClusterRecords.notRegistered(
                    Objects.requireNonNull(cluster.id()), target().listing().clusters());
        } else if (chosen.size() < all.size()) {
            err().note("the catalogue also has " + Formats.count(all.size() - chosen.size(), "other cluster")
                    + "; add --cluster all to see every cluster");
        }
        return chosen;
    }

    /**
     * Opens the store. If it has no schema, we give our own advice, because the store would recommend
     * {@code upgrade-schema}, which does not register a cluster.
     */
    private List<ClusterStatus> readStatuses() {
        try {
            return target().statuses();
        } catch (StoreException.SchemaMismatch e) {
            if (target().schemaAdministration().schema().current() > 0) {
                throw e;
            }
            throw CommandException.store(
                    "found no catalogue in " + target().store().address()
                            + ". If 'shelfmark migrate' or 'shelfmark init' has not completed yet, run it. Otherwise,"
                            + " check the store's settings. If the catalogue has been lost, see docs/guides/recovery.md",
                    e);
        }
    }

    /**
     * Lets the brokers choose the cluster, and returns the problems of each cluster by its id. People run this command when things are broken, so if the brokers do not
     * answer, we wait only briefly and make do with the store.
     */
    private Map<String, List<Problem>> readProblems(List<ClusterStatus> statuses) {
        try (Brokers connected = statuses.isEmpty() ? null : kafka.connect(context(), null)) {
            if (connected != null) {
                connected.endBy(Deadline.in(KAFKA_LIMIT));
                cluster.defaultTo(connected.clusterId());
            }
            return statuses.stream()
                    .collect(Collectors.toMap(ClusterStatus::clusterId, status -> problemsWith(connected, status)));
        } catch (CommandException e) {
            err().warning("Kafka's list of brokers and the cutover marker could not be examined: " + e.getMessage()
                    + " [" + FindingType.NOT_EXAMINED + "]");
            return statuses.stream().collect(Collectors.toMap(ClusterStatus::clusterId, this::problemsOf));
        }
    }

    private List<Problem> problemsWith(@Nullable Brokers connected, ClusterStatus status) {
        Brokers ofCluster = connected != null && connected.clusterId().equals(status.clusterId()) ? connected : null;
        List<Problem> problems = problemsOf(ofCluster == null ? status : Statuses.withKafka(status, ofCluster));
        status.record()
                .flatMap(record -> MarkerStatus.read(target().administration(), target().listing(), record, ofCluster)
                        .problem())
                .ifPresent(problems::add);
        return problems;
    }

    private List<Problem> problemsOf(ClusterStatus status) {
        List<Problem> problems = new ArrayList<>(status.problems());
        // The recovery that ends a refusal or the state recovering also ends the quarantines.
        if (status.state() == ClusterState.READY && !status.refusals().stopsBrokers()) {
            Optional<Problem> found = status.quarantines().problem(target().listing());
            boolean areAllUnlisted = found.equals(status.quarantines().unlisted());
            (areAllUnlisted ? ClusterRules.unlistedQuarantines(status) : found).ifPresent(problems::add);
        }
        return problems;
    }

    private void printProblems(ClusterStatus status, List<Problem> problems) {
        Statuses.print(
                status.clusterId(),
                problems.stream().map(StateCommand::withKind).toList(),
                err());
        // A cluster that is between the steps of a migration has a next step, but no problem.
        status.record()
                .flatMap(StateMeaning::nextStep)
                .filter(step -> problems.stream()
                        .noneMatch(problem -> problem.next().equals(step) || problem.kind() == Problem.Kind.REFUSED))
                .ifPresent(step ->
                        err().next(status.clusterId() + " is " + StateMeaning.name(status.state()) + ": " + step));
    }

    private static Problem withKind(Problem problem) {
        String label =
                ClusterRules.kindOf(problem).map(kind -> " [" + kind + "]").orElse("");
        return Problem.of(problem.kind(), problem.text() + label, problem.next());
    }

    private <R> void print(List<Column<R>> columns, List<R> rows, String ifNone) {
        if (output.isTable() && rows.isEmpty()) {
            out().println(ifNone);
        } else {
            output.print(columns, rows, out());
        }
    }
}
