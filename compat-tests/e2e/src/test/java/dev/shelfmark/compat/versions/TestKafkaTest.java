package dev.shelfmark.compat.versions;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.abort;

import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.servers.ChildProcess;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How {@code bin/test-kafka} finds its tests and its Kafka, and what it makes of the tests' results. */
final class TestKafkaTest {
    @TempDir
    private Path directory = Path.of("");

    @Test
    void everyRowOfThePageNamesTestsThatExist() throws IOException {
        assertThat(Assumption.ofThePage())
                .hasSizeGreaterThan(20)
                .allSatisfy(row -> assertThat(row.tests())
                        .as("the tests of '%s'", row.text())
                        .isNotEmpty()
                        .allMatch(test -> Assumption.testsOf(test.replaceFirst("\\..*", ""))
                                .contains(test)));
    }

    @Test
    void everyTestOfAnAssumptionIsOnThePage() throws IOException {
        List<String> named = Assumption.ofThePage().stream()
                .flatMap(row -> row.tests().stream())
                .distinct()
                .toList();

        assertThat(named.stream()
                        .map(test -> test.replaceFirst("\\..*", ""))
                        .distinct()
                        .flatMap(type -> Assumption.testsOf(type).stream()))
                .containsExactlyInAnyOrderElementsOf(named);
    }

    @ParameterizedTest
    @CsvSource({
        "Samples.passes, holds, true",
        "Samples.passes Samples.doesNotApply, holds, true",
        "Samples.doesNotApply, does not apply, true",
        "Samples.passes Samples.fails, FAILS, false",
        "Samples.cannotPrepare Samples.fails, FAILS, false",
        "Samples.failsForOneArgument, FAILS, false",
        "Samples.passes Samples.cannotPrepare, NOT TESTED, false",
        "Samples.hangsWhilePreparing, NOT TESTED, false",
        "Samples.passes Samples.isAborted, NOT TESTED, false",
        "Samples.passes Samples.isDisabled, NOT TESTED, false",
        "Samples.passes Samples.doesNotExist, NOT TESTED, false",
        "Samples.passes BrokenSamples.neverStarts, NOT TESTED, false",
        "'', NOT TESTED, false"
    })
    void onlyTestsThatHaveRunAndPassedShowThatAnAssumptionHolds(String tests, String verdict, boolean passes) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();

        assertThat(run(tests, output)).isEqualTo(passes);
        assertThat(output.toString(UTF_8)).containsPattern("(?m)^" + verdict + " +behaves$");
    }

    @Test
    void aFailureComesWithItsReasonAndItsLog() {
        ByteArrayOutputStream output = new ByteArrayOutputStream();

        assertThat(run("Samples.fails", output)).isFalse();

        Path log = directory.resolve("Samples.fails.log");
        assertThat(output.toString(UTF_8)).contains("Samples.fails (FAILS): Kafka has changed", "log: " + log);
        assertThat(log).content().contains("AssertionError", "TestKafkaTest.java");
    }

    private boolean run(String tests, ByteArrayOutputStream output) {
        Assumption row =
                Assumption.parse("| behaves (`Something`) | harm | no | " + tests.replaceAll("\\S+", "`$0`") + " |");
        return new AssumptionRun(List.of(row), directory, new PrintStream(output, true, UTF_8))
                .run(List.of(Samples.class.getName(), BrokenSamples.class.getName()));
    }

    @Test
    void neitherAFoldersNameNorAVendorsNumberDecidesWhatAKafkaCanDo() throws IOException {
        Path libs = copyJars("kafka_2.13-4.5.0/libs", "kafka");
        try (FileSystem first = FileSystems.newFileSystem(libs.resolve("0-vendor.jar"), Map.of("create", "true"))) {
            Files.writeString(
                    Files.createDirectory(first.getPath("kafka")).resolve("kafka-version.properties"),
                    "version=70.9.0-ccs");
        }

        KafkaDistribution vendors = new KafkaDistribution(directory.resolve("kafka_2.13-4.5.0"));

        assertThat(vendors.version()).isEqualTo("70.9.0-ccs");
        assertThat(Stream.of("4.4", "70.0").map(vendors::isBefore)).containsExactly(false, true);
    }

    @ParameterizedTest
    @CsvSource({
        "kafka/libs, kafka",
        "kafka/libs, kafka/libs",
        "confluent/share/java/kafka, confluent",
        "any jars, any jars"
    })
    void findsTheJarsOfAnInstallationOrAFolder(String folder, String argument) throws IOException {
        Path libs = copyJars(folder, "kafka");

        KafkaDistribution found = TestKafka.find(directory.resolve(argument).toString());

        assertThat(found.libs()).isEqualTo(libs.toRealPath());
        assertThat(found.version()).isEqualTo(KafkaDistribution.locate().version());
    }

    @Test
    void refusesTheJarsOfAClient() throws IOException {
        Path libs = copyJars("client", "kafka-clients");

        assertThatIllegalStateException()
                .isThrownBy(() -> TestKafka.find(libs.toString()))
                .withMessageContaining("lacks the broker's jar");
    }

    private Path copyJars(String folder, String prefix) throws IOException {
        Path libs = Files.createDirectories(directory.resolve(folder));
        Path original = KafkaDistribution.locate().libs();
        for (String jar : FileTrees.names(original)) {
            if (jar.startsWith(prefix)) {
                Files.copy(original.resolve(jar), libs.resolve(jar));
            }
        }
        return libs;
    }

    @ParameterizedTest
    @CsvSource({
        "--help, 0, VERSION | DIRECTORY",
        "/, 2, found no jars of Kafka",
        "newest, 2, neither a directory nor a version"
    })
    void theScriptExplainsItsArgument(String argument, int exit, String text) {
        List<String> command = List.of(Checkout.root().resolve("bin/test-kafka").toString(), argument);

        ChildProcess script = ChildProcess.start("test-kafka", command, directory.resolve("output"), false);

        assertThat(script.awaitExit(Duration.ofMinutes(1))).isEqualTo(exit);
        assertThat(script.output()).contains(text);
    }

    /** The build runs no static nested class, so only the tests above run these. */
    static final class Samples {
        @Test
        void passes() {}

        @Test
        void fails() {
            throw new AssertionError("Kafka has\n changed");
        }

        @ParameterizedTest
        @ValueSource(ints = {1, 2, 3})
        void failsForOneArgument(int argument) {
            assertThat(argument).isOdd();
        }

        @Test
        void cannotPrepare() {
            NotTested.prepare("start", this::fails);
        }

        @Test
        @Timeout(1)
        void hangsWhilePreparing() {
            NotTested.prepare("start", new CountDownLatch(1)::await);
        }

        @Test
        void doesNotApply() {
            DoesNotApply.before("70.0", KafkaDistribution.locate(), "is different");
        }

        @Test
        void isAborted() {
            abort("no database");
        }

        @Test
        @Disabled("a sample")
        void isDisabled() {}
    }

    static final class BrokenSamples {
        @BeforeAll
        static void start() {
            fail("no cluster");
        }

        @Test
        void neverStarts() {}
    }
}
