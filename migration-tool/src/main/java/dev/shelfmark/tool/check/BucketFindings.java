package dev.shelfmark.tool.check;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The findings from comparing one topic's partitions with the bucket, for {@code explain}.
 *
 * @param byPartition null if no bucket was compared
 * @param notExamined what the comparison had to leave out or could not be sure of, in words for the operator
 */
public record BucketFindings(@Nullable Map<PartitionKey, List<Finding>> byPartition, List<String> notExamined) {
    public static final BucketFindings NONE = new BucketFindings(null, List.of());

    /**
     * Compares the checker's selected topic with the bucket. Returns {@link #NONE} if the brokers are not using the
     * catalogue.
     *
     * @throws CommandException if the bucket or the brokers cannot be read
     */
    public static BucketFindings of(ConsistencyChecker checker, BucketComparison bucket) {
        if (!checker.isInUse()) {
            return NONE;
        }
        bucket.listFor(checker);
        Map<PartitionKey, List<Finding>> byPartition = new HashMap<>();
        CheckSummary summary = checker.checkPartitions(checker.reporting(findings -> findings.stream()
                .filter(finding -> finding.place().partition() != null)
                .forEach(finding -> byPartition
                        .computeIfAbsent(finding.place().key(), unused -> new ArrayList<>())
                        .add(finding))));
        List<String> notExamined = new ArrayList<>(summary.isComplete() ? List.of() : summary.warnings());
        if (byPartition.values().stream()
                .flatMap(List::stream)
                .anyMatch(finding -> finding.kind() == FindingType.MISSING_OBJECT)) {
            bucket.doubtAboutTopic(checker).ifPresent(notExamined::add);
        }
        return new BucketFindings(byPartition, notExamined);
    }

    /** Returns the result of a failed comparison. */
    public static BucketFindings after(CommandException failure) {
        return new BucketFindings(null, List.of(BucketComparison.whyNotExamined(failure)));
    }

    /** Returns a partition's findings; empty if no bucket was compared. */
    Optional<List<Finding>> of(PartitionKey key) {
        return Optional.ofNullable(byPartition).map(all -> all.getOrDefault(key, List.of()));
    }
}
