package dev.shelfmark.tool.monitor;

import com.google.common.collect.Comparators;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.check.BucketComparison;
import dev.shelfmark.tool.check.finding.Advice;
import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.check.finding.CheckSummary.Unexamined;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.outcome.KnownExcerpts;
import dev.shelfmark.tool.check.outcome.Observations;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.snapshot.CheckOptions;
import dev.shelfmark.tool.storage.bucket.BucketOptions;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Runs the full check, and in between rechecks the partitions in which it has found something, so that a finding ends
 * soon after its cure. Partitions whose size the rounds have lost track of are read again in the same way.
 *
 * <p>Many findings stay for weeks, so rechecks must be cheap. After each we {@linkplain #rest rest} in proportion to
 * what it has read, and no topic is rechecked more often than the rounds run.
 */
final class FullChecks implements Job {

    private static final long MILLIS_OF_REST_PER_ROW = 20;
    private static final int REST_PER_WORK = 10;
    private static final int RUNS_PER_ROUND = 10;

    /** The rounds see everything that these kinds depend on, and know better since when. */
    private static final Set<FindingType> LEFT_TO_ROUNDS = EnumSet.of(
            FindingType.QUARANTINED,
            FindingType.STALLED_UPLOAD,
            FindingType.STALLED_DELETION,
            FindingType.OVERDUE_RETENTION,
            FindingType.EXPIRED_TOO_EARLY);

    /** Stands for the whole cluster among topic ids. Only another full check can end its findings. */
    private static final String CLUSTER = "";

    /**
     * A topic's findings, and the partitions that have them.
     *
     * @param sawBucket whether a run that compared the bucket has contributed to them
     */
    private record Open(Tally findings, Set<Integer> partitions, boolean sawBucket) {

        Open with(Open other) {
            Open both = new Open(new Tally(), new HashSet<>(), sawBucket || other.sawBucket);
            for (Open each : List.of(this, other)) {
                both.findings.include(each.findings);
                both.partitions.addAll(each.partitions);
            }
            return both;
        }
    }

    /** What one run has found, by topic id. */
    private record Run(CheckSummary summary, Map<String, Open> found, boolean sawBucket) {

        /** Whether this run would have found the earlier findings again, if they were still true. */
        boolean supersedes(Open earlier) {
            return summary.coversAllOffsets()
                    && (!earlier.sawBucket() || (sawBucket && !summary.omitted(Unexamined.OBJECTS)));
        }
    }

    private final Connections connections;
    private final CheckOptions thresholds;
    private final BucketOptions bucket;
    private final Rounds rounds;
    private final Duration interval;
    private final Log log;
    private final Map<String, Open> open = new ConcurrentHashMap<>();

    /** When each topic was last rechecked, by its id, so that the topics take turns. */
    private final Map<String, Instant> recheckedAt = new HashMap<>();

    private Instant nextFullAt = Instant.MIN;
    private Instant nextRecheckAt = Instant.MIN;

    /** How far {@link #nextFullAt} may be brought forward, after a failure or for a finding that no recheck can end. */
    private Instant earliestFullAt = Instant.MIN;

    /** Only a full check can tell a wrong bucket from a loss, so the rechecks go by its verdict. */
    private boolean trustsBucket;

    /** Whether the last full check has left out partitions, so that it must be repeated once the outage is over. */
    private boolean missedPartitions;

    private volatile Health health = Health.NOT_RUN;

    FullChecks(
            Connections connections,
            CheckOptions thresholds,
            BucketOptions bucket,
            Rounds rounds,
            Duration interval,
            Log log) {
        this.connections = connections;
        this.thresholds = thresholds;
        this.bucket = bucket;
        this.rounds = rounds;
        this.interval = interval;
        this.log = log;
    }

    Health health() {
        return health;
    }

    void addFindingsTo(Tally all) {
        open.values().forEach(topic -> all.include(topic.findings()));
    }

    @Override
    public boolean runIfDue() {
        Instant now = connections.now();
        Rounds.Result round = rounds.result(now);
        if (!round.health().succeeded()) {
            // We need everything that a round needs, and would only add to the load of a database that is recovering.
            return false;
        }
        if (missedPartitions && round.sawAllPartitions()) {
            bringFullCheckForward();
        }
        if (!now.isBefore(nextFullAt)) {
            checkEverything(now);
            return true;
        }
        return !now.isBefore(nextRecheckAt) && recheckOneTopic(round, now);
    }

    private void checkEverything(Instant began) {
        long rows = 0;
        try {
            connections.shrinkCopy();
            Run run = run(connections.selected(), true);
            rows = run.summary().rows();
            trustsBucket = run.sawBucket();
            missedPartitions = run.summary().omitted(Unexamined.PARTITIONS);
            Set<String> ids = new HashSet<>(open.keySet());
            ids.addAll(run.found().keySet());
            ids.forEach(id -> takeOver(id, run));
            health = Health.success(began, connections.now());
        } catch (RuntimeException e) {
            log.failure("the full check", e);
            health = health.afterFailure();
        }
        Instant ended = connections.now();
        recheckedAt.clear();
        nextRecheckAt = ended.plus(rounds.interval());
        earliestFullAt = Comparators.max(nextRecheckAt, ended.plus(rest(rows, began)));
        nextFullAt = Comparators.max(nextRecheckAt, began.plus(interval));
        if (!health.succeeded() || open.containsKey(CLUSTER)) {
            bringFullCheckForward();
        }
    }

    /** Takes over what a run says about a topic. Findings that it could not examine stay for a later run. */
    private void takeOver(String topicId, Run run) {
        Open found = run.found().get(topicId);
        open.compute(topicId, (id, earlier) -> {
            if (earlier == null || id.equals(CLUSTER) || run.supersedes(earlier)) {
                return found;
            }
            return found == null ? earlier : found.with(earlier);
        });
    }

    private void bringFullCheckForward() {
        nextFullAt = Comparators.min(nextFullAt, earliestFullAt);
    }

    /**
     * How long to rest after a run. On average we read at most 50 rows a second, work a tenth of the time, and make
     * ten runs for each round.
     */
    private Duration rest(long rows, Instant began) {
        return Collections.max(List.of(
                rounds.interval().dividedBy(RUNS_PER_ROUND),
                Duration.ofMillis(rows * MILLIS_OF_REST_PER_ROW),
                Duration.between(began, connections.now()).multipliedBy(REST_PER_WORK)));
    }

    private boolean recheckOneTopic(Rounds.Result round, Instant began) {
        Map<String, Set<Integer>> wanted = partitionsToRecheck(round);
        Optional<String> next = wanted.keySet().stream()
                .filter(id -> !lastRecheck(id).plus(rounds.interval()).isAfter(began))
                .min(Comparator.comparing((String id) -> !isSerious(id)).thenComparing(this::lastRecheck));
        if (next.isEmpty()) {
            nextRecheckAt = began.plus(rounds.interval());
            return false;
        }
        String id = next.get();
        recheckedAt.put(id, began);
        long rows = 0;
        try {
            PartitionFilter filter =
                    new PartitionFilter(connections.selected().cluster(), id, Objects.requireNonNull(wanted.get(id)));
            Run run = run(filter, trustsBucket && open.containsKey(id));
            rows = run.summary().rows();
            update(id, run);
        } catch (RuntimeException e) {
            log.failure("the recheck of the topic with id " + id, e);
        }
        nextRecheckAt = connections.now().plus(rest(rows, began));
        return true;
    }

    private Map<String, Set<Integer>> partitionsToRecheck(Rounds.Result round) {
        Map<String, Set<Integer>> wanted = new HashMap<>();
        open.forEach((id, topic) -> wanted.put(id, new HashSet<>(topic.partitions())));
        wanted.remove(CLUSTER);
        round.outcomes().forEach((key, outcome) -> {
            if (outcome.isCurrent() && !rounds.sizes().knows(key)) {
                wanted.computeIfAbsent(TextualId.of(key.topicId()), id -> new HashSet<>())
                        .add(key.partition());
            }
        });
        return wanted;
    }

    private Instant lastRecheck(String topicId) {
        return recheckedAt.getOrDefault(topicId, Instant.MIN);
    }

    private boolean isSerious(String topicId) {
        Open topic = open.get(topicId);
        return topic != null && topic.findings().isSerious();
    }

    private void update(String topicId, Run run) {
        if (!run.found().containsKey(topicId) && run.summary().partitions() == 0 && open.containsKey(topicId)) {
            // Without the topic's name we cannot list its objects, so only the whole bucket's listing can tell.
            recheckedAt.put(topicId, nextFullAt);
            bringFullCheckForward();
        } else {
            takeOver(topicId, run);
        }
    }

    private Run run(PartitionFilter filter, boolean withBucket) {
        return connections.withChecker(filter, thresholds.copy(false), checker -> {
            if (!withBucket || !bucket.given()) {
                return check(checker);
            }
            try (BucketComparison objects = new BucketComparison(bucket, connections.context())) {
                objects.listFor(checker);
                return check(checker);
            }
        });
    }

    private Run check(ConsistencyChecker checker) {
        Advice advice = checker.advice();
        Map<String, Open> found = new HashMap<>();
        boolean sawBucket = checker.bucketIndex() != null;
        Consumer<Finding> add = finding -> {
            Open topic = found.computeIfAbsent(
                    finding.place().topicId(), id -> new Open(new Tally(), new HashSet<>(), sawBucket));
            topic.findings().add(finding, advice);
            Optional.ofNullable(finding.place().partition()).ifPresent(topic.partitions()::add);
        };
        Observations sizesOnly = new Observations(rounds.sizes(), new KnownExcerpts(0));
        CheckSummary summary = checker.check(
                sizesOnly,
                findings -> findings.stream().filter(FullChecks::isOurs).forEach(add));
        // The rounds report the other omissions, and see at once when they end.
        Set<CheckSummary.Omission> ofBucket = summary.omissions().stream()
                .filter(omission -> omission.what() == Unexamined.OBJECTS || omission.what() == Unexamined.SIZES)
                .collect(Collectors.toSet());
        new CheckSummary(0, 0, 0, ofBucket)
                .omissionsAsFindings(checker.clusterId())
                .forEach(add);
        return new Run(summary, found, sawBucket);
    }

    private static boolean isOurs(Finding finding) {
        return finding.place().partition() == null
                ? finding.kind() == FindingType.UPLOADS_NOT_IN_BUCKET
                : !LEFT_TO_ROUNDS.contains(finding.kind());
    }
}
