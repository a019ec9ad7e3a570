package dev.shelfmark.tool.migrate.preflight;

import dev.shelfmark.store.StoreException;
import dev.shelfmark.tool.check.BucketComparison;
import dev.shelfmark.tool.migrate.preflight.MissingRecords.Part;
import dev.shelfmark.tool.migrate.preflight.MissingRecords.Place;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.run.TopicRules;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.shared.Obstacles;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Answer;
import dev.shelfmark.tool.support.kafka.Assignment;
import dev.shelfmark.tool.support.kafka.Leaders;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import dev.shelfmark.tool.support.log.CatalogueGaps;
import dev.shelfmark.tool.support.log.Gap;
import dev.shelfmark.tool.support.log.GivenUpGaps;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Finds offsets that brokers count as tiered, but for which the catalogue has no segment, and says what to do. */
public final class MissingOffsets {
    private static final String RUN_AGAIN = "and then run this command again";
    private static final String RUN_CHECK = "Run 'shelfmark check' with the bucket to see how to save the records";

    private MissingOffsets() {}

    /**
     * Returns the missing offsets, except in the partitions that these leaders go on without.
     *
     * @param catchUp imports what brokers have tiered in the meantime. Offsets count as missing only if they are
     *     missing both before and after it runs
     */
    public static List<Gap> find(Migration run, Runnable catchUp, Leaders leaders) {
        Map<TopicIdPartition, Long> lastMissing = new HashMap<>();
        gaps(run, leaders).forEach(gap -> lastMissing.merge(gap.partition(), gap.last(), Math::max));
        if (lastMissing.isEmpty()) {
            return List.of();
        }
        catchUp.run();
        return gaps(run, leaders).stream()
                .filter(gap -> gap.start() <= lastMissing.getOrDefault(gap.partition(), -1L))
                .toList();
    }

    private static List<Gap> gaps(Migration run, Leaders leaders) {
        return CatalogueGaps.find(
                leaders,
                run.clusterId(),
                run.store(),
                Answer.onlyKnown(leaders.tiered(run.kafka().tieredPartitions())));
    }

    /** Leaves out the gaps that were given up before, and that the plugin passes. */
    private static List<Gap> losses(Migration run, List<Gap> gaps) {
        return GivenUpGaps.notAccepted(gaps, run.store().listing(), run.clusterId());
    }

    /** Describes missing offsets in a few words. */
    public static String describe(List<Gap> gaps) {
        return "no segment is known for " + Gap.count(gaps) + " tiered offsets: " + Gap.describe(gaps);
    }

    /** Returns the obstacle that missing offsets are to a migration; see {@link #obstacle}. */
    public static Optional<Obstacle> beforeMigration(
            Migration run, Runnable catchUp, Supplier<@Nullable BucketComparison> bucket) {
        return obstacle(
                run,
                find(run, catchUp, run.kafka()),
                bucket,
                missing -> "Do not restart any broker yet. " + advise(run, missing));
    }

    /** Returns the obstacle that missing offsets are to a rollback; see {@link #obstacle}. */
    static Optional<Obstacle> beforeRollback(Migration run) {
        return obstacle(
                run,
                find(run, () -> {}, run.kafka()),
                () -> null,
                missing -> RUN_CHECK
                        + ", and how to get the consumer groups past those that are lost (docs/guides/repair.md#move-consumers-past-a-gap)");
    }

    /**
     * Fails if offsets have gone missing since the last look, for example because a topic's tiering came back
     * before the cutover could make it safe. The cutover has happened, so a look that fails is only a warning.
     */
    public static void requireNoneAfterCutover(Migration run) {
        run.cancellation().endIn(run.options().deadline());
        List<Gap> gaps = List.of();
        try {
            gaps = losses(run, find(run, () -> {}, run.kafka())).stream()
                    .filter(gap -> !run.acceptedLoss().covers(gap))
                    .toList();
        } catch (CommandException | StoreException e) {
            run.progress()
                    .warning("could not look for missing offsets after the cutover, so run 'shelfmark check': "
                            + e.getMessage());
        }
        if (!gaps.isEmpty()) {
            throw CommandException.refused("the cutover is complete, so every broker needs the plugin. However, "
                    + describe(gaps) + ". Do not restart any broker yet. " + RUN_CHECK);
        }
    }

    /**
     * Prints where each of the missing records is, so that the operator knows what accepting the loss would mean.
     * Returns a warning if the operator has accepted them all, an error if not, or empty if none are missing.
     */
    private static Optional<Obstacle> obstacle(
            Migration run,
            List<Gap> found,
            Supplier<@Nullable BucketComparison> bucket,
            Function<MissingRecords, String> advice) {
        List<Gap> gaps = losses(run, found);
        run.acceptedLoss().found(found, gaps);
        if (gaps.isEmpty()) {
            return Optional.empty();
        }
        boolean isAccepted = gaps.stream().allMatch(run.acceptedLoss()::covers);
        // Listing a bucket takes long, and a cutover that continues must end before its deadline.
        MissingRecords missing = new MissingRecords(run, gaps, isAccepted ? () -> null : bucket);
        missing.parts().forEach(part -> run.progress().warning(part.toString()));
        if (isAccepted) {
            return Optional.of(Obstacle.warning(
                    Obstacle.Kind.MISSING_OFFSETS,
                    describe(gaps),
                    "You have accepted their loss with --accept-missing-offsets"));
        }
        return Optional.of(Obstacle.error(
                Obstacle.Kind.MISSING_OFFSETS,
                describe(gaps),
                advice.apply(missing)
                        + ". To accept the loss of all records that are listed above, add --accept-missing-offsets "
                        + Gap.count(gaps)));
    }

    /** Chooses the next step. Records on disk come first, because local retention does not wait. */
    private static String advise(Migration run, MissingRecords missing) {
        List<Part> parts = missing.parts();
        List<String> onDisk = parts.stream()
                .filter(part -> part.place() == Place.DISK)
                .map(part -> part.partition().topic())
                .distinct()
                .toList();
        List<String> expiring = onDisk.stream()
                .filter(topic -> missing.logsOf(topic).stream()
                        .anyMatch(log ->
                                log.map(known -> expiresLocally(known.topic())).orElse(true)))
                .toList();
        if (!expiring.isEmpty()) {
            run.progress()
                    .warning("the records are safe only while the next command's settings stay in force. "
                            + TopicRules.MANAGED_TOPICS);
            printCommands(run, expiring, "local.retention.ms=-2,local.retention.bytes=-2");
            return "First keep the records on disk with the kafka-configs.sh command above, " + RUN_AGAIN;
        }
        // Only now is it safe to rely on the disks, because local retention no longer deletes anything.
        List<String> whollyOnDisk = onDisk.stream()
                .filter(topic -> isWhollyOnDisk(missing.logsOf(topic)) && followersHaveAsMuch(run, topic))
                .toList();
        if (!whollyOnDisk.isEmpty()) {
            run.progress()
                    .warning("the next command deletes the topic's tiered segments, and any replica may become the"
                            + " leader. First make sure that every follower is in sync, and as large as its leader");
            run.progress()
                    .warning("the disks will then hold the only copy, so local retention must stay suspended. "
                            + TopicRules.MANAGED_TOPICS);
            printCommands(run, whollyOnDisk, "remote.storage.enable=false,remote.log.delete.on.disable=true");
            return "The leaders have all records of " + Obstacles.some(whollyOnDisk) + " on disk, so turn tiering off"
                    + " with the kafka-configs.sh command above, " + RUN_AGAIN + ". When you turn tiering on after the"
                    + " cutover, the records are uploaded (docs/guides/blocked-migration.md#records-are-missing)";
        }
        return String.join(". ", otherSteps(run, missing, onDisk));
    }

    private static List<String> otherSteps(Migration run, MissingRecords missing, List<String> onDisk) {
        List<String> steps = new ArrayList<>();
        if (!onDisk.isEmpty()) {
            steps.add("Save the records on the disks by copying them from " + Obstacles.some(onDisk)
                    + " to another topic with a consumer");
        }
        if (missing.whyBucketIsUnknown() != null) {
            steps.add("It is unknown what the bucket holds: " + missing.whyBucketIsUnknown() + ". Correct that, "
                    + RUN_AGAIN);
        } else if (missing.parts().stream().map(Part::place).anyMatch(MissingOffsets::mayBeInBucket)) {
            steps.add("To recover the records in the bucket, " + run.recovery());
        }
        return steps.isEmpty() ? List.of("Restore the objects from a backup if you can, " + RUN_AGAIN) : steps;
    }

    private static boolean mayBeInBucket(Place place) {
        return place == Place.BUCKET || place == Place.PERHAPS_BUCKET;
    }

    private static boolean expiresLocally(TopicInfo topic) {
        return topic.localRetentionMs() != topic.retentionMs() || topic.localRetentionBytes() != topic.retentionBytes();
    }

    /** Turning tiering off deletes the tiered segments of all of a topic's partitions, so each of them counts. */
    private static boolean isWhollyOnDisk(List<Answer<PartitionLog>> logs) {
        return !logs.isEmpty()
                && logs.stream()
                        .allMatch(log -> log.map(known -> known.localStart() <= known.start())
                                .orElse(false));
    }

    /**
     * A follower applies local retention on its own, and the rolling restart can make it the leader. We read the leaders'
     * sizes first, so that a follower which merely trails a busy leader has time to catch up.
     */
    private static boolean followersHaveAsMuch(Migration run, String topic) {
        Collection<Answer<PartitionLog>> leaders =
                run.kafka().logs(Set.of(topic)).values();
        Map<TopicPartition, Map<Integer, Long>> sizes = run.kafka().replicaSizes(topic);
        Map<TopicPartition, Assignment> assignments = run.kafka().replicas().assignments(Set.of(topic));
        return leaders.stream()
                .allMatch(answer -> answer.map(log -> {
                            Assignment assignment = assignments.get(log.partition());
                            List<Integer> assigned = assignment == null ? List.of() : assignment.replicas();
                            // A replica that is out of sync or does not answer has no size, and may have anything.
                            long asLarge = sizes.getOrDefault(log.partition(), Map.of()).values().stream()
                                    .filter(size -> size >= log.bytes().orElse(Long.MAX_VALUE))
                                    .count();
                            return assigned.size() == 1 || (!assigned.isEmpty() && asLarge >= assigned.size());
                        })
                        .orElse(false));
    }

    private static void printCommands(Migration run, List<String> topics, String settings) {
        for (String topic : topics) {
            run.progress()
                    .next("kafka-configs.sh " + run.options().brokers.forKafkasTools() + " --alter" + " --topic "
                            + topic + " --add-config " + settings);
        }
    }
}
