package dev.shelfmark.compat.broker.joins;

import static dev.shelfmark.compat.broker.TwoBrokers.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Broker;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.GuideShell;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.StalledJoins;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.assumptions.ClusterUnderTest;
import dev.shelfmark.compat.broker.assumptions.KafkaVersionsBrokerTest;
import dev.shelfmark.compat.broker.monitor.Accidents;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** A kill makes the only replica of a partition look late, and the advised commands end that pause without losing a record. */
@Tag("long-commands")
@Timeout(600)
@ParameterizedClass(name = "{0}")
@MethodSource("clusters")
final class NeedlessPauseBrokerTest {

    private static final int RECORDS = 300;

    private final ClusterUnderTest shared;
    private GuideShell shell;

    @TempDir
    private Path directory;

    NeedlessPauseBrokerTest(ClusterUnderTest shared) {
        this.shared = shared;
    }

    static Stream<ClusterUnderTest> clusters() {
        return KafkaVersionsBrokerTest.namedOr("4.4.0,3.9.2")
                .map(kafka -> new ClusterUnderTest(kafka, "needless-pause", NeedlessPauseBrokerTest::start));
    }

    private static TestCluster start(ClusterUnderTest parts) {
        return TestCluster.builder()
                .kafka(parts.kafka())
                // So that a kill always comes before the next checkpoint.
                .brokerConfig("log.flush.start.offset.checkpoint.interval.ms", "3600000")
                .catalogue(parts.catalogue().brokerProperties())
                .startAsNew(parts.catalogue());
    }

    @BeforeEach
    void startBroker() {
        SkippedBackEnds.abortIfNamed("postgres");
        shell = new GuideShell(shared.withAllBrokers(), shared.kafka(), directory);
    }

    @Test
    void onlyOffsetsWithoutRecordsAreGivenUpUnsaved() throws IOException {
        Broker broker = shared.cluster().broker(1);
        TieredTopic expired = tiered("expired");
        TieredTopic trimmed = tiered("trimmed");
        TieredTopic live = tiered("live");
        long trimmedAt = trimmed.offsets(0).localStart();
        long liveOnDiskFrom = live.offsets(0).localStart();
        expireAll(expired);
        trim(trimmed, trimmedAt);

        broker.kill();
        // A move between disks leaves such notes, but only for a few seconds.
        Files.write(
                new StalledJoins(broker).notes(),
                Stream.of(expired, trimmed, live)
                        .map(topic -> topic.id() + " " + topic.name() + " 0 1")
                        .toList());
        Files.write(broker.data().resolve("live-0/leader-epoch-checkpoint"), List.of("0", "1", "0 " + liveOnDiskFrom));
        shared.withAllBrokers();
        eventually(
                "the pause",
                () -> assertThat(broker.logLines("late leader of 3 partitions")).isNotEmpty());

        assertThat(new ReplicasCommandLine(shell, "*").list()).hasSize(3);
        giveUpUnlessSegmentsRemain(expired, RECORDS);
        giveUpUnlessSegmentsRemain(trimmed, trimmedAt);
        giveUpUnlessSegmentsRemain(live, liveOnDiskFrom);

        expired.configure("retention.ms", "-1");
        for (TieredTopic topic : List.of(expired, trimmed)) {
            long end = topic.offsets(0).end();
            write(topic, RECORDS);
            topic.await(0, "tiered again", now -> now.latestTiered() > end);
        }
        assertThat(Stream.of(expired, trimmed, live)
                        .map(topic -> topic.offsets(0).start()))
                .containsExactly((long) RECORDS, trimmedAt, 0L);
    }

    private void giveUpUnlessSegmentsRemain(TieredTopic topic, long firstEpoch) throws IOException {
        ReplicasCommandLine replicas = new ReplicasCommandLine(shell, topic.name());
        String messages = replicas.cure().exits(1).output();
        String deletion = ReplicasCommandLine.advised(messages, "kafka-delete-records.sh");
        assertThat(deletion).contains("\"offset\":" + firstEpoch + "}");
        String starts = replicas.runAdvised(
                messages, "shelfmark segments", auditorsFile(), shared.cluster().broker(1));
        if (starts.lines()
                .filter(line -> line.matches("\\d+"))
                .noneMatch(start -> Long.parseLong(start) < firstEpoch)) {
            shell.run(deletion);
        }
    }

    private TieredTopic tiered(String name) {
        TieredTopic topic = shared.create(TopicSpec.named(name, 1));
        write(topic, RECORDS);
        topic.awaitTiered(0);
        return topic;
    }

    private static void write(TieredTopic topic, int records) {
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(records);
        }
    }

    private static void expireAll(TieredTopic topic) {
        topic.configure("retention.ms", "1000");
        topic.await(0, "expired", now -> now.start() == RECORDS);
        eventually(
                "the objects to go", () -> assertThat(topic.remoteSegments(0)).isEmpty());
    }

    /** Deletes the segments before an offset, and leaves later ones in the remote tier. */
    private static void trim(TieredTopic topic, long offset) {
        var earlier = topic.remoteSegments(0);
        write(topic, RECORDS);
        topic.awaitTiered(0);
        Accidents.deleteRecordsBefore(topic, offset);
        eventually(
                "the objects to go", () -> assertThat(topic.remoteSegments(0)).doesNotContainAnyElementsOf(earlier));
    }

    private Path auditorsFile() {
        Path file = directory.resolve("auditor.properties");
        Map<String, String> settings = new HashMap<>(shared.catalogue().auditorSettings());
        settings.put("kafka.bootstrap.servers", shared.cluster().bootstrapServers());
        FileTrees.writeProperties(file, settings);
        return file;
    }
}
