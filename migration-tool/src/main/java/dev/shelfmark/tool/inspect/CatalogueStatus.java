package dev.shelfmark.tool.inspect;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.tool.cluster.HealingStatus;
import dev.shelfmark.tool.cluster.Heartbeats;
import dev.shelfmark.tool.cluster.SourceOfTruthNotice;
import dev.shelfmark.tool.console.Formats;
import dev.shelfmark.tool.inspect.Statement.Situation;
import dev.shelfmark.tool.kafka.PartitionLog;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Whether the leaders of a topic work with the catalogue.
 *
 * @param ofCluster why no broker writes to it; empty if the cluster is ready
 * @param ofLeaders why single leaders do not, by broker id
 * @param ofQuarantines the quarantined partitions, by cause
 */
record CatalogueStatus(
        Optional<Statement> ofCluster, Map<Integer, Statement> ofLeaders, List<Statement> ofQuarantines) {

    static CatalogueStatus read(
            StoreAdministration administration, CatalogueListing listing, TopicLookup.Topic topic, Instant now) {
        Optional<ClusterRecord> cluster = administration.cluster(topic.clusterId());
        HealingStatus healing = HealingStatus.read(administration, topic.clusterId());
        Optional<Statement> ofCluster =
                explainCluster(topic.clusterId(), cluster, now).or(() -> explainRound(healing));
        if (ofCluster.isPresent()) {
            return new CatalogueStatus(ofCluster, Map.of(), List.of());
        }
        Map<Integer, BrokerHeartbeat> heartbeats = new HashMap<>();
        administration.heartbeats(topic.clusterId()).forEach(beat -> heartbeats.put(beat.brokerId(), beat));
        long revision = cluster.map(ClusterRecord::revision).orElse(0L);
        Map<Integer, Statement> ofLeaders = new TreeMap<>();
        for (PartitionLog log : topic.logs().values()) {
            if (log.leader() >= 0 && log.topic().tiered()) {
                explainLeader(log.leader(), heartbeats.get(log.leader()), revision, Heartbeats.storeTime(administration, now))
                        .ifPresent(why -> ofLeaders.put(log.leader(), why));
            }
        }
        return new CatalogueStatus(ofCluster, ofLeaders, explainQuarantines(healing, listing, topic));
    }

    private static Optional<Statement> explainRound(HealingStatus healing) {
        if (!healing.isHealing()) {
            return Optional.empty();
        }
        return Optional.of(Statement.of(
                Situation.HEALING,
                "Tiering pauses: " + HealingStatus.ROUND_UNDER_WAY + ".",
                "It takes seconds. If it does not end, run 'shelfmark check'."));
    }

    private static List<Statement> explainQuarantines(
            HealingStatus healing, CatalogueListing listing, TopicLookup.Topic topic) {
        Map<String, List<Integer>> byCause = new TreeMap<>();
        for (PartitionKey key : topic.keys()) {
            List<Quarantine> quarantines = healing.readQuarantines(listing, key);
            if (!quarantines.isEmpty()) {
                byCause.computeIfAbsent(HealingStatus.describe(quarantines), unused -> new ArrayList<>())
                        .add(key.partition());
            }
        }
        List<Statement> statements = new ArrayList<>();
        byCause.forEach((cause, partitions) -> statements.add(new Statement(
                Situation.QUARANTINED,
                "QUARANTINED: " + name(partitions) + ", because " + cause
                        + ". Brokers neither upload, delete nor read its tiered data. Rows may be missing, so the remote"
                        + " figures below may be too low.",
                "Run '" + HealingStatus.REPAIR_COMMAND + "', which brings the rows back.",
                partitions)));
        return statements;
    }

    private static String name(List<Integer> partitions) {
        return "partition " + partitions.get(0)
                + (partitions.size() == 1 ? "" : " (and " + (partitions.size() - 1) + " more)");
    }

    private static Optional<Statement> explainCluster(String clusterId, Optional<ClusterRecord> record, Instant now) {
        String next = "Run 'shelfmark state'.";
        if (record.isPresent() && record.get().state() == ClusterState.DRAINING_TO_BRIDGED) {
            return Optional.of(Statement.of(
                    Situation.ROLLING_BACK, "A rollback is under way. Uploads and deletions wait for its end.", next));
        }
        return SourceOfTruthNotice.of(clusterId, record, now)
                .map(notice -> Statement.of(
                        Situation.NOT_SOURCE_OF_TRUTH,
                        notice
                                + " The remote figures below are the catalogue's; uploads and retention are not examined.",
                        next));
    }

    private static Optional<Statement> explainLeader(
            int broker, @Nullable BrokerHeartbeat heartbeat, long revision, Instant now) {
        String leader = "Broker " + broker + " leads partitions of this topic and ";
        String ifSilent = "If it runs Kafka's own manager (remote.log.metadata.manager.class.name), restart it with the"
                + " plugin. Otherwise search its log for 'catalogue' before you restart it.";
        if (heartbeat == null) {
            return unavailable(leader + "has never sent a heartbeat to the catalogue.", ifSilent);
        }
        if (heartbeat.at().isBefore(now.minus(Heartbeats.SILENT))) {
            return unavailable(leader + "has sent no heartbeat since " + Formats.time(heartbeat.at()) + ".", ifSilent);
        }
        if (heartbeat.acknowledgedRevision() != revision
                && !heartbeat.waitingFor().isEmpty()) {
            return unavailable(
                    leader + "waits for " + heartbeat.waitingFor() + ".",
                    "Run 'shelfmark check', and search the broker's log for 'catalogue'. Do not restart it before you know why.");
        }
        return Optional.empty();
    }

    private static Optional<Statement> unavailable(String text, String next) {
        return Optional.of(Statement.of(Situation.LEADER_UNAVAILABLE, text, next));
    }

    /** Returns whether the catalogue's rows are current, so that conclusions may be drawn from them. */
    boolean isSourceOfTruth() {
        return ofCluster
                .filter(why -> why.situation() == Situation.NOT_SOURCE_OF_TRUTH)
                .isEmpty();
    }

    /** Returns whether this status already explains why the leader of a log uploads nothing. */
    boolean blocksUploads(@Nullable PartitionLog log) {
        return ofCluster.isPresent() || (log != null && (ofLeaders.containsKey(log.leader()) || isQuarantined(log)));
    }

    /** Returns whether a gap between a partition's rows says nothing about its records. */
    boolean mayLackRows(PartitionLog log) {
        return isQuarantined(log)
                || ofCluster.filter(why -> why.situation() == Situation.HEALING).isPresent();
    }

    private boolean isQuarantined(PartitionLog log) {
        return ofQuarantines.stream()
                .anyMatch(why -> why.warnsAbout(log.partition().partition()));
    }

    List<Statement> statements() {
        return Stream.of(ofCluster.stream(), ofLeaders.values().stream(), ofQuarantines.stream())
                .flatMap(Function.identity())
                .toList();
    }
}
