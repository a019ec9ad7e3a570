package dev.shelfmark.compat.outages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.Programs;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.SingleBroker;
import dev.shelfmark.compat.broker.TierOffsets;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.DynamoDbCatalogue;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Consumers read and seek without an error while the database is away for three times the lease. That takes a quarter
 * of an hour, because the setting that shortens the lease also limits these reads. Both stores therefore wait together.
 */
@Tag("long-plugin")
@Order(1) // It takes longest, and would otherwise run on its own at the end.
class LongOutageBrokerTest {

    private static final Duration LEASE = Duration.ofSeconds(305);
    private static final Duration BETWEEN_ROUNDS = Duration.ofSeconds(60);

    @Test
    void consumersReadAndSeekForThreeLeases() {
        Programs.abortIfMissing("kcat", "consumers during a long outage");
        try (Site postgres = new Site(JdbcCatalogue::start);
                Site dynamoDb = new Site(DynamoDbCatalogue::start)) {
            List<Site> sites = List.of(postgres, dynamoDb);
            onEach(sites, Site::fill);
            onEach(sites, Site::stopDatabase);

            Deadline end = Deadline.in(LEASE.multipliedBy(3), Ticker.SYSTEM);
            onEach(sites, Site::readAndSeek);
            while (!end.passed()) {
                assertThat(Ticker.SYSTEM.sleep(BETWEEN_ROUNDS)).isTrue();
                onEach(sites, Site::readAndSeek);
            }

            onEach(sites, Site::resumeDatabase);
        }
    }

    /** Memory stands in at once here, so this test can afford a restart, which gives the tiered records two epochs. */
    @Test
    void consumersReadAndSeekWhileThePasswordIsRejected() {
        Programs.abortIfMissing("kcat", "consumers while the password is rejected");
        JdbcCatalogue database = JdbcCatalogue.start();
        try (Site site = new Site(() -> database)) {
            site.single.run(() -> {
                site.writeSegments();
                site.single.cluster().restart(site.single.broker());
                site.fill();

                database.server().execute(JdbcCatalogue.DATABASE, "alter role broker password 'another'");
                database.server()
                        .execute(
                                JdbcCatalogue.DATABASE,
                                "select pg_terminate_backend(pid) from pg_stat_activity where usename = 'broker'");
                Awaitility.await("a poll that is rejected")
                        .atMost(Duration.ofMinutes(2))
                        .until(() -> site.single.broker().logLines("the catalogue is not ready").stream()
                                .anyMatch(line -> line.contains("password authentication failed")));

                site.readAndSeek();
            });
        }
    }

    private static void onEach(List<Site> sites, Consumer<Site> step) {
        sites.forEach(site -> site.single.run(() -> step.accept(site)));
    }

    /** A broker with its database, and two tiered topics, one of which has transactions. */
    private static final class Site implements AutoCloseable {

        private final SingleBroker single;
        private final TieredTopic plainTopic;
        private final TieredTopic transactionalTopic;
        private final Ledger plain;
        private final Ledger transactional;

        /** For some timestamps of tiered records, the offset that a seek must find. */
        private final Map<Long, Long> tieredByTime = new HashMap<>();

        private long lastTimestamp = System.currentTimeMillis();
        private long tieredBeforeOutage;

        Site(Supplier<CatalogueServer> store) {
            // A busy machine must not get the broker fenced, which would be a break in its leadership.
            single = new SingleBroker(store, Map.of("broker.session.timeout.ms", "120000"));
            try {
                single.catalogue().register(single.cluster().clusterId());
                plainTopic = single.cluster().create(TopicSpec.named("plain", 1));
                transactionalTopic = single.cluster().create(TopicSpec.named("transactional", 1));
            } catch (RuntimeException e) {
                single.close();
                throw e;
            }
            plain = new Ledger(plainTopic, 0);
            transactional = new Ledger(transactionalTopic, 0);
        }

        void fill() {
            writeSegments();
            writeSegments();
            tieredBeforeOutage = plainTopic.awaitTiered(0).latestTiered();
            transactionalTopic.awaitTiered(0);
        }

        private void writeSegments() {
            for (int batch = 0; batch < 2; batch++) {
                long offset = writeAtANewTime(130);
                tieredByTime.put(lastTimestamp, offset);
            }
            transactional.commit(60).abort(130).commit(20).write(130);
        }

        /** Returns the offset of the first record. */
        private long writeAtANewTime(int records) {
            long offset = plain.size();
            lastTimestamp += 1_000;
            plain.write(records, lastTimestamp);
            return offset;
        }

        void stopDatabase() {
            single.catalogue().stop();
        }

        void readAndSeek() {
            long recent = writeAtANewTime(10);
            transactional.abort(5).commit(5);
            int errorsBefore = errorsOfReaders().size();

            assertThat(plain.verify().records()).isEqualTo(plain.size());
            assertThat(transactional.verifyCommitted().records()).isEqualTo(transactional.size());
            assertThat(Kcat.read(plainTopic, "read_uncommitted")).hasSize(plain.size());
            assertThat(Kcat.read(transactionalTopic, "read_committed")).hasSize(transactional.size());
            tieredByTime.forEach(this::assertSeeksFind);
            assertSeeksFind(lastTimestamp, recent);

            // The Java consumer would hide a refusal by retrying, but the broker logs each one.
            assertThat(errorsOfReaders()).hasSize(errorsBefore);
        }

        private List<String> errorsOfReaders() {
            return single.broker().logLines("Error occurred while reading the remote");
        }

        private void assertSeeksFind(long timestamp, long offset) {
            TopicPartition partition = plainTopic.partition(0);
            try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(
                    Map.<String, Object>copyOf(single.cluster().clientSettings()),
                    new ByteArrayDeserializer(),
                    new ByteArrayDeserializer())) {
                var found = consumer.offsetsForTimes(Map.of(partition, timestamp));
                assertThat(Objects.requireNonNull(found.get(partition)).offset())
                        .isEqualTo(offset);
            }
            assertThat(Kcat.seek(plainTopic, timestamp)).isEqualTo(offset);
        }

        void resumeDatabase() {
            TierOffsets during = plainTopic.offsets(0);
            assertThat(during.start()).isZero();
            assertThat(during.latestTiered()).as("uploads have waited").isEqualTo(tieredBeforeOutage);

            single.catalogue().resume();

            assertThat(plainTopic.awaitTiered(0).latestTiered()).isGreaterThan(tieredBeforeOutage);
            transactionalTopic.awaitTiered(0);
            readAndSeek();
        }

        @Override
        public void close() {
            plain.close();
            transactional.close();
            single.close();
        }
    }
}
