package dev.shelfmark.compat.broker.monitor;

import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.remote.StorageControl;
import dev.shelfmark.compat.remote.StoragePoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.assertj.core.api.SoftAssertions;
import org.awaitility.Awaitility;

/**
 * Keeps a cluster busy with all that resembles an accident: uploads, retention, open transactions, uploads that are delayed
 * for longer than {@code --stalled-after}, a mirror's old timestamps, deleted records, a retention that is lowered,
 * topics that come and go, records without timestamps, and a bucket that hangs until a probe has timed out.
 */
final class HealthyLoad implements AutoCloseable {

    private final WatchedCluster watched;
    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(4);
    private final List<Future<?>> loops = new ArrayList<>();
    private final List<TieredTopic> steady;
    private final List<Ledger> ledgers;
    private final List<WatchedCluster.Checks> checks = new CopyOnWriteArrayList<>();
    private int topics;

    HealthyLoad(WatchedCluster watched) {
        this.watched = watched;
        this.steady = Stream.of(
                        TopicSpec.named("transactional", 1).with("retention.ms", "30000"),
                        TopicSpec.named("limited", 1).with("retention.bytes", "40000"),
                        TopicSpec.named("delayed", 1)
                                .with("local.retention.bytes", "-2")
                                .with("retention.ms", "60000")
                                .with("remote.copy.lag.ms", "40000"),
                        TopicSpec.named("mirrored", 1).with("segment.ms", "60000"),
                        TopicSpec.named("trimmed", 1).with("retention.bytes", "60000"))
                .map(watched.cluster()::create)
                .toList();
        this.ledgers = steady.stream().map(topic -> new Ledger(topic, 0)).toList();
        repeat(this::write, 1);
        repeat(this::createAndDelete, 15);
        repeat(this::mirrorAndTrim, 20);
        repeat(this::check, 20);
    }

    private void repeat(Runnable step, long pauseSeconds) {
        loops.add(threads.scheduleWithFixedDelay(step, 0, pauseSeconds, TimeUnit.SECONDS));
    }

    private void check() {
        // A single check cannot confirm a timeout, so the checks begin after the bucket has recovered.
        if (checks.isEmpty()) {
            writeWithoutTimestamps();
            StorageControl storage = watched.broker().storage();
            storage.pauseAt(StoragePoint.BEFORE_READ);
            Awaitility.await("a probe's timeout")
                    .atMost(Duration.ofMinutes(2))
                    .until(() -> watched.monitor().log().contains("did not answer a probe"));
            storage.release(StoragePoint.BEFORE_READ);
        }
        checks.add(watched.checkAll());
    }

    private void writeWithoutTimestamps() {
        TieredTopic topic = watched.cluster().create(TopicSpec.named("undated", 1));
        Map<String, Object> config =
                Map.of("bootstrap.servers", watched.cluster().bootstrapServers());
        // The constructor refuses this timestamp, which other clients do send.
        ProducerRecord<String, String> record = new ProducerRecord<>(topic.name(), "x".repeat(3_000)) {
            @Override
            public Long timestamp() {
                return -1L;
            }
        };
        try (KafkaProducer<String, String> producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < 4; i++) {
                Kafka.answer(producer.send(record), "writing to " + topic);
            }
        }
    }

    private void write() {
        ledgers.get(0).commit(40);
        ledgers.get(1).write(40);
        ledgers.get(2).write(40);
    }

    private void mirrorAndTrim() {
        ledgers.get(3)
                .write(400, System.currentTimeMillis() - Duration.ofHours(1).toMillis());
        TieredTopic trimmed = steady.get(4);
        ledgers.get(4).write(400);
        Accidents.deleteRecordsBefore(trimmed, ledgers.get(4).size() - 200L);
    }

    private void createAndDelete() {
        TieredTopic topic = watched.cluster().create(TopicSpec.named("passing-" + topics++, 1));
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(150);
        }
        topic.awaitTiered(0);
        topic.configure("retention.ms", "1");
        topic.await(0, "an expired segment", offsets -> offsets.start() > 0);
        topic.delete();
    }

    /** Asserts that the load is still running, and that no check has found anything and no alert has fired. */
    void assertQuiet(SoftAssertions softly) {
        loops.stream().filter(Future::isDone).forEach(loop -> Kafka.answer(loop, "keeping the healthy cluster busy"));
        softly.assertThat(Set.copyOf(checks))
                .as("the checks of the healthy cluster")
                .isNotEmpty()
                .containsOnly(new WatchedCluster.Checks(List.of(), List.of(), ""));
        softly.assertThat(watched.prometheus().query("shelfmark_topic_readable{topic=\"mirrored\"} == 1"))
                .as(
                        "that the monitor has looked at the healthy cluster:%n%s",
                        watched.monitor().log())
                .hasSize(1);
        softly.assertThat(watched.monitor().log().lines().filter(line -> line.contains("no timestamps")))
                .hasSize(1)
                .allMatch(line -> line.contains("undated"));
        softly.assertThat(watched.prometheus().fired())
                .as("the alerts of the healthy cluster")
                .isEmpty();
    }

    @Override
    public void close() {
        threads.shutdownNow();
        ledgers.forEach(Ledger::close);
    }
}
