package dev.shelfmark.tool.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.run.BucketIndex;
import dev.shelfmark.tool.check.run.CheckScope;
import dev.shelfmark.tool.check.run.Checkers;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.snapshot.CatalogueMode;
import dev.shelfmark.tool.check.snapshot.CheckOptions;
import dev.shelfmark.tool.storage.bucket.AivenLayout;
import dev.shelfmark.tool.storage.bucket.Bucket;
import dev.shelfmark.tool.storage.bucket.ObjectStorage;
import dev.shelfmark.tool.storage.bucket.SegmentName;
import dev.shelfmark.tool.storage.bucket.StoredObject;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cli.Workers;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A bucket that is made up while it is listed. */
final class LargeBucketTest extends TieredCluster implements ObjectStorage {

    private static final int SEGMENTS = Integer.getInteger("shelfmark.segments", 1_000);
    private static final int TOPICS = 200;

    private final List<String> listed = new ArrayList<>();

    LargeBucketTest(@TempDir Path directory) throws IOException {
        super(directory);
        IntStream.range(0, TOPICS).forEach(topic -> shell.topic(new UUID(1, topic), "t" + topic, -1));
    }

    @Test
    void everySegmentIsFound() {
        assertThat(missingRows(PartitionFilter.ALL)).isEqualTo(SEGMENTS);
    }

    @Test
    @Tag("long-commands")
    @Timeout(900)
    void aMillionSegmentsNeedLittleMemory() throws Exception {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Path output = directory.resolve("output");
        Process process = new ProcessBuilder(
                        java,
                        "-Xmx64m",
                        "-XX:+ExitOnOutOfMemoryError",
                        "-Dshelfmark.segments=1000000",
                        "-cp",
                        System.getProperty("java.class.path"),
                        getClass().getName(),
                        bucket.toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor()).as(Files.readString(output)).isZero();
        } finally {
            process.destroyForcibly();
        }
    }

    public static void main(String[] args) throws IOException {
        new LargeBucketTest(Path.of(args[0])).everySegmentIsFound();
    }

    @Test
    void aTopicIsListedByItsOwnPrefix() {
        assertThat(missingRows(new PartitionFilter(null, "t7", Set.of()))).isEqualTo(SEGMENTS / TOPICS);
        assertThat(listed).containsExactly("t7-" + TextualId.of(new UUID(1, 7)) + "/");
    }

    private long missingRows(PartitionFilter filter) {
        ConsistencyChecker checker = new Checkers(
                        filter,
                        shell.brokers,
                        new CheckOptions(),
                        new ToolContext(
                                List.of(),
                                connection -> shell.brokers,
                                Clock.systemUTC(),
                                Map.of(),
                                "ada",
                                false,
                                () -> false,
                                Optional.empty()),
                        new ProgressDisplay(new PrintWriter(Writer.nullWriter()), false, System::nanoTime))
                .ofCatalogue(Shell.CLUSTER, shell.store().listing(), shell.provider.administration());
        AtomicLong missing = new AtomicLong();
        try (Workers requests = new Workers(32, 100, () -> false);
                BucketIndex index = new BucketIndex(
                        new Bucket(
                                this, "", new AivenLayout(), null, null, Path.of(System.getProperty("java.io.tmpdir"))),
                        Shell.CLUSTER,
                        requests,
                        BucketIndex.Depth.AS_NEEDED,
                        directory)) {
            checker.listBucket(index);
            checker.checkPartitions(
                    CheckScope.all(CatalogueMode.PAUSED),
                    findings -> missing.addAndGet(findings.stream()
                            .filter(finding -> finding.cause() == FindingCause.MISSING_ROW)
                            .count()));
        }
        return missing.get();
    }

    private static SegmentRecord numbered(long number) {
        return SegmentRecord.builder(new UUID(2, number), number, number, LeaderEpochs.of(2, number))
                .build();
    }

    @Override
    public Stream<StoredObject> list(String prefix) {
        listed.add(prefix);
        int each = SEGMENTS / TOPICS;
        return IntStream.range(0, SEGMENTS)
                .boxed()
                .flatMap(i -> Stream.of("indexes", "log", "rsm-manifest")
                        .map(file -> AivenObjects.key("t" + i / each, new UUID(1, i / each), 0, numbered(i), file)))
                .filter(key -> key.startsWith(prefix))
                .map(key -> new StoredObject(key, 1_000, MONTH_AGO));
    }

    @Override
    public InputStream open(String key) {
        SegmentName name = new AivenLayout().parse(key).orElseThrow().segment();
        String topic = "t" + name.topicId().getLeastSignificantBits();
        SegmentRecord segment = numbered(name.segmentId().getLeastSignificantBits());
        return new ByteArrayInputStream(AivenObjects.manifest(topic, name.topicId(), 0, segment, true, 1_000));
    }

    @Override
    public void delete(String key) {
        throw new AssertionError("deleted " + key);
    }
}
