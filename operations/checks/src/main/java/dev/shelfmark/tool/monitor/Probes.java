package dev.shelfmark.tool.monitor;

import com.google.common.collect.Sets;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.tool.check.finding.Advice;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.outcome.ReadCheck;
import dev.shelfmark.tool.check.snapshot.ProbeOption;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.ReadProbe;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Asks the leaders to read tiered records, so that every topic and every leader gets a turn in each interval, and every
 * partition over time. This needs only the brokers, so it goes on while the database is down. The few records in front of
 * {@link StandingGroups} come first.
 *
 * <p>A probe occupies one of the threads that consumers need. We therefore send one probe at a time and at most one a
 * second, and leave a broker alone once a probe may be stuck in it: for five minutes at first, and for an hour if that
 * happens again. On Kafka 3.9 it is always an hour, because the probe holds a request handler there.
 */
final class Probes implements Job, AutoCloseable {

    /** Kafka 4 answers from its disk if a timestamp overshoots, so that trying another one costs no remote read. */
    private static final int TIMESTAMPS_PER_PROBE = 6;

    /** The leader may download a whole segment before it finds out that the records have no timestamps. */
    private static final Duration SKIP_WITHOUT_TIMESTAMPS = Duration.ofDays(1);

    private static final Duration SPARE_AT_FIRST = Duration.ofMinutes(5);
    private static final Duration SPARE_FOR = Duration.ofHours(1);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);
    private static final Duration LONGEST_RETRY = Duration.ofMinutes(1);

    /**
     * A partition that has records only in the remote storage.
     *
     * @param isCurrent false if the leader has stopped answering, so that the log is the last one that it has told
     */
    record Target(Finding.Place place, PartitionLog log, boolean isCurrent) {}

    private final Connections connections;
    private final ProbeOption option;
    private final Rounds rounds;
    private final Duration interval;
    private final Duration stalledAfter;
    private final Duration pause;
    private final Duration retry;
    private final Log log;
    private final AimedReads aimedReads;

    private final Map<TopicPartition, Instant> partitionProbedAt = new HashMap<>();
    private final Map<Integer, Instant> leaderProbedAt = new HashMap<>();
    private final Map<String, StandingGroups.Aim> failedAims = new HashMap<>();
    private final Set<String> foundNothing = new HashSet<>();
    private final Set<Integer> silentLeaders = new HashSet<>();
    private Set<String> stuckTopics = Set.of();
    private @Nullable Brokers brokers;
    private Instant nextRefreshAt = Instant.MIN;
    private Instant nextProbeAt = Instant.MIN;
    private boolean failuresFirst;
    private boolean kafka4;

    private final Map<Integer, Instant> sparedUntil = new ConcurrentHashMap<>();
    private final Map<String, TopicReads> topics = new ConcurrentHashMap<>();
    private final Map<TopicPartition, ProbePositions> positions = new ConcurrentHashMap<>();
    private final Map<String, Instant> skippedUntil = new ConcurrentHashMap<>();
    private final Queue<StandingGroups.Aim> aims = new ConcurrentLinkedQueue<>();
    private volatile Map<TopicPartition, Target> targets = Map.of();
    private volatile String clusterId = "";
    private volatile boolean probing;

    Probes(Connections connections, ProbeOption option, Rounds rounds, Duration stalledAfter, Log log) {
        this.connections = connections;
        this.option = option;
        this.rounds = rounds;
        this.interval = rounds.interval();
        this.stalledAfter = stalledAfter;
        this.pause = Collections.min(List.of(LONGEST_PAUSE, interval.dividedBy(30)));
        this.retry = Collections.min(List.of(LONGEST_RETRY, interval));
        this.log = log;
        this.aimedReads = new AimedReads(log);
    }

    @Override
    public boolean runIfDue() {
        Instant now = connections.now();
        try {
            if (!now.isBefore(nextRefreshAt)) {
                refresh();
                nextRefreshAt = connections.now().plus(interval);
                return true;
            }
            return probing && !now.isBefore(nextProbeAt) && probeNext(now);
        } catch (RuntimeException e) {
            log.failure("probing", e);
            probing = false;
            nextRefreshAt = connections.now().plus(retry);
            return true;
        }
    }

    /** Connects again, and asks which partitions have something to read. */
    private void refresh() {
        close();
        Brokers cluster = connections.brokers();
        brokers = cluster;
        clusterId = cluster.clusterId();
        kafka4 = cluster.runKafka4();
        boolean isOn = option.isOn(cluster, log::note);
        Map<TopicPartition, Target> found = isOn ? readTargets(cluster) : Map.of();
        targets = found;
        partitionProbedAt.keySet().retainAll(found.keySet());
        topics.keySet()
                .retainAll(found.keySet().stream().map(TopicPartition::topic).collect(Collectors.toSet()));
        foundNothing.retainAll(topics.keySet());
        failedAims.keySet().retainAll(topics.keySet());
        skippedUntil.keySet().retainAll(topics.keySet());
        topics.replaceAll((name, reads) ->
                reads.failure() == null || found.containsKey(reads.failure().partition())
                        ? reads
                        : reads.withoutFailure());
        positions.keySet().retainAll(found.keySet());
        found.forEach((partition, target) -> positions.computeIfPresent(
                partition, (unused, known) -> known.withLogStart(target.log().start())));
        probing = isOn;
    }

    private Map<TopicPartition, Target> readTargets(Brokers cluster) {
        List<String> tiered =
                TopicInfo.tieredNames(cluster.topics(reportedByRounds -> {}).values());
        Map<TopicPartition, Target> found = new HashMap<>();
        cluster.logs(tiered).forEach((id, answer) -> {
            Finding.Place place = Finding.Place.of(KafkaMapping.key(clusterId, id), id.topic());
            Target earlier = targets.get(id.topicPartition());
            // A silent leader must not make us forget a failure.
            answer.known()
                    .or(() -> Optional.ofNullable(earlier).map(Target::log))
                    .filter(log ->
                            log.hasRemoteOnlyRecords() && connections.selected().selects(place.key(), id.topic()))
                    .ifPresent(log -> found.put(
                            id.topicPartition(),
                            new Target(place, log, answer.known().isPresent())));
        });
        return found;
    }

    private boolean probeNext(Instant now) {
        sparedUntil.values().removeIf(until -> !now.isBefore(until));
        skippedUntil.values().removeIf(until -> !now.isBefore(until));
        resumeCuredTopics(now);
        // The one probe that a silent leader gets must go to the record that timed out, or it could confirm nothing.
        Optional<Target> failure = nextFailure(now);
        if (!aims.isEmpty() && failure.filter(this::awaitsSecondTry).isEmpty()) {
            probe(aims.remove());
            nextProbeAt = connections.now().plus(pause);
            return true;
        }
        // Failures and the rest take turns, so that neither starves the other when there are many of both.
        failuresFirst = !failuresFirst;
        Optional<Target> next =
                failuresFirst || failure.filter(this::awaitsSecondTry).isPresent()
                        ? failure.or(() -> nextInTurn(now))
                        : nextInTurn(now).or(() -> failure);
        next.ifPresent(this::probe);
        nextProbeAt = connections.now().plus(pause);
        return next.isPresent();
    }

    /** To a probe, a topic whose consumers are stuck can look like one without timestamps, but only until its cure. */
    private void resumeCuredTopics(Instant now) {
        Rounds.Result round = rounds.result(now);
        if (!round.health().succeeded()) {
            return;
        }
        Set<String> stillStuck = round.stuckTopics();
        Set<String> cured = Sets.difference(stuckTopics, stillStuck);
        skippedUntil.keySet().removeAll(cured);
        foundNothing.removeAll(cured);
        stuckTopics = stillStuck;
    }

    /** Returns the partition whose failure has waited longest for its confirmation, or for the news of its cure. */
    private Optional<Target> nextFailure(Instant now) {
        return askable()
                .filter(target -> {
                    TopicReads reads = readsOf(target);
                    return reads.failure() != null
                            && reads.failure().partition().equals(target.log().partition())
                            && isDue(reads.probedAt(), reads.confirmed() ? interval : retry, now);
                })
                .min(Comparator.comparing((Target target) -> !awaitsSecondTry(target))
                        .thenComparing(target -> readsOf(target).probedAt()));
    }

    private boolean awaitsSecondTry(Target target) {
        return readsOf(target).hasTimedOut() && !readsOf(target).confirmed();
    }

    /** Returns a partition of the topic, or else of the leader, that has waited longest for its turn. */
    private Optional<Target> nextInTurn(Instant now) {
        return askable()
                .filter(target -> readsOf(target).failure() == null && isDue(lastTurn(target), interval, now))
                .min(Comparator.comparing(this::lastTurn)
                        .thenComparing(target ->
                                partitionProbedAt.getOrDefault(target.log().partition(), Instant.EPOCH))
                        .thenComparing(target -> readsOf(target).probedAt()));
    }

    private Instant lastTurn(Target target) {
        Instant ofLeader = leaderProbedAt.getOrDefault(target.log().leader(), Instant.EPOCH);
        return Collections.min(List.of(readsOf(target).probedAt(), ofLeader));
    }

    private Stream<Target> askable() {
        return targets.values().stream().filter(this::isAskable);
    }

    private boolean isAskable(Target target) {
        return target.isCurrent()
                && !skippedUntil.containsKey(target.place().topic())
                && !sparedUntil.containsKey(target.log().leader());
    }

    /** Whether a probe may be aimed at this partition. A topic that has failed gets no other probe until its cure. */
    boolean mayAsk(Target target) {
        return isAskable(target) && readsOf(target).failure() == null;
    }

    /** The partitions that have something to probe; none if probes are off. */
    Map<TopicPartition, Target> targets() {
        return targets;
    }

    /** Whether all earlier aims have had their probes. */
    boolean awaitsAims() {
        return aims.isEmpty();
    }

    void aimAt(List<StandingGroups.Aim> more) {
        aims.addAll(more);
    }

    private static boolean isDue(Instant last, Duration every, Instant now) {
        return !now.isBefore(last.plus(every));
    }

    private TopicReads readsOf(Target target) {
        return topics.getOrDefault(target.place().topic(), TopicReads.NOT_PROBED);
    }

    private void probe(Target target) {
        TopicPartition partition = target.log().partition();
        Instant began = connections.now();
        // Noted first, so that a partition whose probe throws does not get every turn.
        partitionProbedAt.put(partition, began);
        leaderProbedAt.put(target.log().leader(), began);
        topics.put(partition.topic(), readsOf(target).probedAt(began));

        ReadProbe probe = read(target, began);
        if (probe.mayOccupyLeader()) {
            spare(target, probe);
        } else if (probe.result() == ReadProbe.Result.READ) {
            foundNothing.remove(partition.topic());
            silentLeaders.remove(probe.leader());
            positions.put(
                    partition,
                    positions.getOrDefault(partition, ProbePositions.NONE).after(probe));
        } else if (probe.result() == ReadProbe.Result.NOT_FOUND) {
            if (foundNothing.add(partition.topic())) {
                // This can also happen once to a healthy topic, while retention deletes its segments.
                return;
            }
            skippedUntil.put(partition.topic(), began.plus(SKIP_WITHOUT_TIMESTAMPS));
            log.note(ReadCheck.cannotProbe(probe));
        }
        topics.put(partition.topic(), readsOf(target).after(probe, began, stalledAfter));
    }

    /** Only a failure is remembered, so that the topic keeps its turn, and its walk goes on. */
    private void probe(StandingGroups.Aim aim) {
        Target target = targets.get(aim.partition());
        if (target == null
                || !mayAsk(target)
                || aim.startOffset() >= target.log().localStart()) {
            return;
        }
        Instant began = connections.now();
        ReadProbe probe = aimedReads.read(Objects.requireNonNull(brokers), target, aim, sparedUntil.keySet(), began);
        if (probe.mayOccupyLeader()) {
            spare(target, probe);
        }
        if (probe.isError() || probe.result() == ReadProbe.Result.TIMED_OUT) {
            log.line("the group " + aim.group() + " does not move from offset " + aim.committed() + " of "
                    + aim.partition() + ", and a probe of the segment at offset " + aim.startOffset() + " has failed");
            topics.put(aim.partition().topic(), readsOf(target).after(probe, began, stalledAfter));
            failedAims.put(aim.partition().topic(), aim);
        }
    }

    private void spare(Target target, ReadProbe probe) {
        boolean isFirst = silentLeaders.add(probe.leader()) && !readsOf(target).hasTimedOut();
        Duration spare = kafka4 && isFirst ? Collections.min(List.of(SPARE_AT_FIRST, stalledAfter)) : SPARE_FOR;
        sparedUntil.put(probe.leader(), connections.now().plus(spare));
        log.warning("broker " + probe.leader() + " did not answer a probe of " + probe.partition()
                + ", and will not be probed for " + Formats.duration(spare.toMillis()));
    }

    /** Asks for the record that has failed, or else for the walk's next one. If there is none, asks for the first. */
    private ReadProbe read(Target target, Instant now) {
        TopicPartition partition = target.log().partition();
        ReadProbe failure = readsOf(target).failure();
        Brokers cluster = Objects.requireNonNull(brokers);
        StandingGroups.Aim aim =
                failedAims.computeIfPresent(partition.topic(), (topic, known) -> failure == null ? null : known);
        if (aim != null) {
            return aimedReads.read(cluster, target, aim, sparedUntil.keySet(), now);
        }
        LongStream timestamps = failure != null
                ? LongStream.of(failure.sinceMs()).filter(sinceMs -> sinceMs != ReadProbe.FIRST)
                : positions.getOrDefault(partition, ProbePositions.NONE).next(target.log(), now);
        long[] tries = timestamps.limit(kafka4 ? TIMESTAMPS_PER_PROBE : 1).toArray();
        for (long sinceMs : tries) {
            ReadProbe probe = cluster.reads().probe(partition, sinceMs, sparedUntil.keySet());
            if (probe.result() != ReadProbe.Result.NOT_FOUND) {
                return probe;
            }
        }
        positions.computeIfPresent(partition, (unused, known) -> known.withMiss(!kafka4 && tries.length > 0));
        return cluster.reads().probe(partition, ReadProbe.FIRST, sparedUntil.keySet());
    }

    /** Whether probes are on, and paused for no broker. */
    boolean isProbing() {
        return probing && sparedUntil.isEmpty();
    }

    String clusterId() {
        return clusterId;
    }

    void addFindingsTo(Tally all) {
        Tally found = new Tally();
        for (TopicReads reads : topics.values()) {
            ReadProbe failure = reads.failure();
            Target target = failure == null ? null : targets.get(failure.partition());
            if (failure != null && target != null && reads.confirmed()) {
                found.add(ReadCheck.finding(target.place(), failure), Advice.WITH_CATALOGUE);
            }
        }
        all.include(found);
    }

    /** Returns whether each topic can be read. Leaves out those for which we have no recent and certain answer. */
    Map<String, Boolean> readable(Instant now) {
        Duration turn = Collections.max(List.of(interval, pause.multipliedBy(2L * topics.size())));
        Instant oldest = now.minus(turn.multipliedBy(2)).minus(ReadProbe.TIMEOUT);
        Map<String, Boolean> readable = new HashMap<>();
        topics.forEach((name, reads) -> {
            ReadProbe failure = reads.failure();
            if (failure == null || !reads.confirmed()) {
                if (reads.readAt().isAfter(oldest)) {
                    readable.put(name, true);
                }
            } else if (failure.isError() && reads.failedAt().isAfter(oldest)) {
                readable.put(name, false);
            }
        });
        return readable;
    }

    /** Returns the timestamp of each topic's oldest record that a probe has read, and that has not expired since. */
    Map<String, Long> firstRecordsMs() {
        return positions.values().stream()
                .flatMap(known -> Stream.ofNullable(known.first()))
                .collect(Collectors.toMap(first -> first.partition().topic(), ReadProbe::timestampMs, Math::min));
    }

    @Override
    public void close() {
        if (brokers != null) {
            brokers.close();
            brokers = null;
        }
    }
}
