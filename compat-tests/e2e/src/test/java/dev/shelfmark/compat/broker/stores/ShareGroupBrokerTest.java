package dev.shelfmark.compat.broker.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.SingleBroker;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Share groups read tiered records through a path of their own in the broker. */
@Tag("long-kafka")
class ShareGroupBrokerTest {

    private static final int RECORDS = 400;

    /** A broker archives the records that it finds to be missing, so an empty answer would make the group skip them for good. */
    @Test
    void aShareGroupGetsEveryTieredRecordAlthoughItBeginsDuringAnOutage() {
        SkippedBackEnds.abortIfNamed("postgres");
        try (SingleBroker single = new SingleBroker(JdbcCatalogue::start, Consumers.ONE_COORDINATOR)) {
            single.catalogue().register(single.cluster().clusterId());
            single.run(() -> {
                TieredTopic topic = single.cluster().create(TopicSpec.named("jobs", 1));
                try (Ledger ledger = new Ledger(topic, 0)) {
                    ledger.write(RECORDS);
                }
                assertThat(topic.awaitTiered(0).hasRemoteOnly()).isTrue();
                single.catalogue().stop();
                single.cluster().restart(single.broker());

                Set<Long> offsets = new TreeSet<>();
                try (KafkaShareConsumer<byte[], byte[]> consumer = Consumers.newShareGroup(topic)) {
                    Runnable poll =
                            () -> consumer.poll(Duration.ofMillis(100)).forEach(record -> offsets.add(record.offset()));
                    await(
                            "a read that fails",
                            poll,
                            () -> !single.broker().logLines("remote-log-reader").isEmpty());
                    single.catalogue().resume();
                    await("the last record", poll, () -> offsets.contains(RECORDS - 1L));
                }

                assertThat(offsets)
                        .containsExactlyElementsOf(
                                LongStream.range(0, RECORDS).boxed().toList());
            });
        }
    }

    private static void await(String what, Runnable poll, BooleanSupplier condition) {
        Awaitility.await(what).atMost(Duration.ofMinutes(2)).pollInSameThread().until(() -> {
            poll.run();
            return condition.getAsBoolean();
        });
    }
}
