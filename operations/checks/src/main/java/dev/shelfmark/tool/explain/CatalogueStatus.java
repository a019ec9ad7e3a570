package dev.shelfmark.tool.explain;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.audit.status.Problem;
import dev.shelfmark.audit.status.QuarantineStatus;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.rules.ClusterRules;
import dev.shelfmark.tool.explain.Statement.Situation;
import dev.shelfmark.tool.explain.Statement.Subject;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The status of a topic's cluster, as statements of {@code explain}.
 *
 * @param stopsAll whether no broker writes to the catalogue
 * @param stoppedBrokers the individual brokers that tier nothing
 * @param mayLackAnyRow whether brokers refuse the catalogue, or have more quarantines than they can list
 */
record CatalogueStatus(
        List<Statement> statements, boolean stopsAll, Set<Integer> stoppedBrokers, boolean mayLackAnyRow) {

    private static final Set<Problem.Kind> STOP_ALL =
            EnumSet.of(Problem.Kind.REFUSED, Problem.Kind.DRAINING, Problem.Kind.READ_ONLY);

    static CatalogueStatus of(ClusterStatus status, CatalogueListing listing, TopicLookup.Topic topic) {
        List<Problem> problems = status.problems().stream()
                .filter(problem -> problem.kind() != Problem.Kind.NOTE)
                .toList();
        List<Statement> statements = new ArrayList<>();
        problems.forEach(problem -> statements.add(explain(problem)));
        boolean isPaused = status.state() == ClusterState.RECOVERING;
        if (isPaused) {
            statements.add(Statement.of(
                    Situation.NOT_SOURCE_OF_TRUTH,
                    "No broker uses the catalogue, and its rows may be incomplete. The remote figures below come from the catalogue, and uploads and retention were not examined.",
                    "Run 'shelfmark state'."));
        }
        boolean stopsAll = isPaused || problems.stream().map(Problem::kind).anyMatch(STOP_ALL::contains);
        Optional<Problem> unlisted = ClusterRules.unlistedQuarantines(status);
        if (!stopsAll) {
            statements.addAll(explainQuarantines(status, listing, topic));
            unlisted.map(CatalogueStatus::explain).ifPresent(statements::add);
        }
        return new CatalogueStatus(
                statements,
                stopsAll,
                problems.stream()
                        .map(Problem::brokerId)
                        .filter(Objects::nonNull)
                        .collect(Collectors.toSet()),
                unlisted.isPresent() || problems.stream().anyMatch(problem -> problem.kind() == Problem.Kind.REFUSED));
    }

    private static Statement explain(Problem problem) {
        FindingType kind = ClusterRules.kindOf(problem).orElseThrow();
        String text = problem.text() + "." + (problem.kind().mayLackRows() ? " Rows may be missing." : "");
        String next = problem.next().isEmpty() ? kind.advice() : problem.advice();
        return Statement.ofFinding(Subject.CATALOGUE, kind, text, next);
    }

    private static List<Statement> explainQuarantines(
            ClusterStatus status, CatalogueListing listing, TopicLookup.Topic topic) {
        QuarantineStatus quarantines = status.quarantines();
        Map<Problem, List<Integer>> byCause = new TreeMap<>(Comparator.comparing(Problem::text));
        for (PartitionKey key : topic.keys()) {
            List<Quarantine> ofPartition = quarantines.readQuarantines(listing, key);
            if (!ofPartition.isEmpty()) {
                byCause.computeIfAbsent(quarantines.problemOf(key, ofPartition), unused -> new ArrayList<>())
                        .add(key.partition());
            }
        }
        List<Statement> statements = new ArrayList<>();
        byCause.forEach((cause, partitions) -> {
            String text = name(partitions) + ", because " + cause.text()
                    + ". Uploads and remote deletions are paused there, and tiered reads can fail. Rows may be"
                    + " missing, so the remote figures below may be too low.";
            Statement statement = Statement.ofFinding(Subject.CATALOGUE, FindingType.QUARANTINED, text, cause.advice());
            statements.add(statement.about(partitions, statement.text()));
        });
        return statements;
    }

    private static String name(List<Integer> partitions) {
        return "partition " + partitions.get(0)
                + (partitions.size() == 1 ? "" : " (and " + (partitions.size() - 1) + " more)");
    }

    /** Returns whether the catalogue's rows are current, so that conclusions may be drawn from them. */
    boolean isSourceOfTruth() {
        return statements.stream().noneMatch(why -> why.situation() == Situation.NOT_SOURCE_OF_TRUTH);
    }

    /** Returns whether this status already explains why the leader of a log uploads nothing. */
    boolean blocksUploads(@Nullable PartitionLog log) {
        return stopsAll
                || (log != null
                        && (stoppedBrokers.contains(log.leader())
                                || mayLackRows(log.partition().partition())));
    }

    /** Returns whether the topic's remote figures may be too low. */
    boolean mayLackRows() {
        return mayLackAnyRow
                || !isSourceOfTruth()
                || statements.stream().anyMatch(why -> why.kind() == FindingType.QUARANTINED);
    }

    /** Returns whether a gap between a partition's rows says nothing about its records. */
    boolean mayLackRows(int partition) {
        return mayLackAnyRow
                || statements.stream()
                        .anyMatch(why -> why.kind() == FindingType.QUARANTINED && why.warnsAbout(partition));
    }
}
