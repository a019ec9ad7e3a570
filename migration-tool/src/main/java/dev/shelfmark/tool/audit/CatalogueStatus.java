package dev.shelfmark.tool.audit;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.tool.audit.Statement.Situation;
import dev.shelfmark.tool.check.FindingType;
import dev.shelfmark.tool.support.cluster.BrokerProblems;
import dev.shelfmark.tool.support.cluster.QuarantineStatus;
import dev.shelfmark.tool.support.cluster.Refusals;
import dev.shelfmark.tool.support.cluster.SourceOfTruthNotice;
import dev.shelfmark.tool.support.cluster.StateMeaning;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Whether the leaders of a topic work with the catalogue.
 *
 * @param ofCluster why no broker writes to the catalogue; empty if the cluster is ready and in use
 * @param ofLeaders why individual leaders do not write to the catalogue, by broker id
 * @param ofQuarantines the quarantined partitions, by cause
 */
record CatalogueStatus(List<Statement> ofCluster, Map<Integer, Statement> ofLeaders, List<Statement> ofQuarantines) {

    /** Nothing keeps a leader from its work. Kafka's own manager reports nothing else. */
    static final CatalogueStatus UNHINDERED = new CatalogueStatus(List.of(), Map.of(), List.of());

    static CatalogueStatus read(
            StoreAdministration administration,
            CatalogueListing listing,
            TopicLookup.Topic topic,
            @Nullable Brokers brokers,
            Instant now) {
        Optional<ClusterRecord> cluster = administration.cluster(topic.clusterId());
        Refusals refusals = Refusals.read(administration, topic.clusterId(), now, brokers);
        List<Statement> ofCluster = explainCluster(topic.clusterId(), cluster, refusals, now);
        Set<Integer> leaders = brokers == null ? null : leadersOf(topic);
        Map<Integer, Statement> ofLeaders = new TreeMap<>();
        cluster.stream()
                .flatMap(record -> BrokerProblems.read(administration, record, refusals, leaders, now).stream())
                .filter(problem -> leaders == null || leaders.contains(problem.brokerId()))
                .forEach(problem -> ofLeaders.putIfAbsent(problem.brokerId(), explainBroker(problem)));
        if (!ofCluster.isEmpty()) {
            return new CatalogueStatus(ofCluster, ofLeaders, List.of());
        }
        QuarantineStatus quarantineStatus = QuarantineStatus.read(administration, topic.clusterId());

        return new CatalogueStatus(List.of(), ofLeaders, explainQuarantines(quarantineStatus, listing, topic));
    }

    private static Set<Integer> leadersOf(TopicLookup.Topic topic) {
        return topic.logs().values().stream()
                .filter(log -> log.leader() >= 0 && log.topic().tiered())
                .map(PartitionLog::leader)
                .collect(Collectors.toSet());
    }

    private static List<Statement> explainQuarantines(
            QuarantineStatus quarantineStatus, CatalogueListing listing, TopicLookup.Topic topic) {
        Map<String, List<Integer>> byCause = new TreeMap<>();
        for (PartitionKey key : topic.keys()) {
            List<Quarantine> quarantines = quarantineStatus.readQuarantines(listing, key);
            if (!quarantines.isEmpty()) {
                byCause.computeIfAbsent(QuarantineStatus.describe(quarantines), unused -> new ArrayList<>())
                        .add(key.partition());
            }
        }
        List<Statement> statements = new ArrayList<>();
        byCause.forEach((cause, partitions) -> statements.add(new Statement(
                Situation.QUARANTINED,
                "QUARANTINED: " + name(partitions) + ", because " + cause
                        + ". Uploads, remote deletions and reads of tiered data are paused there. Rows may be"
                        + " missing, so the remote figures below may be too low.",
                "Run '" + QuarantineStatus.REPAIR_COMMAND
                        + "' to restore the rows. If the database was restored from a backup, follow docs/guides/restore.md instead.",
                partitions)));
        if (quarantineStatus.omitted() > 0) {
            statements.add(Statement.of(
                    Situation.QUARANTINED,
                    "Brokers have quarantined more partitions than they can list, so any partition of this"
                            + " topic may be affected.",
                    "Run '" + QuarantineStatus.REPAIR_COMMAND + "'."));
        }
        return statements;
    }

    private static String name(List<Integer> partitions) {
        return "partition " + partitions.get(0)
                + (partitions.size() == 1 ? "" : " (and " + (partitions.size() - 1) + " more)");
    }

    private static List<Statement> explainCluster(
            String clusterId, Optional<ClusterRecord> record, Refusals refusals, Instant now) {
        List<Statement> statements = new ArrayList<>();
        refusals.ofCatalogue().stream()
                .findFirst()
                .ifPresent(why -> statements.add(Statement.of(
                        Situation.REFUSED, "PAUSED: " + why + ". Rows may be missing.", FindingType.CLOSED.advice())));
        String next = "Run 'shelfmark state'.";
        record.map(ClusterRecord::state)
                .ifPresent(state -> StateMeaning.pause(state)
                        .ifPresent(why -> statements.add(Statement.of(
                                state == ClusterState.DRAINING_TO_READY
                                        ? Situation.CUTTING_OVER
                                        : Situation.ROLLING_BACK,
                                "PAUSED: " + why + ".",
                                next))));
        SourceOfTruthNotice.of(clusterId, record, now)
                .ifPresent(notice -> statements.add(Statement.of(
                        Situation.NOT_SOURCE_OF_TRUTH,
                        notice + " The remote figures below come from the catalogue, and uploads and retention"
                                + " were not examined.",
                        next)));
        return statements;
    }

    private static Statement explainBroker(BrokerProblems.Problem problem) {
        return switch (problem.kind()) {
            case PAUSED ->
                Statement.of(
                        Situation.LEADER_UNAVAILABLE,
                        "PAUSED: " + problem.text() + ".",
                        "Run 'shelfmark check', and search the broker's log for 'catalogue'. Do not restart the"
                                + " broker until you know the cause.");
            case SILENT ->
                Statement.of(
                        Situation.LEADER_UNAVAILABLE,
                        "SILENT: " + problem.text() + ", so the partitions that it leads are not tiered.",
                        FindingType.BROKER_NOT_TIERING.advice());
        };
    }

    /** Returns whether the catalogue's rows are current, so that conclusions may be drawn from them. */
    boolean isSourceOfTruth() {
        return !has(Situation.NOT_SOURCE_OF_TRUTH);
    }

    /** Returns whether this status already explains why the leader of a log uploads nothing. */
    boolean blocksUploads(@Nullable PartitionLog log) {
        return !ofCluster.isEmpty() || (log != null && (ofLeaders.containsKey(log.leader()) || isQuarantined(log)));
    }

    /** Returns whether a gap between a partition's rows says nothing about its records. */
    boolean mayLackRows(PartitionLog log) {
        return isQuarantined(log) || has(Situation.REFUSED);
    }

    private boolean has(Situation situation) {
        return ofCluster.stream().anyMatch(why -> why.situation() == situation);
    }

    private boolean isQuarantined(PartitionLog log) {
        return ofQuarantines.stream()
                .anyMatch(why -> why.warnsAbout(log.partition().partition()));
    }

    /** Returns all statements. */
    List<Statement> statements() {
        return Stream.of(ofLeaders.values().stream(), ofCluster.stream(), ofQuarantines.stream())
                .flatMap(Function.identity())
                .toList();
    }
}
