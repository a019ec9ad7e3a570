package dev.shelfmark.plugin.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import javax.management.JMException;
import javax.management.ObjectName;
import javax.management.StandardMBean;
import javax.management.timer.Timer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Files as Kafka writes them. {@code FileScenarios} has those of real brokers. */
class LogDirectoriesTest {

    /** No other test's broker has this id, so that none of them uses the MBeans of this one. */
    private static final Lineage LINEAGE =
            new Lineage(List.of(new EpochOffset(2, 100), new EpochOffset(5, 250), new EpochOffset(6, 300)));

    private static final int BROKER = 71;

    private static final PartitionKey ORDERS = new PartitionKey("c", new UUID(1, 2), 0);

    private final List<ObjectName> registered = new ArrayList<>();
    private final Path disks;
    private final Path first;
    private final LogDirectories directories;

    LogDirectoriesTest(@TempDir Path disks) throws IOException {
        this.disks = disks;
        first = logDirectory("first", BROKER);
        directories = new LogDirectories(first, BROKER);
    }

    @AfterEach
    void unregister() throws JMException {
        for (ObjectName name : registered) {
            ManagementFactory.getPlatformMBeanServer().unregisterMBean(name);
        }
    }

    private Path logDirectory(String name, int broker) throws IOException {
        Path directory = Files.createDirectory(disks.resolve(name));
        Files.write(directory.resolve("meta.properties"), List.of("version=1", "node.id=" + broker));
        return directory;
    }

    private Path inJmx(Path directory) throws JMException {
        ObjectName name = new ObjectName("kafka.log:type=LogManager,name=LogDirectoryOffline,logDirectory="
                + ObjectName.quote(directory.toString()));
        ManagementFactory.getPlatformMBeanServer().registerMBean(new Timer(), name);
        registered.add(name);
        return directory;
    }

    /** Writes a log whose epochs 2, 5 and 6 start at 100, 250 and 300. */
    private static Path log(Path folder, UUID topicId, long firstLocalOffset) throws IOException {
        Files.createDirectory(folder);
        Files.write(folder.resolve("partition.metadata"), List.of("version: 0", "topic_id: " + TextualId.of(topicId)));
        Files.write(folder.resolve("leader-epoch-checkpoint"), List.of("0", "3", "2 100", "5 250", "6 300"));
        Files.createFile(folder.resolve(String.format(Locale.ROOT, "%020d.log", firstLocalOffset)));
        Files.createFile(folder.resolve("00000000000000000900.log"));
        Files.createFile(folder.resolve("00000000000000000000.log.deleted"));
        Files.createFile(folder.resolve("00000000000000000000.snapshot"));
        return folder;
    }

    @Test
    void aMovingLogHasTwoFoldersHoweverItsLogDirectoriesAreSpelled() throws Exception {
        inJmx(Files.createSymbolicLink(disks.resolve("link"), first));
        Path second = inJmx(logDirectory("second", BROKER));
        Path old = log(first.resolve("orders-0"), ORDERS.topicId(), 260).toRealPath();
        Path future = log(second.resolve("orders-0.5a1b-future"), ORDERS.topicId(), 260);
        assertThat(directories.folders("orders", ORDERS)).containsExactly(old);

        Path renamed = Files.move(future, second.resolve("orders-0")).toRealPath();

        assertThat(directories.folders("orders", ORDERS)).containsExactlyInAnyOrder(old, renamed);
    }

    @Test
    void theFoldersOfAllLogDirectoriesAreNamedOrNoneAtAll() throws Exception {
        Path second = logDirectory("second", BROKER);
        log(first.resolve("orders-0"), ORDERS.topicId(), 260);
        log(second.resolve("orders-1"), ORDERS.topicId(), 260);
        log(second.resolve("orders-2.5a1b-future"), ORDERS.topicId(), 260);
        log(second.resolve("orders-3.5a1b-stray"), ORDERS.topicId(), 260);
        assertThat(directories.folderNames()).isEmpty();

        inJmx(first);
        inJmx(second);
        inJmx(disks.resolve("failed"));

        assertThat(directories.folderNames().orElseThrow())
                .contains("orders-0", "orders-1", "orders-2")
                .doesNotContain("orders-3");
    }

    /** Kafka's metrics have this shape. */
    public interface GaugeMXBean {
        long getValue();
    }

    /** Writes a log of two segments and 70 bytes. Each test needs its own topic, because metrics are global. */
    private void measuredLog(String topic) throws IOException {
        Path log = log(first.resolve(topic + "-0"), ORDERS.topicId(), 260);
        Files.write(log.resolve("00000000000000000900.log"), new byte[70]);
    }

    private void metrics(String topic, long logStart, long segments, GaugeMXBean bytes) throws JMException {
        Map<String, GaugeMXBean> gauges = Map.of(
                "LogStartOffset",
                () -> logStart,
                "LogEndOffset",
                () -> 900,
                "NumLogSegments",
                () -> segments,
                "Size",
                bytes);
        for (Map.Entry<String, GaugeMXBean> gauge : gauges.entrySet()) {
            ObjectName name =
                    new ObjectName("kafka.log:type=Log,name=" + gauge.getKey() + ",topic=" + topic + ",partition=0");
            // JMX refuses to register one object twice, and a lambda that captures nothing is always the same object.
            GaugeMXBean own = () -> gauge.getValue().getValue();
            ManagementFactory.getPlatformMBeanServer()
                    .registerMBean(new StandardMBean(own, GaugeMXBean.class, true), name);
            registered.add(name);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "built-from-the-remote-tier, 240, 2, 70, 240",
        "set-back-by-a-kill, 0, 2, 70, 0",
        "stale-and-lower, 0, 1, 0, 100",
        "of-a-deleted-log, 240, 0, 0, 100",
        "of-more-segments, 240, 3, 70, 100",
        "of-another-size, 240, 2, 71, 100"
    })
    void kafkasMetricCountsIfItDescribesTheFolder(String topic, long measured, long segments, long bytes, long expected)
            throws Exception {
        measuredLog(topic);
        metrics(topic, measured, segments, () -> bytes);

        assertThat(directories.logStart(topic, ORDERS))
                .isEqualTo(new LocalLogs.LogStart(expected, 2, 260, false, LINEAGE));
    }

    @ParameterizedTest
    @CsvSource({"empty, 900, 240", "empty-and-stale, 260, 100"})
    void theMetricOfAnEmptyLogCountsOnlyIfItEndsWhereTheFolderDoes(String topic, long end, long expected)
            throws Exception {
        Path log = log(first.resolve(topic + "-0"), ORDERS.topicId(), 1);
        Files.delete(log.resolve("00000000000000000001.log"));
        Files.move(log.resolve("00000000000000000900.log"), log.resolve("00000000000000000" + end + ".log"));
        metrics(topic, 240, 1, () -> 0);

        assertThat(directories.logStart(topic, ORDERS).offset()).isEqualTo(expected);
    }

    @Test
    void theMetricOfALogThatIsBeingWrittenCounts() throws Exception {
        measuredLog("growing");
        metrics("growing", 240, 2, new AtomicLong(60)::incrementAndGet);

        assertThat(directories.logStart("growing", ORDERS).offset()).isEqualTo(240);
    }

    @ParameterizedTest
    @CsvSource({
        "strayed, strayed-0.5a1b-stray, 100",
        "deleted, deleted-0.5a1b-delete, 100",
        "moving, moving-0.5a1b-future, 240",
        "prefix, prefix-0.eu-1.5a1b-stray, 240"
    })
    void kafkasMetricIsIgnoredBesideAnAbandonedLogOfTheSameName(String topic, String folder, long expected)
            throws Exception {
        measuredLog(topic);
        metrics(topic, 240, 2, () -> 70);
        Files.createDirectory(inJmx(logDirectory("second", BROKER)).resolve(folder));

        assertThat(directories.logStart(topic, ORDERS).offset()).isEqualTo(expected);
    }

    @Test
    void allPartitionsShareOneListingUntilTheLogDirectoryChanges() throws Exception {
        List<String> topics = List.of("rebuilt-a", "rebuilt-b", "rebuilt-c");
        for (String topic : topics) {
            measuredLog(topic);
            metrics(topic, 240, 2, () -> 70);
        }
        Files.setLastModifiedTime(first, FileTime.fromMillis(1000));
        AtomicLong listings = new AtomicLong();
        LogDirectories counted = new LogDirectories(countingListings(first, listings), BROKER);

        for (String topic : topics) {
            assertThat(counted.logStart(topic, ORDERS).offset()).isEqualTo(240);
        }
        assertThat(listings).hasValue(1);

        Files.createDirectory(first.resolve("rebuilt-a-0.5a1b-delete"));
        assertThat(counted.logStart("rebuilt-a", ORDERS).offset()).isEqualTo(100);
        assertThat(counted.logStart("rebuilt-b", ORDERS).offset()).isEqualTo(240);
        assertThat(listings).hasValue(2);
    }

    private static Path countingListings(Path directory, AtomicLong listings) {
        @SuppressWarnings("serial")
        File counting = new File(directory.toString()) {
            @Override
            public String[] list() {
                listings.incrementAndGet();
                return Objects.requireNonNull(super.list());
            }
        };
        InvocationHandler handler = (proxy, method, arguments) -> switch (method.getName()) {
            case "toFile" -> counting;
            case "toAbsolutePath" -> proxy;
            default -> method.invoke(directory, arguments);
        };
        return (Path)
                Proxy.newProxyInstance(LogDirectoriesTest.class.getClassLoader(), new Class<?>[] {Path.class}, handler);
    }

    @Test
    void aHiddenSizeIsReportedBecauseTheLogStartCannotBeTrustedWithoutIt() throws Exception {
        measuredLog("filtered");
        metrics("filtered", 240, 2, () -> 70);
        ObjectName size = new ObjectName("kafka.log:type=Log,name=Size,topic=filtered,partition=0");
        ManagementFactory.getPlatformMBeanServer().unregisterMBean(size);
        registered.remove(size);

        assertThat(directories.logStart("filtered", ORDERS))
                .isEqualTo(new LocalLogs.LogStart(100, 2, 260, true, LINEAGE));
    }

    @Test
    void withoutTheMetricTheLogStartsWithItsFirstEpoch() throws IOException {
        Path epochs = log(first.resolve("orders-0"), ORDERS.topicId(), 260).resolve("leader-epoch-checkpoint");
        assertThat(directories.logStart("orders", ORDERS))
                .isEqualTo(new LocalLogs.LogStart(100, 2, 260, true, LINEAGE));

        Files.write(epochs, List.of("0", "0"));
        assertThat(directories.logStart("orders", ORDERS).offset()).isZero();

        Files.write(epochs, List.of("0", "1", "two hundred"));
        assertThatThrownBy(() -> directories.logStart("orders", ORDERS)).isInstanceOf(IOException.class);
    }

    private EpochOffset lastRemoteOffset() throws IOException {
        return directories.lastRemoteOffset("orders", ORDERS);
    }

    @ParameterizedTest
    @CsvSource({"0, -1, -1", "100, -1, -1", "101, 2, 100", "250, 2, 249", "251, 5, 250", "300, 5, 299", "400, 6, 399"})
    void theLastRemoteOffsetIsTheOneBeforeTheFirstSegmentIfAnEpochCoversIt(long firstLocal, int epoch, long offset)
            throws IOException {
        log(first.resolve("orders-0"), ORDERS.topicId(), firstLocal);

        assertThat(lastRemoteOffset()).isEqualTo(new EpochOffset(epoch, offset));
    }

    @Test
    void theFolderIsFoundInAnotherLogDirectoryAmongItsLookAlikes() throws Exception {
        log(first.resolve("orders-0.5a1b-delete"), ORDERS.topicId(), 110);
        log(first.resolve("orders-0.5a1b-future"), ORDERS.topicId(), 120);
        log(inJmx(first).resolve("orders-0"), new UUID(9, 9), 130);
        log(inJmx(logDirectory("of another broker", 171)).resolve("orders-0"), ORDERS.topicId(), 140);
        log(inJmx(logDirectory("second, \"quoted\"", BROKER)).resolve("orders-0"), ORDERS.topicId(), 150);

        assertThat(lastRemoteOffset()).isEqualTo(new EpochOffset(2, 149));
    }

    @Test
    void aMissingFolderIsAnErrorThatSaysWhereItWasLookedFor() throws JMException {
        assertThatIOException().isThrownBy(this::lastRemoteOffset).withMessageContaining("metrics.jmx.exclude");

        inJmx(first);

        assertThatIOException()
                .isThrownBy(this::lastRemoteOffset)
                .withMessageContaining("none of the log directories [" + first);
    }

    @Test
    void epochsThatCannotBeReadAreAnErrorAndNotALocalLog() throws IOException {
        Path epochs = log(first.resolve("orders-0"), ORDERS.topicId(), 300).resolve("leader-epoch-checkpoint");

        Files.write(epochs, List.of("0", "1", "two hundred"));
        assertThatIOException().isThrownBy(this::lastRemoteOffset).withMessageContaining("unknown format");

        Files.delete(epochs);
        assertThatIOException().isThrownBy(this::lastRemoteOffset).withMessageContaining("leader-epoch-checkpoint");
    }

    /** Each file has a new version, and then a new or changed column under the old version. */
    @ParameterizedTest
    @CsvSource({
        "orders-0/leader-epoch-checkpoint, 1|1|2 100",
        "orders-0/leader-epoch-checkpoint, 0|1|2 100 7",
        "orders-0/partition.metadata, version: 1|topic_id: AAAAAAAAAAEAAAAAAAAAAg",
        "orders-0/partition.metadata, version: 0|id: AAAAAAAAAAEAAAAAAAAAAg",
        "log-start-offset-checkpoint, 1|1|orders 0 100",
        "log-start-offset-checkpoint, 0|1|orders 0 100 7"
    })
    void aChangedFormatIsAnErrorAndNotALogWithoutTieredRecords(String file, String lines) throws IOException {
        log(first.resolve("orders-0"), ORDERS.topicId(), 300);
        Files.write(first.resolve(file), List.of(lines.split("\\|", -1)));

        assertThatIOException()
                .isThrownBy(file.startsWith("orders-0") ? this::lastRemoteOffset : directories::countTieredLogs)
                .withMessageContainingAll(file, "unknown format");
    }

    @Test
    void filesThatKafkaHasOnlyJustCreatedAreEmpty() throws IOException {
        Path log = log(first.resolve("orders-0"), ORDERS.topicId(), 0);
        Files.writeString(log.resolve("leader-epoch-checkpoint"), "");
        Files.writeString(log.resolve("partition.metadata"), "");
        Files.writeString(first.resolve("log-start-offset-checkpoint"), "");

        assertThat(directories.logStart("orders", ORDERS).offset()).isZero();
        assertThat(directories.countTieredLogs()).isZero();
    }

    @Test
    void tieredLogsAreCountedInAllLogDirectories() throws Exception {
        Path second = inJmx(logDirectory("second", BROKER));
        log(inJmx(first).resolve("orders-0"), ORDERS.topicId(), 300);
        log(second.resolve("orders-1"), ORDERS.topicId(), 300);
        log(second.resolve("orders-2"), ORDERS.topicId(), 100);
        Files.write(first.resolve("log-start-offset-checkpoint"), List.of("0", "1", "orders 0 299"));
        Files.write(
                second.resolve("log-start-offset-checkpoint"),
                List.of("0", "3", "orders 1 100", "orders 2 100", "deleted 0 0"));

        assertThat(directories.countTieredLogs()).isEqualTo(2);
    }

    @Test
    void theFirstLogDirectoryMayLieBelowAFormerOne(@TempDir Path former) throws IOException {
        Files.createFile(former.resolve("recovery-point-offset-checkpoint"));
        Path current = former.resolve("data");

        assertThat(new LogDirectories(current, 1).containing(current)).isEmpty();
    }
}
