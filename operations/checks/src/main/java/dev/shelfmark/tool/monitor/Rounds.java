package dev.shelfmark.tool.monitor;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.tool.check.finding.Advice;
import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.outcome.KnownExcerpts;
import dev.shelfmark.tool.check.outcome.Observations;
import dev.shelfmark.tool.check.outcome.PartitionOutcome;
import dev.shelfmark.tool.check.outcome.RemoteSizes;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.snapshot.CheckOptions;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Repeats the quick check, and remembers from one round to the next what has been waiting. */
final class Rounds implements Job {

    /** Remembered rows may take a quarter of the heap, at about 250 bytes each. */
    private static final long HEAP_PER_KNOWN_ROW = 1_000;

    /** A failed round is tried again sooner, so that the results return soon after an outage. */
    private static final Duration RETRY = Duration.ofMinutes(1);

    /** A single failure, as during a broker's restart, is not worth reading the metadata topic again. */
    private static final int FAILURES_BEFORE_RENEWAL = 2;

    /**
     * What the rounds know.
     *
     * @param findings after a failure, what the round had found by then, together with the findings of the last
     *     successful round, because a failure does not show that anything was cured
     * @param outcomes empty after a failure
     * @param sawAllPartitions whether the round has succeeded without leaving out a whole partition
     */
    record Result(
            Health health, Tally findings, Map<PartitionKey, PartitionOutcome> outcomes, boolean sawAllPartitions) {

        /** Returns the findings at which consumers get stuck. */
        Stream<Tally.Key> unreadable() {
            return findings.entries().keySet().stream()
                    .filter(key -> key.kind() == FindingType.UNREADABLE_TOPIC
                            || key.kind() == FindingType.GAP
                            || (key.kind() == FindingType.LATE_REPLICA
                                    && key.severity() == FindingCause.Severity.LOSS));
        }

        /** Returns the topics with such a finding, or with late leader epochs that are too recent for one. */
        Set<String> stuckTopics() {
            Stream<String> withoutEpoch = outcomes.values().stream()
                    .filter(outcome -> outcome.withoutEpoch().since().isPresent())
                    .map(PartitionOutcome::topic);
            return Stream.concat(unreadable().map(Tally.Key::topic), withoutEpoch)
                    .collect(Collectors.toSet());
        }
    }

    private final Connections connections;
    private final CheckOptions options;
    private final Duration interval;
    private final Log log;
    private final RemoteSizes sizes = new RemoteSizes();
    private Observations observations;
    private Tally ofLastSuccess = new Tally();
    private Instant nextAt = Instant.MIN;
    private int failures;
    private int copies;
    private volatile Result result = new Result(Health.NOT_RUN, new Tally(), Map.of(), false);

    Rounds(Connections connections, CheckOptions thresholds, Duration interval, Log log) {
        this.connections = connections;
        this.options = thresholds.copy(true);
        this.interval = interval;
        this.log = log;
        this.observations =
                new Observations(sizes, new KnownExcerpts(Runtime.getRuntime().maxMemory() / HEAP_PER_KNOWN_ROW));
    }

    Duration interval() {
        return interval;
    }

    RemoteSizes sizes() {
        return sizes;
    }

    /** Returns the last result. If the next round is long overdue, the result counts as a failure. */
    Result result(Instant now) {
        Result last = result;
        Health health = last.health();
        Duration patience = interval.plus(health.took()).multipliedBy(2).plus(RETRY);
        return health.succeeded() && now.isAfter(health.succeededAt().plus(patience))
                ? failed(health, last.findings())
                : last;
    }

    private static Result failed(Health earlier, Tally findings) {
        return new Result(earlier.afterFailure(), findings, Map.of(), false);
    }

    @Override
    public boolean runIfDue() {
        Instant began = connections.now();
        if (began.isBefore(nextAt)) {
            return false;
        }
        Tally findings = new Tally();
        try {
            CheckSummary summary =
                    connections.withChecker(connections.selected(), options, checker -> check(checker, findings));
            Health health = Health.success(began, connections.now());
            if (!result.health().succeeded()) {
                log.line("a round over " + Formats.count(summary.partitions(), "partition") + " took "
                        + Formats.duration(health.took().toMillis()));
            }
            result = new Result(
                    health,
                    findings,
                    Map.copyOf(observations.current()),
                    !summary.omitted(CheckSummary.Unexamined.PARTITIONS));
            ofLastSuccess = findings;
            observations = observations.next();
            failures = 0;
            nextAt = began.plus(interval);
        } catch (RuntimeException e) {
            if (!result.health().hasRun()
                    && e instanceof CommandException known
                    && known.exitCode() == ExitCode.USAGE) {
                throw e;
            }
            log.failure("the round", e);
            if (++failures % FAILURES_BEFORE_RENEWAL == 0) {
                connections.renew();
            }
            findings.include(ofLastSuccess);
            result = failed(result.health(), findings);
            observations = observations.again();
            nextAt = connections.now().plus(interval.compareTo(RETRY) < 0 ? interval : RETRY);
        }
        return true;
    }

    private CheckSummary check(ConsistencyChecker checker, Tally findings) {
        if (copies != connections.copies()) {
            copies = connections.copies();
            observations.forgetRows();
        }
        Advice advice = checker.advice();
        CheckSummary summary =
                checker.check(observations, found -> found.forEach(finding -> findings.add(finding, advice)));
        summary.omissionsAsFindings(checker.clusterId()).forEach(finding -> findings.add(finding, advice));
        checker.notes().forEach(log::note);
        // The log has only one example of a topic's findings, but each of these replicas needs to be replaced.
        observations.lateReplicas().stream()
                .filter(replica -> !observations.earlierLateReplicas().contains(replica))
                .forEach(replica -> log.line("late replica: " + replica));
        return summary;
    }
}
