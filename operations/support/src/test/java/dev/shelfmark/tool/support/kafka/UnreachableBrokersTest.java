package dev.shelfmark.tool.support.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.common.errors.TimeoutException;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What Kafka's own client says of brokers that it cannot even begin to ask. */
@Tag("integration")
class UnreachableBrokersTest {

    private static CommandException failure(String bootstrapServers) {
        return failure(bootstrapServers, Map.of());
    }

    private static CommandException failure(String bootstrapServers, Map<String, String> settings) {
        return catchThrowableOfType(
                CommandException.class,
                () -> new KafkaBrokers(new KafkaConnection(bootstrapServers, properties(settings)), line -> {}));
    }

    private static Properties properties(Map<String, String> settings) {
        Properties properties = new Properties();
        properties.putAll(settings);
        return properties;
    }

    private static Map<String, String> login(String jaas) {
        return Map.of("security.protocol", "SASL_PLAINTEXT", "sasl.mechanism", "PLAIN", "sasl.jaas.config", jaas);
    }

    @Test
    void unknownHostIsAnUnreachableCluster() {
        CommandException failure = failure("broker.invalid:9092,other.invalid:9092");

        assertThat(failure.exitCode()).isEqualTo(ExitCode.KAFKA);
        assertThat(failure).hasMessageContaining("cannot resolve any host in broker.invalid:9092,other.invalid:9092");
    }

    @Test
    void aMissingLoginNamesTheVariableThatTakesAJaasFile() {
        CommandException failure =
                failure("127.0.0.1:1", Map.of("security.protocol", "SASL_PLAINTEXT", "sasl.mechanism", "PLAIN"));

        assertThat(failure.exitCode()).isEqualTo(ExitCode.USAGE);
        assertThat(failure).hasMessageContaining("-Djava.security.auth.login.config=FILE into SHELFMARK_JAVA_OPTS");
    }

    @Test
    void malformedAddressIsAUsageError() {
        assertThat(failure("broker").exitCode()).isEqualTo(ExitCode.USAGE);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "some.LoginModule required username=ada password=correct horse;",
                "some.LoginModule required username=ada password=pass=horse;",
                "some.LoginModule horse;",
                "horse",
            })
    void aPasswordWithoutQuotesIsNotTold(String jaas) {
        CommandException failure = failure("127.0.0.1:1", login(jaas));

        assertThat(failure.exitCode()).isEqualTo(ExitCode.USAGE);
        assertThat(failure).hasMessageContaining("--command-config");
        StringWriter trace = new StringWriter();
        failure.printStackTrace(new PrintWriter(trace));
        assertThat(trace.toString()).doesNotContain("horse");
    }

    @Test
    void missingFileIsNamedAsAWrongSetting() {
        CommandException failure = failure(
                "127.0.0.1:1", Map.of("security.protocol", "SSL", "ssl.truststore.location", "/nowhere/trust.jks"));

        assertThat(failure.exitCode()).isEqualTo(ExitCode.USAGE);
        assertThat(failure)
                .hasMessageContaining("Failed to load SSL keystore")
                .hasMessageContaining("there is no /nowhere");
    }

    @ParameterizedTest
    @CsvSource({"default.api.timeout.ms,3000", "request.timeout.ms,90000"})
    void eitherClientTimeoutMayBeSetAlone(String key, String value) {
        KafkaConnection connection = new KafkaConnection("127.0.0.1:1", properties(Map.of(key, value)));

        try (Brokers cluster = new KafkaBrokers(connection, line -> {})) {
            cluster.metadataTopic().reader().close();
            cluster.metadataTopic().write(topic -> {});
        }
        assertThat(connection.settings()).containsEntry(key, value);
    }

    /** Explaining the three failures takes a dozen seconds, whereas a call without a deadline would wait for a minute. */
    @Test
    @Timeout(45)
    void noCallOutlastsItsDeadline() throws IOException {
        // It takes connections, which the kernel does for it, and never answers.
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                KafkaBrokers brokers = new KafkaBrokers(
                        new KafkaConnection("127.0.0.1:" + silent.getLocalPort(), new Properties()), line -> {})) {
            brokers.endBy(Deadline.in(Duration.ofSeconds(2)));
            assertGivenUp(brokers::registeredBrokers, "did not answer a client with security.protocol=PLAINTEXT");
            assertGivenUp(brokers.metadataTopic()::describe);
            assertGivenUp(() -> brokers.metadataTopic().write(topic -> topic.accept(0, new byte[1])));
        }
    }

    /** Chance decides which broker a client tries first, and whether Kafka's client would leave it, so this needs many. */
    @Test
    @Timeout(120)
    void aBrokerThatHangsKeepsNoClientFromTheOtherOne() throws InterruptedException, ExecutionException {
        Callable<String> client = UnreachableBrokersTest::clusterIdBesideAHangingBroker;
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            for (Future<String> answer : threads.invokeAll(Collections.nCopies(50, client))) {
                assertThat(answer.get()).isEqualTo("c");
            }
        } finally {
            threads.shutdownNow();
        }
    }

    private static String clusterIdBesideAHangingBroker() throws IOException {
        try (BrokerStandIn healthy = new BrokerStandIn();
                ServerSocket hanging = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            String both = healthy.address() + ",127.0.0.1:" + hanging.getLocalPort();
            try (KafkaBrokers brokers = new KafkaBrokers(new KafkaConnection(both, new Properties()), line -> {})) {
                return brokers.clusterId();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"1503030002020a, needs TLS", "485454502f312e3120343030, not as a Kafka broker would"})
    void anotherProtocolIsNamed(String answer, String message) throws IOException {
        try (ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            Thread answering = new Thread(() -> answer(listener, HexFormat.of().parseHex(answer)));
            answering.setDaemon(true);
            answering.start();
            KafkaConnection connection = new KafkaConnection("127.0.0.1:" + listener.getLocalPort(), new Properties());

            assertThat(BrokerErrors.translate(connection, "list the topics", new TimeoutException()))
                    .hasMessageContaining(message);
        }
    }

    private static void answer(ServerSocket listener, byte[] answer) {
        while (!listener.isClosed()) {
            try (Socket client = listener.accept()) {
                if (client.getInputStream().read(new byte[1024]) > 0) {
                    client.getOutputStream().write(answer);
                }
            } catch (IOException closed) {
                return;
            }
        }
    }

    @Test
    @Timeout(30)
    void silentBrokersAreReportedLongBeforeTheTimeout() {
        List<String> lines = new ArrayList<>();
        try (KafkaBrokers brokers =
                new KafkaBrokers(new KafkaConnection("127.0.0.1:1", new Properties()), lines::add)) {
            brokers.endBy(Deadline.in(Duration.ofSeconds(4)));
            assertGivenUp(
                    brokers::clusterId,
                    "no answer from the brokers at 127.0.0.1:1: connection refused; correct --bootstrap-server");
        }
        assertThat(lines).containsExactly("waiting for the brokers at 127.0.0.1:1");
    }

    /** As through a port-forward into Kubernetes. */
    @Test
    @Timeout(60)
    void anAdvertisedAddressThatCannotBeReachedIsNamed() throws IOException {
        try (BrokerStandIn broker = new BrokerStandIn("kafka-0.kafka.invalid");
                KafkaBrokers brokers =
                        new KafkaBrokers(new KafkaConnection(broker.address(), new Properties()), line -> {})) {
            brokers.endBy(Deadline.in(Duration.ofSeconds(2)));

            assertThat(catchThrowableOfType(CommandException.class, brokers::clusterId))
                    .hasMessageStartingWith(
                            "the brokers at " + broker.address() + " answer, but they advertise kafka-0.kafka.invalid:")
                    .hasCauseInstanceOf(TimeoutException.class);
        }
    }

    private static void assertGivenUp(ThrowingCallable call) {
        assertGivenUp(call, "no answer from the brokers at");
    }

    private static void assertGivenUp(ThrowingCallable call, String message) {
        CommandException failure = catchThrowableOfType(CommandException.class, call);
        assertThat(failure.exitCode()).isEqualTo(ExitCode.KAFKA);
        assertThat(failure).hasMessageContaining(message).hasCauseInstanceOf(TimeoutException.class);
    }
}
