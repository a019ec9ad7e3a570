package dev.shelfmark.tool.support.kafka;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.SharePartitionOffsetInfo;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.internals.Topic;

/** Implements {@link Groups} with Kafka's admin client. */
public final class KafkaGroups implements Groups {

    /** Somewhat longer than the default of {@code auto.commit.interval.ms}. */
    private static final Duration COMMIT_INTERVAL = Duration.ofSeconds(6);

    /** Several times as long as a moving group is listed by neither its old coordinator nor its new one. */
    private static final Duration BETWEEN_LISTINGS = Duration.ofMillis(500);

    private static final Set<GroupState> WITHOUT_MEMBERS = Set.of(GroupState.EMPTY, GroupState.DEAD);

    private final KafkaClients kafka;

    public KafkaGroups(KafkaClients kafka) {
        this.kafka = kafka;
    }

    /**
     * Lists twice, because Kafka's list silently omits a group while its coordinator moves.
     *
     * @param onFailure is called if a broker fails to list its groups; if it returns, those groups are left out
     */
    public Collection<GroupListing> all(Consumer<CommandException> onFailure) {
        Map<String, GroupListing> byId = new HashMap<>();
        listOnce(onFailure).forEach(group -> byId.put(group.groupId(), group));
        sleep(BETWEEN_LISTINGS);
        listOnce(onFailure).forEach(group -> byId.put(group.groupId(), group));
        return byId.values();
    }

    private Collection<GroupListing> listOnce(Consumer<CommandException> onFailure) {
        var answer = kafka.admin().listGroups();
        try {
            return kafka.get("list the groups", answer.all());
        } catch (CommandException e) {
            onFailure.accept(e);
            return kafka.get("list the groups", answer.valid());
        }
    }

    @Override
    public Listing list(Set<TopicPartition> partitions) {
        // A coordinator may come or go during the listing, so look before and afterwards.
        Optional<String> before = whyCoordinatorsAreMissing(OffsetsTopic.NAME);
        Collection<GroupListing> listed = all(failure -> {
            throw failure;
        });
        Optional<String> whyIncomplete = before.or(() -> whyCoordinatorsAreMissing(OffsetsTopic.NAME))
                .or(() -> whyShareOffsetsAreMissing(listed))
                .or(this::whyAclsHideGroups);

        List<Group> groups = new ArrayList<>();
        Set<String> hidden = new TreeSet<>();
        for (List<GroupListing> batch : Iterables.partition(listed, KafkaClients.PER_REQUEST)) {
            askForOffsets(batch).forEach((group, answer) -> {
                try {
                    Map<TopicPartition, Long> offsets = new HashMap<>(kafka.getUnless(
                                    GroupIdNotFoundException.class, "fetch the offsets of " + group.groupId(), answer)
                            .orElse(Map.of()));
                    offsets.keySet().retainAll(partitions);
                    if (!offsets.isEmpty()) {
                        groups.add(new Group(group.groupId(), isShareGroup(group), hasMembers(group), offsets));
                    }
                } catch (CommandException e) {
                    e.rethrowUnlessCausedBy(GroupAuthorizationException.class);
                    hidden.add(group.groupId());
                }
            });
        }
        return new Listing(groups, hidden, whyIncomplete.or(() -> whyShareOffsetsAreMissing(listed)));
    }

    private Map<GroupListing, KafkaFuture<Map<TopicPartition, Long>>> askForOffsets(List<GroupListing> groups) {
        Map<String, ListConsumerGroupOffsetsSpec> others = new HashMap<>();
        Map<GroupListing, KafkaFuture<Map<TopicPartition, Long>>> answers = new HashMap<>();
        for (GroupListing group : groups) {
            String id = group.groupId();
            if (isShareGroup(group)) {
                answers.put(
                        group,
                        kafka.admin()
                                .listShareGroupOffsets(Map.of(id, new ListShareGroupOffsetsSpec()))
                                .partitionsToOffsetInfo(id)
                                .thenApply(offsets -> known(offsets, KafkaGroups::startOfUnread)));
            } else {
                others.put(id, new ListConsumerGroupOffsetsSpec());
            }
        }
        if (!others.isEmpty()) {
            var result = kafka.admin().listConsumerGroupOffsets(others);
            groups.forEach(group -> answers.computeIfAbsent(
                    group,
                    other -> result.partitionsToOffsetAndMetadata(other.groupId())
                            .thenApply(offsets -> known(offsets, OffsetAndMetadata::offset))));
        }
        return answers;
    }

    /**
     * Returns -1 for a share group that has read everything. Kafka saves the start offset only with the following
     * acknowledgement, so it stays before the last records that were read, whereas the lag is exact.
     */
    private static long startOfUnread(SharePartitionOffsetInfo position) {
        return position.lag().equals(Optional.of(0L)) ? -1 : position.startOffset();
    }

    /** Kafka's client has null for a partition without an offset. */
    private static <T> Map<TopicPartition, Long> known(Map<TopicPartition, T> positions, ToLongFunction<T> offset) {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        positions.forEach((partition, position) -> {
            if (position != null && offset.applyAsLong(position) >= 0) {
                offsets.put(partition, offset.applyAsLong(position));
            }
        });
        return offsets;
    }

    private static boolean isShareGroup(GroupListing group) {
        return group.type().equals(Optional.of(GroupType.SHARE));
    }

    private static boolean hasMembers(GroupListing group) {
        return group.groupState().filter(WITHOUT_MEMBERS::contains).isEmpty();
    }

    /** Kafka's client silently leaves out the offsets that are stored in a partition without a leader. */
    private Optional<String> whyShareOffsetsAreMissing(Collection<GroupListing> listed) {
        return listed.stream().anyMatch(KafkaGroups::isShareGroup)
                ? whyCoordinatorsAreMissing(Topic.SHARE_GROUP_STATE_TOPIC_NAME)
                : Optional.empty();
    }

    private Optional<String> whyCoordinatorsAreMissing(String name) {
        OffsetsTopic topic = OffsetsTopic.describe(kafka, name);
        if (topic.isHidden()) {
            return Optional.of(lacksDescribeOn("the topic " + name));
        }
        return topic.leaderless().isEmpty()
                ? Optional.empty()
                : Optional.of("there is no leader for " + Formats.some(topic.leaderless()));
    }

    /** Brokers list every group to a login with Describe on the cluster, and silently filter the list for others. */
    private Optional<String> whyAclsHideGroups() {
        Set<AclOperation> allowed = kafka.get(
                "describe the cluster",
                kafka.admin()
                        .describeCluster(new DescribeClusterOptions().includeAuthorizedOperations(true))
                        .authorizedOperations());
        return allowed != null && allowed.contains(AclOperation.DESCRIBE)
                ? Optional.empty()
                : Optional.of(lacksDescribeOn("the cluster"));
    }

    private static String lacksDescribeOn(String resource) {
        return "this login lacks Describe on " + resource + ". " + Acls.ADVICE;
    }

    @Override
    public boolean move(Group group, Map<TopicPartition, Long> offsets) {
        KafkaFuture<Void> answer = group.isShareGroup()
                ? kafka.admin().alterShareGroupOffsets(group.id(), offsets).all()
                : kafka.admin()
                        .alterConsumerGroupOffsets(group.id(), Maps.transformValues(offsets, OffsetAndMetadata::new))
                        .all();
        try {
            kafka.get("move the group " + group.id() + ", which needs Read on the group and its topics", answer);
            return true;
        } catch (CommandException e) {
            e.rethrowUnlessCausedBy(UnknownMemberIdException.class, GroupNotEmptyException.class);
            return false;
        }
    }

    @Override
    public void awaitCommits() {
        sleep(COMMIT_INTERVAL);
    }

    private static void sleep(Duration time) {
        if (!Ticker.SYSTEM.sleep(time)) {
            throw CommandException.refused("stopped before the end");
        }
    }
}
