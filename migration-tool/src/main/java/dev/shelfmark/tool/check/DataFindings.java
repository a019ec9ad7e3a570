package dev.shelfmark.tool.check;

import dev.shelfmark.tool.check.data.DataCheck;
import java.util.List;
import java.util.function.Consumer;

/** Makes findings of what {@code check --read-data} reads. */
final class DataFindings {

    private DataFindings() {}

    /** Reads the selected segments of a cluster, and passes on the findings of one partition after another. */
    static void check(DataCheck data, ConsistencyChecker.Sources sources, Consumer<List<Finding>> found) {
        data.run(
                sources.listing(),
                sources.clusterId(),
                sources.filter(),
                problems -> found.accept(problems.stream().map(DataFindings::of).toList()));
    }

    private static Finding of(DataCheck.Problem problem) {
        FindingType kind = switch (problem.fault().kind()) {
            case DAMAGED_RECORDS -> FindingType.DAMAGED_SEGMENT;
            case DAMAGED_INDEX -> FindingType.DAMAGED_INDEX;
            case NOT_FOUND -> FindingType.SEGMENT_NOT_FOUND;
            case NOT_DECRYPTED -> FindingType.SEGMENT_NOT_DECRYPTED;
            case ARCHIVED, NOT_READ -> FindingType.SEGMENT_NOT_READ;
        };
        Finding.Place place =
                Finding.Place.of(problem.partition().key(), problem.partition().topicName());
        return Finding.of(
                kind, place, problem.row(), String.valueOf(problem.fault().getMessage()));
    }
}
