package dev.shelfmark.tool.repair;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.cluster.Heartbeats;
import dev.shelfmark.tool.cluster.Refusals;
import dev.shelfmark.tool.kafka.Brokers;
import dev.shelfmark.tool.kafka.MetadataTopic;
import dev.shelfmark.tool.kafka.TopicInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Finds what is wrong with a cluster as a whole: its state, its brokers, and the settings of its topics. */
final class ClusterRules {

    /** Brokers write a heartbeat every minute. The rest is for clocks that differ. */
    private static final Duration SILENCE = Duration.ofMinutes(10);

    private final Survey.Sources sources;
    private final Finding.Place place;
    private final List<Finding> findings = new ArrayList<>();

    private ClusterRules(Survey.Sources sources) {
        this.sources = sources;
        this.place = new Finding.Place(sources.clusterId(), "", "", null);
    }

    static List<Finding> judge(Survey.Sources sources, Topics topics, Instant now) {
        ClusterRules rules = new ClusterRules(sources);
        boolean inUse = rules.state();
        Refusals.ofProcesses(sources.administration(), sources.clusterId(), now)
                .forEach(why -> rules.found(Kind.CLOSED_BROKER, why));
        Brokers brokers = sources.brokers();
        if (brokers != null) {
            for (int broker : Heartbeats.foreign(sources.administration(), brokers, now)) {
                rules.found(Kind.FOREIGN_BROKER, "broker " + broker + " is not registered with this Kafka cluster");
            }
            boolean migrated =
                    topics.all().values().stream().map(Topics.Topic::name).anyMatch(MetadataTopic.NAME::equals);
            if (inUse && migrated) {
                rules.silentBrokers(brokers, now);
            }
        }
        topics.all().forEach((id, topic) -> rules.cleanupPolicy(id, topic.info()));
        return rules.findings;
    }

    /** Returns whether brokers should be using the catalogue. */
    private boolean state() {
        ClusterRecord cluster =
                sources.administration().cluster(sources.clusterId()).orElse(null);
        if (cluster == null) {
            found(Kind.CLOSED, "the cluster is not registered");
            return false;
        }
        Refusals.of(sources.administration(), cluster).forEach(why -> found(Kind.REFUSED_BY_BROKER, why));
        if (cluster.state() == ClusterState.RESTORING) {
            String detail = "set to restoring by " + cluster.changedBy() + ": " + cluster.note();
            findings.add(Finding.of(Kind.CLOSED, place, detail).since(cluster.changedAt()));
        }
        return findings.isEmpty() && cluster.state() == ClusterState.READY;
    }

    private void silentBrokers(Brokers brokers, Instant now) {
        Set<Integer> heard = sources.administration().heartbeats(sources.clusterId()).stream()
                .filter(beat -> beat.at().isAfter(now.minus(SILENCE)))
                .map(BrokerHeartbeat::brokerId)
                .collect(Collectors.toSet());
        brokers.registeredBrokers().forEach((broker, active) -> {
            if (active && !heard.contains(broker)) {
                found(
                        Kind.SILENT_BROKER,
                        "broker " + broker + " has written no heartbeat for " + SILENCE.toMinutes() + " minutes");
            }
        });
    }

    private void cleanupPolicy(UUID id, @Nullable TopicInfo topic) {
        if (topic != null
                && topic.tiered()
                && topic.cleanupPolicy().isEmpty()
                && (topic.retentionMs() >= 0 || topic.retentionBytes() >= 0)
                && sources.filter().passes(new PartitionKey(sources.clusterId(), id, 0), topic.name())) {
            findings.add(Finding.of(
                    Kind.EMPTY_CLEANUP_POLICY,
                    new Finding.Place(sources.clusterId(), topic.name(), TextualId.of(id), null),
                    "retention.ms is " + topic.retentionMs() + ", retention.bytes " + topic.retentionBytes()));
        }
    }

    private void found(Kind kind, String detail) {
        findings.add(Finding.of(kind, place, detail));
    }
}
