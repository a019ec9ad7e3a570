package dev.shelfmark.tool.check;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.tool.check.data.DataCheck;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.snapshot.TopicExistence;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.TolerantLeaders;
import dev.shelfmark.tool.support.log.LeaderLog;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Converts the problems that {@code check --read-data} detects into findings. */
final class DataFindings {

    private DataFindings() {}

    /** Reads the selected segments of a cluster, and passes each partition's findings to the consumer. */
    static void check(DataCheck data, CheckSession session, ConsistencyChecker checker, Consumer<List<Finding>> found) {
        data.run(
                session.listing(),
                checker.clusterId(),
                session.filter(),
                problems -> found.accept(withoutExpired(problems, session, checker).stream()
                        .map(DataFindings::of)
                        .toList()));
    }

    /** No consumer can ask for a segment below the log start offset, and retention is about to delete it. */
    private static List<DataCheck.Problem> withoutExpired(
            List<DataCheck.Problem> ofPartition, CheckSession session, ConsistencyChecker checker) {
        Brokers brokers = session.brokers();
        if (ofPartition.isEmpty() || brokers == null) {
            return ofPartition;
        }
        PartitionKey key = ofPartition.get(0).partition().key();
        // Leaders are asked by the topic's name, which may belong to another topic by now.
        if (checker.topics().topic(key.topicId(), Optional::empty).existence() != TopicExistence.PRESENT) {
            return ofPartition;
        }
        long logStart = LeaderLog.ask(
                        new TolerantLeaders(brokers),
                        checker.topics().partition(key).topicPartition())
                .map(LeaderLog::start)
                .orElse(0L);
        return ofPartition.stream()
                .filter(problem -> problem.row().endOffset() >= logStart)
                .toList();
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
