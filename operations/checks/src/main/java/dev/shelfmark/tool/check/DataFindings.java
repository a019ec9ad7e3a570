package dev.shelfmark.tool.check;

import dev.shelfmark.tool.check.data.DataCheck;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import java.util.List;
import java.util.function.Consumer;

/** Converts the problems that {@code check --read-data} detects into findings. */
final class DataFindings {

    private DataFindings() {}

    /** Reads the selected segments of a cluster, and passes each partition's findings to the consumer. */
    static void check(DataCheck data, CheckSession session, String clusterId, Consumer<List<Finding>> found) {
        data.run(
                session.listing(),
                clusterId,
                session.filter(),
                problems -> found.accept(problems.stream().map(DataFindings::of).toList()));
    }

    /** Says that a cluster's segments were left out, because its rows are only a copy that may be out of date. */
    static Finding nothingOpened(String clusterId) {
        return Finding.of(
                FindingCause.NOT_EXAMINED,
                new Finding.Place(clusterId, "", "", null),
                "no segment was opened, so this run proves nothing about the keys or the records. While Kafka's"
                        + " metadata topic is the source of truth, run the command with --bootstrap-server, and"
                        + " without --config and SHELFMARK_CONFIG");
    }

    private static Finding of(DataCheck.Problem problem) {
        FindingCause cause = switch (problem.fault().kind()) {
            case DAMAGED_RECORDS -> FindingCause.DAMAGED_RECORDS;
            case DAMAGED_INDEX -> FindingCause.DAMAGED_INDEX;
            case NOT_FOUND -> FindingCause.SEGMENT_NOT_FOUND;
            case NOT_DECRYPTED -> FindingCause.SEGMENT_NOT_DECRYPTED;
            case ARCHIVED, TOO_LARGE, NOT_READ -> FindingCause.NOT_EXAMINED;
        };
        Finding.Place place =
                Finding.Place.of(problem.partition().key(), problem.partition().topicName());
        return Finding.of(
                cause, place, problem.row(), String.valueOf(problem.fault().getMessage()));
    }
}
