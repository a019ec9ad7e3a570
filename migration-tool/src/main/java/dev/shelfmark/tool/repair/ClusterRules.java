package dev.shelfmark.tool.repair;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.cluster.HealingStatus;
import dev.shelfmark.tool.cluster.Heartbeats;
import dev.shelfmark.tool.cluster.Refusals;
import dev.shelfmark.tool.console.Formats;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.MetadataTopic;
import dev.shelfmark.tool.kafka.TopicInfo;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Finds what is wrong with a cluster as a whole: its state, its brokers, and the settings of its topics. */
final class ClusterRules {

    private ClusterRules() {}

    static List<Finding> evaluate(ConsistencyChecker.Sources sources, Topics topics, Instant now) {
        StoreAdministration store = sources.administration();
        String id = sources.clusterId();
        Finding.Place place = new Finding.Place(id, "", "", null);
        List<Finding> findings = new ArrayList<>();
        BiConsumer<FindingType, String> found = (kind, detail) -> findings.add(Finding.of(kind, place, detail));

        Refusals refusals = Refusals.read(store, id, now, sources.brokers());
        ClusterRecord cluster = store.cluster(id).orElse(null);
        if (cluster == null) {
            found.accept(FindingType.CLOSED, "the cluster is not registered");
        } else {
            refusals.ofCatalogue().forEach(why -> found.accept(FindingType.REFUSED_BY_BROKER, why));
            if (cluster.state() == ClusterState.READY && findings.isEmpty()) {
                if (topics.healing().isHealing()) {
                    found.accept(FindingType.HEALING, HealingStatus.ROUND_UNDER_WAY);
                }
            }
            if (cluster.state() == ClusterState.RESTORING) {
                String detail = "set to restoring by " + cluster.changedBy() + ": " + cluster.note();
                findings.add(Finding.of(FindingType.CLOSED, place, detail).withSince(cluster.changedAt()));
            }
        }
        boolean inUse = cluster != null && cluster.state() == ClusterState.READY && findings.isEmpty();
        boolean migrated =
                topics.all().values().stream().map(Topics.Topic::name).anyMatch(MetadataTopic.NAME::equals);

        refusals.ofProcesses().forEach(why -> found.accept(FindingType.CLOSED_BROKER, why));
        Brokers brokers = sources.brokers();
        if (brokers != null) {
            for (int broker : Heartbeats.foreignBrokers(store, brokers, now)) {
                found.accept(
                        FindingType.FOREIGN_BROKER, "broker " + broker + " is not registered with this Kafka cluster");
            }
        }
        if (brokers != null && inUse && migrated) {
            Instant since = Heartbeats.storeTime(store, now).minus(Heartbeats.SILENT);
            Predicate<BrokerHeartbeat> recent = beat -> beat.at().isAfter(since);
            for (int broker : Heartbeats.brokersWithout(brokers.registeredBrokers(), store.heartbeats(id), recent)) {
                String silence = store.heartbeats(id).stream()
                        .filter(beat -> beat.brokerId() == broker)
                        .map(beat -> " has no heartbeat since " + Formats.time(beat.at()))
                        .findAny()
                        .orElse(" has never written a heartbeat");
                found.accept(FindingType.SILENT_BROKER, "broker " + broker + silence);
            }
        }
        topics.all().forEach((topicId, topic) -> checkCleanupPolicy(sources, topicId, topic.info(), findings));
        return findings;
    }

    private static void checkCleanupPolicy(
            ConsistencyChecker.Sources sources, UUID id, @Nullable TopicInfo topic, List<Finding> into) {
        if (topic != null
                && topic.tiered()
                && topic.cleanupPolicy().isEmpty()
                && (topic.retentionMs() >= 0 || topic.retentionBytes() >= 0)
                && sources.filter().selects(new PartitionKey(sources.clusterId(), id, 0), topic.name())) {
            into.add(Finding.of(
                    FindingType.EMPTY_CLEANUP_POLICY,
                    new Finding.Place(sources.clusterId(), topic.name(), TextualId.of(id), null),
                    "retention.ms is " + topic.retentionMs() + ", retention.bytes " + topic.retentionBytes()));
        }
    }
}
