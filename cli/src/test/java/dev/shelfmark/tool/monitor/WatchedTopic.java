package dev.shelfmark.tool.monitor;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.cluster.Safeguard;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.TieredCluster;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.MemoryReplicas;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.kafka.Replica;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;

/** A cluster whose monitor works on the test's thread, by the test's clock. Segments have 100 records and 4,711 bytes. */
abstract class WatchedTopic extends TieredCluster {

    static final int SEGMENT = 4711;
    static final int FOLLOWER = 9;

    /** Where the monitor reads the segments. */
    enum Manager {
        SHELFMARK,
        KAFKA
    }

    final Partition partition;

    /** What broker 3 reports in its heartbeats while time passes. */
    Map<Safeguard, String> safeguardsOff = Map.of();

    private Manager manager = Manager.SHELFMARK;
    private @Nullable Monitor monitor;
    private @Nullable StringWriter log;

    WatchedTopic(Path directory) throws IOException {
        super(directory);
        shell.registered();
        shell.brokers.registered = new HashMap<>(Map.of(3, true));
        partition = new Partition(TOPIC, 7, 3);
    }

    /** A partition, as its leader and both managers know it. */
    final class Partition {

        final TopicIdPartition id;
        final PartitionKey key;
        final List<SegmentRecord> segments = new ArrayList<>();
        int leader;
        long start;
        int startEpoch = 2;
        long waitingBytes;
        long end;
        long stable = -1;
        long newestMs;

        /** The size of later uploads. */
        int size = SEGMENT;

        /** Whether the leader keeps the segments that it has uploaded. */
        boolean keepsAllOnDisk;

        /** Whether the login lacks Describe on the cluster, which the size on disk needs. */
        boolean hidesSize;

        private long tieredEnd;
        private TopicInfo topic;

        Partition(String name, int number, int leader) {
            UUID topicId = AuditFixture.of(shell.store(), name, number).key().topicId();
            this.id = new TopicIdPartition(KafkaMapping.uuid(topicId), number, name);
            this.key = new PartitionKey(Shell.CLUSTER, topicId, number);
            this.leader = leader;
            this.topic = MemoryBrokers.tiered(name, "segment.bytes=" + SEGMENT);
            for (int other = 0; other < MemoryBrokers.LED_PARTITIONS; other++) {
                TopicIdPartition empty = new TopicIdPartition(id.topicId(), other, name);
                shell.brokers.logs.putIfAbsent(
                        empty,
                        new PartitionLog(
                                empty.topicPartition(),
                                topic,
                                leader,
                                0,
                                0,
                                0,
                                0,
                                OptionalLong.of(0),
                                OptionalLong.of(-1)));
            }
            publish();
        }

        void configure(String... settings) {
            topic = MemoryBrokers.tiered(
                    id.topic(),
                    Stream.concat(Stream.of("segment.bytes=" + SEGMENT), Stream.of(settings))
                            .toArray(String[]::new));
            publish();
        }

        /** Writes this many segments' worth of records, dated an hour ago as a mirror's may be. */
        void produce(int count) {
            end += 100L * count;
            waitingBytes += (long) SEGMENT * count;
            newestMs = shell.now.minusSeconds(3_600).toEpochMilli();
            publish();
        }

        /** Uploads the next segment now, and removes it from the disk. */
        void upload(Instant newestRecord) {
            SegmentRecord segment = segment(tieredEnd, tieredEnd + 99).toBuilder()
                    .maxTimestampMs(newestRecord.toEpochMilli())
                    .brokerId(leader)
                    .sizeInBytes(size)
                    .build();
            segments.add(segment);
            report(segment, COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED);
            tieredEnd += 100;
            waitingBytes -= SEGMENT;
            publish();
        }

        void tier(int count) {
            produce(count);
            for (int i = 0; i < count; i++) {
                upload(shell.now);
            }
        }

        /** Adds a segment that a replaced leader has uploaded. */
        void uploadElsewhere(long first, long last, Instant newestRecord) {
            SegmentRecord segment = segment(first, last).toBuilder()
                    .maxTimestampMs(newestRecord.toEpochMilli())
                    .sizeInBytes((int) (last - first + 1) * SEGMENT / 100)
                    .build();
            report(segment, COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED);
        }

        /** Tiers a segment of which neither manager has kept a trace. */
        void tierWithoutRow() {
            end += 100;
            tieredEnd += 100;
            publish();
        }

        void startAt(long offset) {
            start = offset;
            publish();
        }

        void delete(int index) {
            report(segments.get(index), DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED);
        }

        void report(SegmentRecord segment, SegmentState... states) {
            SegmentRecord dated = at(shell.now, segment);
            shell.brokers.report(id, dated, states);
            Map<UUID, SegmentRecord> rows = new HashMap<>();
            PartitionUpdate update = new PartitionUpdate(
                    shell.store().read(key, new Selection.All(), row -> rows.put(row.segmentId(), row)), rows::get);
            for (SegmentState state : states) {
                update.apply(
                        id.topic(),
                        state == COPY_SEGMENT_STARTED
                                ? new MetadataEvent.AddSegment(in(state, dated))
                                : new MetadataEvent.UpdateSegment(
                                        dated.segmentId(), state, null, leader, dated.eventTimestampMs()));
            }
            shell.store().commit(key, update.commit().orElseThrow());
        }

        void publish() {
            shell.brokers.topics.put(id.topicId(), topic);
            shell.logStart(id.topic(), id.partition(), start, startEpoch);
            shell.brokers
                    .replicas()
                    .assign(id.topicPartition(), leader, List.of(leader, FOLLOWER), Set.of(leader, FOLLOWER));
            shell.brokers
                    .replicas()
                    .logs
                    .put(new Replica(id.topicPartition(), leader), new MemoryReplicas.Log(start, startEpoch >= 0, end));
            long localStart = keepsAllOnDisk ? start : tieredEnd;
            shell.brokers.localStarts.put(id, localStart);
            shell.brokers.latestTiered.put(id.topicPartition(), tieredEnd - 1);
            shell.brokers.logs.put(
                    id,
                    new PartitionLog(
                            id.topicPartition(),
                            topic,
                            leader,
                            start,
                            localStart,
                            stable < 0 ? end : stable,
                            end,
                            hidesSize
                                    ? OptionalLong.empty()
                                    : OptionalLong.of(waitingBytes + (tieredEnd - localStart) / 100 * SEGMENT),
                            OptionalLong.of(newestMs)));
        }
    }

    /** Starts the monitor, and lets it do everything that is due. */
    void watch(Manager with, String options) {
        manager = with;
        monitor = shell.parse(commandLine("monitor" + options), MonitorCommand.class, with == Manager.SHELFMARK)
                .assemble();
        log = shell.latestErr;
        pass(Duration.ZERO);
    }

    private static String commandLine(String command) {
        return command + BROKERS;
    }

    /** Runs a single command on the same manager. */
    Shell.Result once(Manager with, String command) {
        heartbeat(3, 1, shell.now);
        return with == Manager.SHELFMARK ? shell.runConfigured(commandLine(command)) : shell.run(commandLine(command));
    }

    /** The kinds that a single command finds. */
    List<String> kindsOf(Manager with, String command) {
        List<String> kinds =
                new ArrayList<>(once(with, command + " --output json").values("kind"));
        // A real cluster would have either a catalogue or a metadata topic without the cutover marker.
        kinds.removeAll(List.of("SAFEGUARD_OFF", "null"));
        return kinds;
    }

    /** Lets this much time pass at once, and the monitor then do everything that is due. */
    void pass(Duration time) {
        shell.now = shell.now.plus(time);
        heartbeat(3, 1, shell.now, safeguardsOff);
        Monitor running = Objects.requireNonNull(monitor);
        for (Job job : running.jobs()) {
            for (int steps = 0; running.step(job); steps++) {
                if (steps == 100) {
                    throw new AssertionError(job + " never rests");
                }
            }
        }
    }

    void rounds(int count) {
        for (int i = 0; i < count; i++) {
            pass(Duration.ofMinutes(5));
        }
    }

    void seconds(int count) {
        for (int i = 0; i < count; i++) {
            pass(Duration.ofSeconds(1));
        }
    }

    MetricSnapshots scrape() {
        return Objects.requireNonNull(monitor).metrics().collect();
    }

    private Stream<GaugeSnapshot.GaugeDataPointSnapshot> samples(String name) {
        return scrape().stream()
                .filter(metric -> metric.getMetadata().getName().equals("shelfmark_" + name))
                .flatMap(metric -> ((GaugeSnapshot) metric).getDataPoints().stream());
    }

    /** Returns the value whose topic or scope is this; empty if there is none. */
    Optional<Double> gauge(String name, String label) {
        return samples(name)
                .filter(sample -> sample.getLabels().stream()
                        .anyMatch(each -> each.getValue().equals(label)))
                .map(GaugeSnapshot.GaugeDataPointSnapshot::getValue)
                .findAny();
    }

    boolean isProbing() {
        return samples("monitor_probing").allMatch(sample -> sample.getValue() == 1);
    }

    /** Returns the kind and the topic of each open finding. */
    List<String> findings() {
        return samples("findings")
                .map(sample -> (sample.getLabels().get("kind") + " "
                                + sample.getLabels().get("topic"))
                        .strip())
                .filter(finding -> manager == Manager.KAFKA || !finding.equals("SAFEGUARD_OFF"))
                .toList();
    }

    String log() {
        return (log == null ? shell.latestErr : log).toString();
    }

    @AfterEach
    void stop() {
        Optional.ofNullable(monitor).ifPresent(Monitor::close);
    }
}
