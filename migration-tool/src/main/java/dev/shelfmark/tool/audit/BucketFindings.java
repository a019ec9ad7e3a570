package dev.shelfmark.tool.audit;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.tool.check.CheckSummary;
import dev.shelfmark.tool.check.ConsistencyChecker;
import dev.shelfmark.tool.check.Finding;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What {@code check} finds in one topic when it also compares the bucket.
 *
 * @param ofTopic the findings that concern no single partition
 * @param notExamined what the check had to leave out, as clauses
 */
record BucketFindings(Map<PartitionKey, List<Finding>> byPartition, List<Finding> ofTopic, List<String> notExamined) {
    /** Runs a checker that selects one topic. Its findings about the whole cluster are left to {@link CatalogueStatus}. */
    static BucketFindings of(ConsistencyChecker checker) {
        Map<PartitionKey, List<Finding>> byPartition = new HashMap<>();
        List<Finding> ofTopic = new ArrayList<>();
        CheckSummary summary = checker.check(findings -> findings.forEach(finding -> {
            Finding.Place place = finding.place();
            if (place.partition() != null) {
                byPartition
                        .computeIfAbsent(place.key(), unused -> new ArrayList<>())
                        .add(finding);
            } else if (!place.topicId().isEmpty()) {
                ofTopic.add(finding);
            }
        }));
        return new BucketFindings(byPartition, ofTopic, summary.isComplete() ? List.of() : summary.warnings());
    }

    List<Finding> of(PartitionKey key) {
        return byPartition.getOrDefault(key, List.of());
    }
}
