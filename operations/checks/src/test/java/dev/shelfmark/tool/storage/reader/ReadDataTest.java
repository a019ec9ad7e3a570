package dev.shelfmark.tool.storage.reader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.io.ByteStreams;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.CheckCommand;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.Json;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import javax.crypto.AEADBadTagException;
import javax.net.ssl.SSLException;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** {@code check --read-data} on segments that Kafka's own classes wrote. */
@Tag("integration")
final class ReadDataTest {

    private final TieredPartition orders;
    private final SegmentRecord first;

    /** Offsets 12 to 31, in two epochs: aborts at 17 and 19, a commit at 21, and a hole before 24. */
    private final SegmentRecord second;

    ReadDataTest(@TempDir Path directory) throws IOException {
        orders = new TieredPartition(directory);
        first = orders.write(5).transactional(7).transactional(8).upload();
        orders.write(2).transactional(7).abort(7).transactional(8).abort(8).transactional(7);
        second = orders.commit(7)
                .elect(22, 12)
                .write(new SimpleRecord(5, new byte[1]))
                .skip(1)
                .write(4)
                .upload();
    }

    /** Returns the kind and the detail of each finding. */
    private List<String> findings(String options) throws IOException {
        Shell.Result result = orders.run("check --each --output json " + options);
        List<String> findings = new ArrayList<>();
        Json.MAPPER
                .readTree(result.out())
                .forEach(row -> findings.add(row.get("kind").asText() + " at "
                        + row.get("startOffset").asLong() + ": "
                        + row.get("detail").asText()));
        result.exits(findings.isEmpty() ? 0 : 1);
        return findings;
    }

    private void assertFound(String kind, String detail) throws IOException {
        assertThat(findings("--read-data"))
                .singleElement()
                .asString()
                .startsWith(kind + " at 12")
                .contains(detail);
    }

    private void assertDamageFound(String object, UnaryOperator<ByteBuffer> damage, String detail) throws IOException {
        byte[] intact = Files.readAllBytes(orders.object(second, object));
        orders.damage(second, object, damage);
        assertFound("DAMAGED_SEGMENT", detail);
        assertThat(orders.run("check --read-data --output json").values("severity"))
                .containsExactly(object.equals("log") ? "loss" : "error");
        Files.write(orders.object(second, object), intact);
    }

    private static UnaryOperator<ByteBuffer> flip(int position) {
        return bytes -> bytes.put(position, (byte) (bytes.get(position) ^ 1));
    }

    @Test
    void intactSegmentsPass() throws IOException {
        // As Kafka 3.9 reports it: the row does not say that there is no transaction index.
        SegmentRecord third = orders.write(3).abort(9).upload(row -> row.txnIndexEmpty(false));
        orders.damage(
                third, "OFFSET", index -> ByteBuffer.allocate(80).put(index).clear());
        orders.write(new SimpleRecord(40_000, new byte[9 << 20])).write(1).upload();

        assertThat(orders.run("check --read-data").exits(0).err()).contains("in full and intact: 4 segments, 9.0 MiB");
    }

    @Test
    void aBrokersFileThatNamesTheBucketAlsoNamesThePlugin() {
        CommandLine check = new CommandLine(new CheckCommand())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .registerConverter(Duration.class, any -> Duration.ofMinutes(1));

        check.parseArgs("--bucket", orders.brokerFile.toString());

        PluginOptions plugin =
                (PluginOptions) Objects.requireNonNull(check.getMixins().get("plugin"));
        assertThat(plugin.file()).isEqualTo(orders.brokerFile);
    }

    @Test
    void thePluginLeavesTheBrokersDiskCacheAlone() {
        orders.run("check --verify-keys").exits(0);

        assertThat(orders.plugin.settings.keySet()).containsExactlyInAnyOrder("directory", "broker.id", "node.id");
    }

    @Test
    void aSegmentBelowTheLogStartOffsetIsNoLoss() throws IOException {
        String check = "check --read-data --only MISSING_OBJECT --bootstrap-server broker:9092";
        Files.delete(orders.object(first, "log"));
        orders.shell.topic(orders.rows.key().topicId(), "orders", -1);
        orders.shell.logStart("orders", 0, first.endOffset(), 0);
        orders.run(check).exits(1);

        orders.shell.logStart("orders", 0, first.endOffset() + 1, 0);

        orders.run(check).exits(0);
    }

    @Test
    void findsDamagedRecords() throws IOException {
        int batch = orders.position(second, 14);
        int last = orders.position(second, 30);
        assertDamageFound("log", flip(batch + 70), "byte " + batch + " is invalid");
        assertDamageFound("log", log -> log.put(batch + 16, (byte) 1), "byte " + batch + " is invalid");
        assertDamageFound("log", log -> log.putInt(batch + 8, Integer.MAX_VALUE), "impossible length");
        assertDamageFound("log", log -> log.putLong(batch, 13), "has offsets 13 to 14");
        assertDamageFound("log", log -> log.putLong(batch, 15), "has offsets 15 to 16");
        assertDamageFound("log", log -> log.putLong(last, 31), "has offsets 31 to 32");
        assertDamageFound("log", log -> log.putInt(batch + 12, 1), "leader epoch 1, but its row says 0");
        assertDamageFound("log", log -> log.limit(last), "byte " + last + " is cut off after 0 bytes");
        assertDamageFound("log", log -> log.limit(last + 30), "cut off after 30 bytes");
        assertDamageFound("log", log -> log.limit(0), "byte 0 is cut off");
        assertDamageFound(
                "log", log -> ByteBuffer.allocate(log.limit() + 1).put(log).clear(), "it is longer");
    }

    @Test
    void damagedLengthAllocatesNoMemory() throws IOException {
        SegmentRecord large = orders.write(1)
                .write(new SimpleRecord(40_000, new byte[9 << 20]))
                .upload();
        orders.damage(large, "log", log -> log.putInt(8, 9 << 20));

        assertThat(findings("--read-data")).singleElement().asString().contains("claims 9437196 bytes");
    }

    @Test
    void findsDamagedIndexes() throws IOException {
        assertDamageFound("OFFSET", flip(7), "OFFSET index wrongly puts");
        assertDamageFound("OFFSET", index -> index.putInt(0, 0), "OFFSET index wrongly puts offset 12");
        assertDamageFound("OFFSET", index -> index.limit(7), "OFFSET index is malformed");
        assertDamageFound("TIMESTAMP", flip(7), "TIMESTAMP index has");
        assertDamageFound("TRANSACTION", flip(9), "incorrect entry for the abort at offset 17");
        assertDamageFound("TRANSACTION", index -> index.putLong(10, 17), "incorrect entry for the abort at offset 17");
        assertDamageFound("TRANSACTION", index -> index.limit(34), "lacks the abort at offset 19");
        assertDamageFound("PRODUCER_SNAPSHOT", flip(20), "PRODUCER_SNAPSHOT index is malformed");
        assertDamageFound("LEADER_EPOCH", index -> index.put(8, (byte) '2'), "epoch 2 at offset 31");
        assertDamageFound("LEADER_EPOCH", index -> index.limit(0), "LEADER_EPOCH index is malformed");
    }

    @Test
    void damagedRecordsAreReportedBeforeADamagedIndex() throws IOException {
        orders.damage(second, "OFFSET", index -> index.limit(7));
        assertDamageFound("log", flip(70), "is invalid");
    }

    @Test
    void findsARowThatHidesAnAbort() throws IOException {
        orders.transactional(7).abort(7).upload(row -> row.txnIndexEmpty(true));

        assertThat(findings("--read-data"))
                .containsExactly(
                        "DAMAGED_SEGMENT at 32: its row says that it has no transaction index, despite the abort at offset 33");
    }

    @Test
    void aFailedReadIsNotDamage() throws IOException {
        failSecond(new SocketTimeoutException("Read timed out"));
        assertFound("NOT_EXAMINED", "Read timed out");

        failSecond(new InvalidObjectStateException("in Glacier"));
        assertFound("NOT_EXAMINED", "in Glacier");

        failSecond(new SSLException("bad record MAC", new AEADBadTagException("Tag mismatch")));
        assertFound("NOT_EXAMINED", "Tag mismatch");

        failSecond(new AEADBadTagException("Tag mismatch"));
        assertFound("SEGMENT_NOT_DECRYPTED", "Tag mismatch");

        Files.delete(orders.object(second, "OFFSET"));
        orders.plugin.fault = (fetch, content) -> content;
        assertFound("MISSING_OBJECT", "OFFSET");
    }

    /** Has the name of the AWS SDK's exception, but is of another class, as in a plugin. */
    private static final class InvalidObjectStateException extends Exception {
        InvalidObjectStateException(String message) {
            super(message);
        }
    }

    private void failSecond(Exception cause) {
        orders.plugin.fault = (fetch, content) -> {
            if (fetch.startsWith("12.log")) {
                content.close();
                throw new IllegalStateException(cause);
            }
            return content;
        };
    }

    @Test
    void hangingPluginTimesOut() throws IOException {
        orders.plugin.fault = (fetch, content) -> {
            Thread.sleep(Long.MAX_VALUE);
            return content;
        };

        assertThat(findings("--verify-keys --read-timeout 50ms"))
                .hasSize(2)
                .allMatch(finding -> finding.matches("NOT_EXAMINED.*no answer within 50 ms.*"));
    }

    @Test
    void aConnectionThatEndsEarlyIsNotDamage() throws IOException {
        orders.plugin.fault = (fetch, content) -> fetch.contains(".log") ? ByteStreams.limit(content, 250) : content;
        assertThat(findings("--read-data")).isEmpty();

        AtomicInteger reads = new AtomicInteger();
        orders.plugin.fault = (fetch, content) -> fetch.equals("12.TRANSACTION") && reads.getAndIncrement() == 0
                ? ByteStreams.limit(content, 34)
                : content;
        assertFound("NOT_EXAMINED", "different bytes");
    }

    @Test
    void aSegmentThatRetentionDeletesMeanwhileIsNoFinding() throws IOException {
        orders.plugin.fault = (fetch, content) -> {
            if (fetch.equals("0.LEADER_EPOCH")) {
                orders.rows.put(AuditFixture.copy(first, SegmentState.DELETE_SEGMENT_STARTED, 0));
                Files.delete(orders.object(first, "log"));
            }
            return content;
        };

        assertThat(findings("--read-data")).isEmpty();
    }

    @Test
    void aStorageThatIsDownEndsTheCheck() {
        for (int start = 32; start < 92; start++) {
            SegmentRecord row = AuditFixture.finished(1, start, start);
            orders.rows.put(row);
            assertThat(orders.object(row, "LEADER_EPOCH").toFile().mkdir()).isTrue();
        }

        assertThat(orders.run("check --verify-keys --readers 64").exits(6).err())
                .contains("gave up after 25 segments in a row", "could not be read")
                .hasLineCount(1)
                .endsWith("check the connection to the storage, the permissions and the plugin's keys\n");
    }

    @Test
    void thePartsCoverEverySegmentOnce() throws IOException {
        orders.write(1).upload();
        List<List<String>> parts = new ArrayList<>();
        for (String part : List.of("1/3", "2/3", "3/3", "day/3")) {
            orders.plugin.fetches.clear();
            orders.run("check --read-data " + part).exits(0);
            parts.add(orders.plugin.fetches.stream()
                    .filter(fetch -> fetch.contains(".log"))
                    .sorted()
                    .toList());
        }

        assertThat(parts.subList(0, 3).stream().flatMap(List::stream))
                .containsExactlyInAnyOrder("0.log@0", "12.log@0", "32.log@0");
        assertThat(parts.get(3))
                .isEqualTo(parts.get((int) (Formats.day(Shell.NOW).toEpochDay() % 3)));
        assertThat(orders.run("check --read-data 4/3").exits(2).err()).contains("N from 1 to M");
    }

    @Test
    void verifyingKeysReadsOneIndexOfEachSegment() {
        assertThat(orders.run("check --verify-keys").exits(0).err()).contains("only opened: 2 segments");

        assertThat(orders.plugin.fetches).containsExactlyInAnyOrder("0.LEADER_EPOCH", "12.LEADER_EPOCH");
    }

    @Test
    void verifyingKeysFailsWhileTheRowsAreOnlyAnImportedCopy() {
        orders.shell.registered(ClusterState.IMPORTING);

        Shell.Result result = orders.run("check --verify-keys --output json").exits(1);

        assertThat(orders.plugin.fetches).isEmpty();
        assertThat(result.values("kind")).containsOnly("NOT_EXAMINED");
        assertThat(result.values("detail")).anyMatch(detail -> detail.startsWith("no segment was opened"));
    }

    @Test
    void readsInParallelAndShowsProgressInBytes() {
        orders.shell.onTerminal = true;
        CountDownLatch bothOpen = new CountDownLatch(2);
        String progress = " of " + Formats.bytes(first.sizeInBytes() + second.sizeInBytes()) + ", ";
        orders.plugin.fault = (fetch, content) -> {
            if (fetch.contains(".log")) {
                bothOpen.countDown();
                Awaitility.await().until(() -> bothOpen.getCount() == 0);
            }
            if (fetch.startsWith("12.log")) {
                Awaitility.await()
                        .until(() -> orders.shell
                                .latestErr
                                .toString()
                                .contains("read " + Formats.bytes(first.sizeInBytes()) + progress));
            }
            return content;
        };

        orders.run("check --read-data").exits(0);

        assertThat(orders.plugin.fetches).doesNotHaveDuplicates();
    }

    /** A slow machine only makes the pause longer. The limit allows a burst of one second. */
    @Test
    void respectsTheRateLimit() throws IOException {
        orders.write(new SimpleRecord(40_000, new byte[3 << 19])).upload();
        orders.write(1).upload();
        Map<String, Long> fetchedAt = new ConcurrentHashMap<>();
        orders.plugin.fault = (fetch, content) -> {
            fetchedAt.put(fetch, System.nanoTime());
            return content;
        };

        orders.run("check --read-data --readers 1 --mib-per-second 1").exits(0);

        assertThat(Duration.ofNanos(fetchedAt.getOrDefault("33.log@0", 0L) - fetchedAt.getOrDefault("32.log@0", 0L)))
                .isGreaterThan(Duration.ofMillis(450));
    }

    @Test
    void aPluginThatDoesNotStartIsOneLineWithoutSecrets() throws IOException {
        assertThat(orders.shell.runConfigured("check --read-data").exits(2).err())
                .hasLineCount(1)
                .contains("--broker-config", "does not set remote.log.storage.manager.class.name");

        Files.writeString(orders.brokerFile, "rsm.config.aws.secret.access.key=hush-hush\n", StandardOpenOption.APPEND);
        assertThat(orders.run("check --read-data --debug").exits(2).err())
                .contains("cannot log in with [hidden]")
                .doesNotContain("hush-hush");

        Files.writeString(orders.brokerFile, "remote.log.storage.manager.class.name=com.example.Storage\n");
        assertThat(orders.run("check --read-data").exits(2).err())
                .hasLineCount(1)
                .contains("ClassNotFoundException: com.example.Storage", "remote.log.storage.manager.class.path");
    }

    @Test
    void aMissingClassOfKafkaIsNotBlamedOnTheMachine() {
        assertThatThrownBy(() -> StoragePlugin.start(
                        "test", Map.of("remote.log.storage.manager.class.name", "org.apache.kafka.common.utils.Moved")))
                .hasMessageContaining("CLASSPATH");
    }

    @Test
    void aPluginFindsTheStreamThatKafkaHasMoved() throws Exception {
        InputStream stream = StoragePlugin.start(
                        "test",
                        Map.of(
                                "remote.log.storage.manager.class.name",
                                DirectoryPlugin.class.getName(),
                                "remote.log.storage.manager.class.path",
                                "/no/jars/*"))
                .classLoader()
                .loadClass("org.apache.kafka.common.utils.ByteBufferInputStream")
                .asSubclass(InputStream.class)
                .getConstructor(ByteBuffer.class)
                .newInstance(ByteBuffer.wrap(new byte[] {-1, 2, 3}));

        assertThat(stream.read()).isEqualTo(255);
        assertThat(stream.readAllBytes()).containsExactly(2, 3);
        assertThat(stream.read()).isEqualTo(-1);
    }

    @Test
    void aPluginDoesNotSeeTheCommandsCloudClients() throws Exception {
        String service = "META-INF/services/software.amazon.awssdk.http.SdkHttpService";
        ClassLoader loader = StoragePlugin.start(
                        "test",
                        Map.of(
                                "remote.log.storage.manager.class.name",
                                DirectoryPlugin.class.getName(),
                                "remote.log.storage.manager.class.path",
                                "/no/jars/*"))
                .classLoader();

        assertThat(getClass().getClassLoader().getResource(service)).isNotNull();
        assertThat(Collections.list(loader.getResources(service))).isEmpty();
        assertThatThrownBy(() -> loader.loadClass("software.amazon.awssdk.regions.Region"))
                .isInstanceOf(ClassNotFoundException.class);
    }
}
