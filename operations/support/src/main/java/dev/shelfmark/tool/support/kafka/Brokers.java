package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import dev.shelfmark.retry.Deadline;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * A Kafka cluster, as seen by an operator's client: its brokers, its topics and their offsets. Other subjects have clients
 * of their own, such as {@link #metadataTopic} and {@link #groups}. Every call has a time limit.
 */
public interface Brokers extends Leaders, AutoCloseable {

    /**
     * Makes all later calls, including writes, give up at this deadline, give or take a second. A
     * later {@link MetadataTopicClient#reader} gives up if it receives nothing for the remaining time, but waits for at least ten seconds.
     *
     * @param deadline null to remove an earlier one
     */
    void endBy(@Nullable Deadline deadline);

    /** Returns the id of the cluster that the brokers form. */
    String clusterId();

    /** All topics that this login may see, by id. */
    Map<Uuid, TopicInfo> topics();

    /**
     * Like {@link #topics()}, but does not fail if this login may not read the settings of some topics. From then on,
     * this client treats those topics as hidden. Use this only in read-only commands that report what they left out.
     *
     * @param denied receives the names of those topics
     */
    Map<Uuid, TopicInfo> topics(Consumer<String> denied);

    /**
     * Returns whether each topic exists, as far as this login can tell, along with its leaders.
     *
     * @param names the topics' names by id. We look topics up by name, because in a lookup by id, a topic that this
     *     login may not describe looks like a deleted one
     */
    Map<Uuid, TopicStatus> topicStatuses(Map<Uuid, String> names);

    /** Returns one of the {@link #topicStatuses}. */
    default TopicStatus topicStatus(Uuid id, String name) {
        return Objects.requireNonNull(topicStatuses(Map.of(id, name)).get(id));
    }

    /** Returns the sorted names of those of these topics whose presence is wanted. */
    default Set<String> namesOf(Map<Uuid, String> topics, Predicate<TopicStatus.Presence> wanted) {
        Map<Uuid, TopicStatus> found = Maps.filterValues(topicStatuses(topics), each -> wanted.test(each.presence()));
        return new TreeSet<>(Maps.filterKeys(topics, found::containsKey).values());
    }

    /** The partitions of the tiered topics that this login may see. */
    Set<TopicIdPartition> tieredPartitions();

    /** The partitions that have no leader, among the tiered topics that this login may see. */
    Set<TopicIdPartition> leaderlessTieredPartitions();

    /** Returns the {@link #tiered} offsets of the wanted {@link #tieredPartitions}, unless their topic has been deleted since. */
    default Map<TopicIdPartition, TieredOffsets> tieredOffsets(Predicate<TopicIdPartition> wanted) {
        return Answer.required(
                "list the offsets of", tiered(Set.copyOf(Sets.filter(tieredPartitions(), wanted::test))));
    }

    /** Returns the {@link #ranges} of the logs. A partition that the result lacks has been deleted. */
    default Map<TopicPartition, LogRange> logRanges(Set<TopicPartition> partitions) {
        return Answer.required("list the offsets of", ranges(partitions));
    }

    @Override
    default Map<TopicIdPartition, Answer<PartitionLog>> logs(Collection<String> topics) {
        return logs(topics, Set.of());
    }

    /** Like {@link #logs(Collection)}, but does not wait for the skipped partitions, which stay unknown. */
    Map<TopicIdPartition, Answer<PartitionLog>> logs(Collection<String> topics, Set<TopicPartition> skipped);

    /**
     * Like {@link #offsets}, but a partition is unknown if it has no leader, or if that has not answered within ten
     * seconds. Commands that ask more than once use this through {@link TolerantLeaders}.
     */
    Map<TopicPartition, Answer<ListOffsetsResultInfo>> askLeaders(Set<TopicPartition> partitions, OffsetKind kind);

    /**
     * Returns the size in bytes of each replica of a topic, by broker id. Brokers that do not answer are left out, and
     * the result is empty if this login lacks Describe on the cluster.
     */
    Map<TopicPartition, Map<Integer, Long>> replicaSizes(String topic);

    /** Looks up the first record at or after a time. Its offset and timestamp are -1 if there is none. */
    Answer<ListOffsetsResultInfo> firstRecordSince(TopicPartition partition, long timestampMs);

    /** Whether {@code metadata.version} shows that every broker runs Kafka 4.0 or newer. */
    boolean runKafka4();

    /**
     * Returns whether each registered broker is active, by broker id. Brokers that are down are included until they are
     * unregistered, provided that the cluster's Kafka version can list them.
     */
    Map<Integer, Boolean> registeredBrokers();

    /** Returns the ids of those {@link #registeredBrokers} that are active. */
    default Set<Integer> activeBrokers() {
        return new TreeSet<>(
                Maps.filterValues(registeredBrokers(), active -> active).keySet());
    }

    /**
     * Returns the brokers' current settings. Settings that Kafka does not know, such as a plugin's, have a null value.
     * Brokers that do not answer are left out, and the result is empty if this login lacks DescribeConfigs on the
     * cluster.
     */
    Map<Integer, Config> brokerSettings(Set<Integer> brokers);

    /** Returns the brokers, the replica assignments and this login's ACLs. Works while partitions have no leader. */
    ClusterLayout layout();

    /** Returns the client for the topic of Kafka's own manager. */
    MetadataTopicClient metadataTopic();

    /** Returns the client that has the leaders read records. */
    RecordReads reads();

    /** Returns the client that asks single replicas, including followers. */
    Replicas replicas();

    /** Returns the groups that consume from these brokers. */
    Groups groups();

    @Override
    void close();

    /** Creates the client for a cluster. */
    @FunctionalInterface
    interface Connector {
        /** Returns without connecting. If the cluster is unreachable, the first call fails. */
        Brokers connect(KafkaConnection connection);
    }
}
