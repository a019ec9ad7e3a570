package dev.shelfmark.tool.check.run;

import com.google.common.collect.Sets;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.tool.check.finding.CheckSummary.Unexamined;
import dev.shelfmark.tool.check.snapshot.PartitionSnapshot;
import dev.shelfmark.tool.check.snapshot.Sources;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.Leaders;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import dev.shelfmark.tool.support.kafka.Unknown;
import dev.shelfmark.tool.support.kafka.Unknown.Cause;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/** Asks the leaders which offsets they consider tiered, once for all partitions of a run, and before any row is read. */
final class TieredOffsetsReader {

    private final Sources sources;
    private final CheckScope scope;
    private final Omissions omissions;

    TieredOffsetsReader(Sources sources, CheckScope scope, Omissions omissions) {
        this.sources = sources;
        this.scope = scope;
        this.omissions = omissions;
    }

    /** Returns each partition's value for {@link PartitionSnapshot#tiered}. */
    Function<PartitionKey, @Nullable Answer<TieredOffsets>> read() {
        Map<PartitionKey, Answer<TieredOffsets>> offsets = new HashMap<>();
        Brokers brokers = sources.brokers();
        Leaders leaders = sources.leaders();
        if (brokers == null || leaders == null) {
            return offsets::get;
        }
        try {
            // One partition without a leader would make the whole request time out and fail.
            Set<TopicIdPartition> leaderless = Sets.filter(brokers.leaderlessTieredPartitions(), this::isExamined);
            for (TopicIdPartition id : leaderless) {
                offsets.put(keyOf(id), Unknown.LEADERLESS.answer());
                omissions.addLeaderless(Unexamined.COVERAGE, id);
            }
            Set<TopicIdPartition> led = Set.copyOf(
                    Sets.filter(brokers.tieredPartitions(), id -> isExamined(id) && !leaderless.contains(id)));
            leaders.tiered(led).forEach((id, tiered) -> {
                if (tiered.is(Cause.TOO_OLD)) {
                    throw tiered.unknown().orElseThrow().failure("list the offsets of " + id.topicPartition());
                }
                offsets.put(keyOf(id), tiered);
            });
            return offsets::get;
        } catch (CommandException e) {
            String why =
                    "records may be missing before a partition's first segment or after its last, because the brokers' tiered offsets are unknown: "
                            + e.getMessage();
            omissions.addUnknownOffsets(why);
            Unknown unknown = new Unknown(Cause.FAILED, why);
            return key -> unknown.answer();
        }
    }

    private boolean isExamined(TopicIdPartition id) {
        return scope.partitions().test(keyOf(id)) && sources.filter().selects(keyOf(id), id.topic());
    }

    private PartitionKey keyOf(TopicIdPartition id) {
        return KafkaMapping.key(sources.clusterId(), id);
    }
}
