package dev.shelfmark.tool.monitor;

import dev.shelfmark.tool.check.outcome.PartitionOutcome;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.LongStream;

/**
 * Builds the metrics from the jobs' latest results, anew for each scrape. A value that is not known, or could not be
 * refreshed, is left out.
 */
final class Metrics implements MultiCollector {

    private final Rounds rounds;
    private final FullChecks full;
    private final Probes probes;
    private final Clock clock;
    private final Instant started;

    Metrics(Rounds rounds, FullChecks full, Probes probes, Clock clock, Instant started) {
        this.rounds = rounds;
        this.full = full;
        this.probes = probes;
        this.clock = clock;
        this.started = started;
    }

    private enum Gauge {
        TOPIC_READABLE("1 if a leader has recently read a tiered record of the topic, and 0 if consumers get stuck."),
        TOPIC_UPLOAD_LAG_SECONDS(
                "How long the oldest closed segment has waited for its upload, beyond the topic's own delay."),
        TOPIC_FIRST_RECORD_AGE_SECONDS("The age of the topic's oldest tiered record."),
        TOPIC_RETENTION_OVERDUE_SECONDS("How long the oldest segment that retention should delete has been due."),
        TOPIC_REMOTE_SIZE_BYTES("The size of the topic's tiered segments, before the storage plugin compresses them."),
        FINDINGS("The number of open findings. The topic is empty for a broker or the whole cluster."),
        MONITOR_SUCCESS("1 if the last round or full check succeeded, and otherwise 0."),
        MONITOR_LAST_SUCCESS_TIMESTAMP_SECONDS("When the last successful round or full check ended, or 0."),
        MONITOR_DURATION_SECONDS("How long the last successful round or full check took."),
        MONITOR_PROBING("1 if leaders are asked to read tiered records, and 0 if that is off, or paused for one."),
        MONITOR_START_TIMESTAMP_SECONDS("When the monitor started.");

        private final String help;

        Gauge(String help) {
            this.help = help;
        }
    }

    /** The values of one scrape. */
    private static final class Samples {

        private final Map<Gauge, GaugeSnapshot.Builder> gauges = new EnumMap<>(Gauge.class);

        void add(Gauge gauge, Labels labels, double value) {
            gauges.computeIfAbsent(
                            gauge,
                            unused -> GaugeSnapshot.builder()
                                    .name("shelfmark_" + gauge.name().toLowerCase(Locale.ROOT))
                                    .help(gauge.help))
                    .dataPoint(GaugeDataPointSnapshot.builder()
                            .labels(labels)
                            .value(value)
                            .build());
        }

        MetricSnapshots build() {
            MetricSnapshots.Builder all = MetricSnapshots.builder();
            gauges.values().forEach(gauge -> all.metricSnapshot(gauge.build()));
            return all.build();
        }
    }

    /** Returns the open findings of all jobs. */
    Tally findings() {
        Tally all = new Tally();
        all.include(rounds.result(clock.instant()).findings());
        full.addFindingsTo(all);
        probes.addFindingsTo(all);
        return all;
    }

    @Override
    public MetricSnapshots collect() {
        Instant now = clock.instant();
        Samples samples = new Samples();
        Rounds.Result round = rounds.result(now);
        addTopics(round, samples);
        readable(round, now)
                .forEach((labels, isReadable) -> samples.add(Gauge.TOPIC_READABLE, labels, isReadable ? 1 : 0));
        findings().entries().forEach((key, entry) -> samples.add(Gauge.FINDINGS, labels(key), (double) entry.count()));
        addHealth("round", round.health(), samples);
        addHealth("full", full.health(), samples);
        samples.add(Gauge.MONITOR_PROBING, Labels.EMPTY, probes.isProbing() ? 1 : 0);
        samples.add(Gauge.MONITOR_START_TIMESTAMP_SECONDS, Labels.EMPTY, (double) started.getEpochSecond());
        return samples.build();
    }

    /** A probe skips offsets that are in no segment, whereas consumers get stuck there, so a round overrules it. */
    private Map<Labels, Boolean> readable(Rounds.Result round, Instant now) {
        Map<Labels, Boolean> topics = new HashMap<>();
        probes.readable(now).forEach((topic, isReadable) -> topics.put(labels(probes.clusterId(), topic), isReadable));
        round.unreadable().forEach(key -> topics.put(labels(key.cluster(), key.topic()), false));
        return topics;
    }

    private static Labels labels(String cluster, String topic) {
        return Labels.of("cluster", cluster, "topic", topic);
    }

    private static Labels labels(Tally.Key key) {
        return labels(key.cluster(), key.topic())
                .add("kind", key.kind().name())
                .add("severity", key.severity().name().toLowerCase(Locale.ROOT));
    }

    private static void addHealth(String scope, Health health, Samples samples) {
        Labels labels = Labels.of("scope", scope);
        samples.add(Gauge.MONITOR_LAST_SUCCESS_TIMESTAMP_SECONDS, labels, (double)
                health.succeededAt().getEpochSecond());
        if (health.hasRun()) {
            samples.add(Gauge.MONITOR_SUCCESS, labels, health.succeeded() ? 1 : 0);
        }
        if (health.succeededAt().isAfter(Instant.EPOCH)) {
            samples.add(Gauge.MONITOR_DURATION_SECONDS, labels, seconds(health.took()));
        }
    }

    private void addTopics(Rounds.Result round, Samples samples) {
        Map<Labels, List<PartitionOutcome>> topics = new HashMap<>();
        round.outcomes()
                .forEach((key, outcome) -> topics.computeIfAbsent(
                                labels(key.clusterId(), outcome.topic()), unused -> new ArrayList<>())
                        .add(outcome));
        Map<String, Long> firstRecordsMs = probes.firstRecordsMs();
        // One partition without an answer could be the one that matters.
        topics.values().removeIf(partitions -> !partitions.stream().allMatch(PartitionOutcome::isCurrent));
        topics.forEach((labels, partitions) -> {
            Instant at = round.health().succeededAt();
            if (partitions.stream().allMatch(each -> each.uploads().lag() != null)) {
                double lag = longest(
                        partitions,
                        each -> Objects.requireNonNull(each.uploads().lag()));
                samples.add(Gauge.TOPIC_UPLOAD_LAG_SECONDS, labels, lag);
            }
            samples.add(
                    Gauge.TOPIC_RETENTION_OVERDUE_SECONDS,
                    labels,
                    longest(partitions, each -> each.retention().overdueFor()));
            LongSummaryStatistics bytes = partitions.stream()
                    .mapToLong(each -> each.retention().remoteBytes())
                    .summaryStatistics();
            if (bytes.getMin() >= 0) {
                samples.add(Gauge.TOPIC_REMOTE_SIZE_BYTES, labels, (double) bytes.getSum());
            }
            // Rows only tell when a segment's newest record was written, so a probe's answer is better.
            LongStream.concat(
                            partitions.stream()
                                    .mapToLong(each -> each.retention().oldestMs()),
                            LongStream.of(firstRecordsMs.getOrDefault(
                                    partitions.get(0).topic(), -1L)))
                    .filter(timestampMs -> timestampMs >= 0)
                    .min()
                    .ifPresent(oldestMs -> samples.add(
                            Gauge.TOPIC_FIRST_RECORD_AGE_SECONDS,
                            labels,
                            seconds(Duration.between(Instant.ofEpochMilli(oldestMs), at))));
        });
    }

    private static double longest(List<PartitionOutcome> partitions, Function<PartitionOutcome, Duration> lag) {
        return seconds(partitions.stream().map(lag).max(Duration::compareTo).orElseThrow());
    }

    private static double seconds(Duration duration) {
        return duration.toMillis() / 1000.0;
    }
}
