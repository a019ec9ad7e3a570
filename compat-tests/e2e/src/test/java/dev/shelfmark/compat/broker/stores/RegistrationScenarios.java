package dev.shelfmark.compat.broker.stores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.linesOf;

import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.SingleBroker;
import dev.shelfmark.compat.broker.TierOffsets;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.TwoBrokers;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** The plugin gives no answers for an unknown cluster. An empty answer would make the broker drop tiered data. */
abstract class RegistrationScenarios {

    private final Supplier<CatalogueServer> store;

    RegistrationScenarios(Supplier<CatalogueServer> store) {
        this.store = store;
    }

    private static final Duration A_WHILE = Duration.ofSeconds(5);

    @Test
    void nothingIsLostWhileTheClusterIsUnknown() {
        try (SingleBroker single = new SingleBroker(store, Map.of("log.retention.ms", "-1"))) {
            single.run(() -> registersLateAndMeetsAnEmptyCatalogue(single));
        }
    }

    private static void registersLateAndMeetsAnEmptyCatalogue(SingleBroker single) {
        single.catalogue().register("another-cluster");
        TieredTopic topic = single.cluster().create(TopicSpec.named("unregistered", 1));
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(600);
            refusesToWork(single, topic, ledger);

            single.catalogue().register(single.cluster().clusterId());
            assertThat(topic.awaitTiered(0).start()).isZero();
            assertThat(ledger.verify().records()).isEqualTo(600);

            restartWith(single, single.catalogue().addEmpty("lost"));
            keepsTheHistory(single, topic, ledger);

            restartWith(single, single.catalogue().brokerSettings());
            assertThat(ledger.verify().records()).isEqualTo(700);
            assertThat(topic.awaitTiered(0).start()).isZero();
            assertThat(ledger.verify().records()).isEqualTo(700);
        }
    }

    private static void refusesToWork(SingleBroker single, TieredTopic topic, Ledger ledger) {
        List<Long> segments = single.broker().baseOffsets(topic.partition(0));
        assertThat(segments).hasSizeGreaterThan(5);
        TwoBrokers.eventually(
                "the broker to say what to do",
                () -> assertThat(single.broker().logLines("the catalogue is not ready"))
                        .anySatisfy(line -> assertThat(line)
                                .containsPattern(documentedSearch())
                                .contains(single.cluster().clusterId(), "shelfmark init", "shelfmark migrate")));
        SingleBroker.stays("nothing copied, nothing deleted", () -> {
            assertThat(topic.offsets(0)).isEqualTo(new TierOffsets(0, 0, -1, 600));
            assertThat(topic.remoteSegments(0)).isEmpty();
            assertThat(single.broker().baseOffsets(topic.partition(0))).isEqualTo(segments);
        });
        assertThat(ledger.verify().records()).isEqualTo(600);
    }

    private static void restartWith(SingleBroker single, Map<String, String> settings) {
        settings.forEach((key, value) -> single.broker().configure("rlmm.config." + key, value));
        single.cluster().restart(single.broker());
    }

    private static void keepsTheHistory(SingleBroker single, TieredTopic topic, Ledger ledger) {
        Set<String> remote = topic.remoteSegments(0);
        long localStart = single.broker().baseOffsets(topic.partition(0)).get(0);
        assertThat(remote).hasSizeGreaterThan(5);
        assertThat(localStart).isPositive();

        ledger.write(100);
        assertThat(ledger.attempt(0, A_WHILE))
                .as("records read from the remote tier")
                .isZero();
        assertThat(ledger.verify(localStart, "read_uncommitted").records()).isEqualTo((int) (700 - localStart));
        SingleBroker.stays("the remote tier and the local log", () -> {
            assertThat(topic.offsets(0).start()).isZero();
            assertThat(topic.offsets(0).localStart()).isEqualTo(localStart);
            assertThat(topic.remoteSegments(0)).isEqualTo(remote);
        });
    }

    /** What operators are told to search a broker's log for. */
    private static String documentedSearch() {
        return linesOf(Checkout.root().resolve("docs/guides/operations.md")).stream()
                .filter(line -> line.startsWith("grep -E '"))
                .findFirst()
                .orElseThrow()
                .split("'", -1)[1];
    }
}
