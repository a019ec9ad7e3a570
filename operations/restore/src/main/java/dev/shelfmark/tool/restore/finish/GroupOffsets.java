package dev.shelfmark.tool.restore.finish;

import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.restore.files.SettingsBackup.Position;
import dev.shelfmark.tool.support.kafka.OffsetsTopic;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.AlterConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.AlterShareGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/**
 * Gives the groups their planned offsets, overwriting any that they already have. Tiered records cannot be read while
 * tiered storage is paused, so a consumer that connected too early will have skipped them.
 */
final class GroupOffsets {
    /** A coordinator writes each request as one batch, which Kafka limits to 1 MB by default. */
    private static final int BYTES_PER_REQUEST = 128 * 1024;

    /** More than an offset takes in that batch, not counting its names and its metadata. */
    private static final int BYTES_PER_OFFSET = 100;

    private final NewCluster cluster;
    private final Plan plan;

    GroupOffsets(NewCluster cluster, Plan plan) {
        this.cluster = cluster;
        this.plan = plan;
    }

    /** Returns how many groups were changed. */
    int commit() {
        OffsetsTopic offsetsTopic = cluster.call(
                "describe " + OffsetsTopic.NAME,
                () -> CompletableFuture.completedFuture(OffsetsTopic.describe(cluster.kafka(), OffsetsTopic.NAME)));
        plan.shareGroupSettings().forEach((id, settings) -> {
            if (!settings.isEmpty()) {
                cluster.configure(
                        "set the settings of share group " + id,
                        new ConfigResource(ConfigResource.Type.GROUP, id),
                        settings);
            }
        });
        int changed = 0;
        for (var group : plan.groups().entrySet()) {
            changed += commit(group.getKey(), group.getValue(), offsetsTopic.partitionOf(group.getKey())) ? 1 : 0;
        }
        for (var group : plan.shareGroups().entrySet()) {
            changed += setStarts(group.getKey(), group.getValue(), offsetsTopic.partitionOf(group.getKey())) ? 1 : 0;
        }
        return changed;
    }

    private boolean commit(String id, List<Position> planned, List<TopicPartition> storedIn) {
        var present = cluster.callLeaders(
                "read the offsets of group " + id,
                storedIn,
                timeoutMs -> cluster.admin()
                        .listConsumerGroupOffsets(id, new ListConsumerGroupOffsetsOptions().timeoutMs(timeoutMs))
                        .partitionsToOffsetAndMetadata());
        List<Position> differing = planned.stream()
                .filter(position -> {
                    OffsetAndMetadata committed = present.get(partitionOf(position));
                    return committed == null || committed.offset() != position.offset();
                })
                .toList();
        for (List<Position> request : requests(id, differing)) {
            var offsets = byPartition(
                    request,
                    saved -> new OffsetAndMetadata(
                            saved.offset(),
                            Optional.of(saved.leaderEpoch()).filter(known -> known >= 0),
                            saved.metadata()));
            cluster.callLeaders(
                    "commit offsets for group " + id + " (its consumers must be stopped)",
                    storedIn,
                    timeoutMs -> cluster.admin()
                            .alterConsumerGroupOffsets(
                                    id, offsets, new AlterConsumerGroupOffsetsOptions().timeoutMs(timeoutMs))
                            .all());
        }
        return !differing.isEmpty();
    }

    /** Sets even an offset that is right already, because that also forgets which later records were acknowledged. */
    private boolean setStarts(String id, List<Position> planned, List<TopicPartition> storedIn) {
        for (List<Position> request : requests(id, planned)) {
            cluster.callLeaders(
                    "set the offsets of share group " + id + " (its consumers must be stopped)",
                    storedIn,
                    timeoutMs -> cluster.admin()
                            .alterShareGroupOffsets(
                                    id,
                                    byPartition(request, Position::offset),
                                    new AlterShareGroupOffsetsOptions().timeoutMs(timeoutMs))
                            .all());
        }
        return !planned.isEmpty();
    }

    /** Divides a group's offsets into requests that Kafka accepts. */
    static List<List<Position>> requests(String group, List<Position> positions) {
        List<List<Position>> requests = new ArrayList<>();
        long bytes = BYTES_PER_REQUEST;
        for (Position position : positions) {
            if (bytes >= BYTES_PER_REQUEST) {
                requests.add(new ArrayList<>());
                bytes = 0;
            }
            requests.get(requests.size() - 1).add(position);
            bytes += BYTES_PER_OFFSET
                    + (long) (group + position.topic() + position.metadata()).getBytes(StandardCharsets.UTF_8).length;
        }
        return requests;
    }

    private static <T> Map<TopicPartition, T> byPartition(List<Position> positions, Function<Position, T> value) {
        return positions.stream().collect(Collectors.toMap(GroupOffsets::partitionOf, value));
    }

    private static TopicPartition partitionOf(Position position) {
        return new TopicPartition(position.topic(), position.partition());
    }
}
