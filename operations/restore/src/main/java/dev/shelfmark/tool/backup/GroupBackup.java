package dev.shelfmark.tool.backup;

import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.restore.files.SettingsBackup.Position;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.KafkaClients;
import dev.shelfmark.tool.support.kafka.KafkaGroups;
import dev.shelfmark.tool.support.kafka.OffsetsTopic;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;

/**
 * Reads the groups for a backup. Kafka's list silently omits a group while its coordinator moves or has no leader, so
 * we list twice, and ask for each saved group by name, which waits for its coordinator. Use an instance only once.
 */
final class GroupBackup {
    /** Short, because Kafka's client looks for a missing coordinator without a pause. */
    private static final int UNLISTED_TIMEOUT_MS = 5_000;

    private final KafkaClients kafka;
    private final EarlierRuns earlier;
    private final Shortfalls shortfalls;
    private final Messages messages;

    private final Set<String> listed = new TreeSet<>();
    private final Set<String> listedShareGroups = new TreeSet<>();
    private final Set<TopicPartition> leaderless = new LinkedHashSet<>();
    private final Set<String> hidden = new TreeSet<>();
    private final Set<String> unsupported = new TreeSet<>();
    private final Set<String> unanswered = new TreeSet<>();
    private boolean isListPartial;

    /** The groups' part of a {@link SettingsBackup}. */
    record SavedGroups(
            Map<String, List<Position>> consumers,
            Map<String, List<Position>> shares,
            Map<String, Map<String, String>> shareSettings) {}

    GroupBackup(KafkaClients kafka, EarlierRuns earlier, Shortfalls shortfalls, Messages messages) {
        this.kafka = kafka;
        this.earlier = earlier;
        this.shortfalls = shortfalls;
        this.messages = messages;
    }

    SavedGroups read() {
        OffsetsTopic offsetsTopic = list();
        Map<String, List<Position>> consumers = read(
                Sets.difference(listed, listedShareGroups),
                unlisted(SettingsBackup::groups, offsetsTopic),
                this::askConsumerGroups);
        Map<String, List<Position>> shares = readShareGroups(unlisted(SettingsBackup::shareGroups, offsetsTopic));
        report(offsetsTopic);
        return new SavedGroups(consumers, shares, settings(shares.keySet()));
    }

    /** Looks at the groups' partitions before and after the listings, because a leader may come or go meanwhile. */
    private OffsetsTopic list() {
        leaderless.addAll(OffsetsTopic.describe(kafka, OffsetsTopic.NAME).leaderless());
        new KafkaGroups(kafka).all(this::tolerateSilentBroker).forEach(group -> {
            listed.add(group.groupId());
            if (group.type().equals(Optional.of(GroupType.SHARE))) {
                listedShareGroups.add(group.groupId());
            }
        });
        OffsetsTopic after = OffsetsTopic.describe(kafka, OffsetsTopic.NAME);
        leaderless.addAll(after.leaderless());
        return after;
    }

    private void tolerateSilentBroker(CommandException failure) {
        if (!CommandException.isRetriable(failure)) {
            throw failure;
        }
        isListPartial = true;
    }

    /** Returns the saved groups that were not listed, apart from those that are known to have no coordinator. */
    private List<String> unlisted(Function<SettingsBackup, Map<String, ?>> kind, OffsetsTopic topic) {
        // Asking for a group would create the topic.
        boolean mayExist = topic.isHidden() || !topic.partitions().isEmpty();
        return earlier.predecessors()
                .flatMap(backup -> kind.apply(backup).keySet().stream())
                .distinct()
                .filter(id ->
                        mayExist && !listed.contains(id) && Collections.disjoint(topic.partitionOf(id), leaderless))
                .toList();
    }

    /** Asks for some groups' offsets, and returns the answer for each. */
    private interface Request {
        Function<String, KafkaFuture<List<Position>>> send(List<String> ids, @Nullable Integer timeoutMs);
    }

    private Map<String, List<Position>> read(Set<String> ids, List<String> unlisted, Request request) {
        Map<String, List<Position>> groups = new TreeMap<>();
        for (List<String> batch : Iterables.partition(ids, KafkaClients.PER_REQUEST)) {
            var answers = request.send(batch, null);
            batch.forEach(id -> await(id, answers.apply(id)).ifPresent(positions -> groups.put(id, positions)));
        }
        for (List<String> batch : Iterables.partition(unlisted, KafkaClients.PER_REQUEST)) {
            var answers = request.send(batch, UNLISTED_TIMEOUT_MS);
            batch.forEach(id -> await(id, answers.apply(id))
                    .filter(positions -> !positions.isEmpty())
                    .ifPresent(positions -> groups.put(id, positions)));
        }
        return groups;
    }

    private Optional<List<Position>> await(String id, KafkaFuture<List<Position>> answer) {
        // Explaining a timeout takes seconds, and a coordinator that hangs may have thousands of groups.
        if (!unanswered.isEmpty() && answer.isCompletedExceptionally()) {
            unanswered.add(id);
            return Optional.empty();
        }
        try {
            return kafka.getUnless(GroupIdNotFoundException.class, "read the offsets of group " + id, answer);
        } catch (CommandException e) {
            if (CommandException.isRetriable(e)) {
                unanswered.add(id);
            } else if (e.getCause() instanceof GroupAuthorizationException) {
                hidden.add(id);
            } else if (e.getCause() instanceof UnsupportedVersionException && listedShareGroups.contains(id)) {
                unsupported.add(id);
            } else {
                throw e;
            }
            return Optional.empty();
        }
    }

    private Function<String, KafkaFuture<List<Position>>> askConsumerGroups(
            List<String> ids, @Nullable Integer timeoutMs) {
        var answers = kafka.admin()
                .listConsumerGroupOffsets(
                        Maps.toMap(ids, id -> new ListConsumerGroupOffsetsSpec()),
                        new ListConsumerGroupOffsetsOptions().timeoutMs(timeoutMs));
        return id -> answers.partitionsToOffsetAndMetadata(id)
                .thenApply(offsets -> positions(
                        offsets,
                        (partition, committed) -> position(
                                partition, committed.offset(), committed.leaderEpoch(), committed.metadata())));
    }

    private Function<String, KafkaFuture<List<Position>>> askShareGroups(
            List<String> ids, @Nullable Integer timeoutMs) {
        var answers = kafka.admin()
                .listShareGroupOffsets(
                        Maps.toMap(ids, id -> new ListShareGroupOffsetsSpec()),
                        new ListShareGroupOffsetsOptions().timeoutMs(timeoutMs));
        return id -> answers.partitionsToOffsetInfo(id)
                .thenApply(offsets -> positions(
                        offsets,
                        (partition, start) -> position(partition, start.startOffset(), start.leaderEpoch(), "")));
    }

    /** Kafka's client silently leaves out the offsets that are stored in a partition without a leader. */
    private Map<String, List<Position>> readShareGroups(List<String> unlisted) {
        if (listedShareGroups.isEmpty() && unlisted.isEmpty()) {
            return Map.of();
        }
        leaderless.addAll(
                OffsetsTopic.describe(kafka, Topic.SHARE_GROUP_STATE_TOPIC_NAME).leaderless());
        if (leaderless.stream().anyMatch(partition -> partition.topic().equals(Topic.SHARE_GROUP_STATE_TOPIC_NAME))) {
            return Map.of();
        }
        Map<String, List<Position>> groups = read(listedShareGroups, unlisted, this::askShareGroups);
        leaderless.addAll(
                OffsetsTopic.describe(kafka, Topic.SHARE_GROUP_STATE_TOPIC_NAME).leaderless());
        return groups;
    }

    private static <T> List<Position> positions(
            Map<TopicPartition, T> offsets, BiFunction<TopicPartition, T, Position> convert) {
        List<Position> positions = new ArrayList<>();
        offsets.forEach((partition, offset) -> {
            if (offset != null) {
                positions.add(convert.apply(partition, offset));
            }
        });
        return positions;
    }

    private static Position position(TopicPartition partition, long offset, Optional<Integer> epoch, String metadata) {
        return new Position(partition.topic(), partition.partition(), offset, epoch.orElse(-1), metadata);
    }

    /** A share group's settings decide what it receives, because its consumers cannot choose an isolation level. */
    private Map<String, Map<String, String>> settings(Set<String> ids) {
        Map<String, Map<String, String>> settings = new TreeMap<>();
        Set<String> denied = new TreeSet<>();
        for (List<String> batch : Iterables.partition(ids, KafkaClients.PER_REQUEST)) {
            var groups = batch.stream()
                    .map(id -> new ConfigResource(ConfigResource.Type.GROUP, id))
                    .toList();
            kafka.admin()
                    .describeConfigs(groups)
                    .values()
                    .forEach((group, answer) -> kafka.getUnless(
                                    GroupAuthorizationException.class,
                                    "describe the settings of group " + group.name(),
                                    answer)
                            .ifPresentOrElse(
                                    config -> settings.put(
                                            group.name(),
                                            config.entries().stream()
                                                    .filter(entry -> entry.value() != null
                                                            && entry.source()
                                                                    == ConfigEntry.ConfigSource.DYNAMIC_GROUP_CONFIG)
                                                    .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value))),
                                    () -> denied.add(group.name())));
        }
        if (!denied.isEmpty()) {
            earlier.predecessors()
                    .forEach(saved -> settings.putAll(Maps.filterKeys(saved.shareGroupSettings(), denied::contains)));
            shortfalls.tolerate("the backup lacks the current settings of the share groups " + Formats.some(denied)
                    + ", because this login lacks DescribeConfigs on them. " + Acls.ADVICE);
        }
        return settings;
    }

    private void report(OffsetsTopic offsetsTopic) {
        if (!leaderless.isEmpty()) {
            shortfalls.add("the backup lacks any groups that are stored in " + Formats.some(leaderless)
                    + ", because there is no leader");
        }
        if (isListPartial) {
            shortfalls.add("the backup may lack groups, because a broker does not list its groups");
        }
        if (!unanswered.isEmpty()) {
            shortfalls.add("the backup lacks the groups " + Formats.some(unanswered)
                    + ", because their coordinator does not answer");
        }
        // An unlisted group may have been deleted together with its ACLs.
        hidden.retainAll(listed);
        if (!hidden.isEmpty()) {
            shortfalls.add("this login may not describe the groups " + Formats.some(hidden) + ". " + Acls.ADVICE);
        }
        if (offsetsTopic.isHidden() && earlier.saved().equals(SettingsBackup.NONE)) {
            messages.warning("this login may not describe " + OffsetsTopic.NAME
                    + ", so the command cannot tell whether an outage is hiding groups from this first backup. "
                    + Acls.ADVICE);
        }
        if (!unsupported.isEmpty()) {
            shortfalls.tolerate("the backup lacks the share groups " + Formats.some(unsupported)
                    + ", because brokers before Kafka 4.1 do not report their offsets");
        }
    }
}
