package dev.shelfmark.compat.releases;

import static dev.shelfmark.compat.releases.UpgradeTest.CLUSTER;
import static dev.shelfmark.compat.releases.UpgradeTest.ORDERS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadataManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What release 0.7.0 has stored is refused, with advice, and stays as it is, so that 0.7.0 can still roll back. */
@Tag("dynamodb")
class UnsupportedReleaseTest {

    private static final Path RECORDINGS = Path.of("src/test/unsupported-release");
    private static final String ADVICE = "too old for this release: roll back with .*#if-you-have-tried-070";

    private static final List<String> COMMANDS = List.of(
            "upgrade-schema",
            "upgrade-schema --dry-run",
            "init --cluster new --no-broker-check",
            "state",
            "state set released recovering --yes --note x",
            "state delete released --yes",
            "topics",
            "check",
            "repair --yes");

    @TempDir
    Path scratch;

    @ParameterizedTest
    @ValueSource(strings = {"jdbc", "dynamodb"})
    void commandsAndBrokersRefuseItsCatalogue(String store) throws Exception {
        Path recording = RECORDINGS.resolve(store);
        try (CatalogueServer catalogue = UpgradeTest.emptyServer(recording, scratch)) {
            Dumps.load(recording, catalogue);
            Set<Object> before = Dumps.contents(catalogue);
            ShelfmarkCommand unused = ShelfmarkCommand.in(scratch, catalogue.ownerSettings(), "");

            for (String command : COMMANDS) {
                String line = command + " --config " + scratch.resolve(ShelfmarkCommand.CONFIG);
                assertThat(ShelfmarkCommand.inProcess(Clock.systemUTC(), line.split(" "))
                                .exits(3)
                                .output())
                        .as(command)
                        .hasLineCount(1)
                        .containsPattern(ADVICE);
            }
            // The recording has no privileges for brokers.
            assertBrokerRefuses(UpgradeTest.start(catalogue.ownerSettings(), scratch), "schema");

            assertThat(Dumps.contents(catalogue)).hasSizeGreaterThan(20).isEqualTo(before);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"shelfmark-catalogue-checkpoint", "shelfmark-journal"})
    void aBrokerRefusesItsFileEvenWithANewDatabase(String name) throws Exception {
        Path recording = RECORDINGS.resolve("jdbc");
        Path recorded = recording.resolve("broker").resolve(name);
        Path logDirectory = Files.createDirectory(scratch.resolve("broker"));
        Path file = Files.copy(recorded, logDirectory.resolve(name));
        try (CatalogueServer catalogue = UpgradeTest.emptyServer(recording, scratch)) {
            catalogue.migrate(catalogue.ownerSettings());
            catalogue.register(CLUSTER);

            assertBrokerRefuses(UpgradeTest.start(catalogue.brokerSettings(), logDirectory), name);
        }

        assertThat(file).hasSameBinaryContentAs(recorded);
    }

    private static void assertBrokerRefuses(RemoteLogMetadataManager broker, String what) throws Exception {
        try (broker) {
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThatThrownBy(() -> broker.highestOffsetForEpoch(ORDERS, 0))
                            .isInstanceOf(RetriableException.class)
                            .hasMessageContaining(what)
                            .hasMessageFindingMatch(ADVICE));
            broker.onStopPartitions(Set.of(ORDERS));
        }
    }
}
