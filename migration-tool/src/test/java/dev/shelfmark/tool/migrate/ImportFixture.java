package dev.shelfmark.tool.migrate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.retry.Backoff;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.LoadClaim;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import dev.shelfmark.store.memory.InMemoryCatalogueStore.Database;
import dev.shelfmark.tool.migrate.comparison.Verification;
import dev.shelfmark.tool.migrate.importer.EventDecoder;
import dev.shelfmark.tool.migrate.importer.SkippedEvents;
import dev.shelfmark.tool.migrate.importer.TopicImport;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.run.MigrationOptions;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.MetadataReader;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.TopicIdPartition;

/** Imports a history in memory into a catalogue. */
public final class ImportFixture {

    public static final String CLUSTER = "cluster";
    private static final EventDecoder STRICT = new EventDecoder(unreadable -> false);
    private static final Duration TERM = Duration.ofSeconds(60);

    public final CatalogueStore store;

    /** The steps by which the imports have advanced their progress bar. */
    public final List<Long> progress = new ArrayList<>();

    private final MemoryBrokers brokers;
    private final Path directory;

    /** Imports into a new store in memory. */
    public ImportFixture(MemoryBrokers brokers, Path directory) {
        this(brokers, directory, storeInMemory());
    }

    /** Imports into an empty store that has its schema. */
    public ImportFixture(MemoryBrokers brokers, Path directory, CatalogueStore store) {
        this.brokers = brokers;
        this.directory = directory;
        this.store = store;
        store.administration()
                .putCluster(new ClusterRecord(CLUSTER, ClusterState.IMPORTING, 1, Instant.EPOCH, "test", ""));
    }

    public static CatalogueStore storeInMemory() {
        return new InMemoryCatalogueStore(new Database(Clock.systemUTC()), Retention.NONE, StoreListener.NONE);
    }

    /** All that is kept of a partition. Only the order of versions matters, so each is replaced with its rank. */
    public record Kept(PartitionSummary summary, List<SegmentRecord> segments) {

        static Kept of(PartitionSummary summary, List<SegmentRecord> segments) {
            TreeSet<Long> versions = new TreeSet<>(List.of(0L));
            segments.forEach(segment -> versions.addAll(List.of(segment.version(), segment.finishedVersion())));
            assertThat(summary.version()).isGreaterThanOrEqualTo(versions.last());
            List<Long> ranks = List.copyOf(versions);
            return new Kept(
                    summary.with(0, summary.storedOffsets()),
                    segments.stream()
                            .map(segment -> segment.toBuilder()
                                    .version(Collections.binarySearch(ranks, segment.version()))
                                    .finishedVersion(Collections.binarySearch(ranks, segment.finishedVersion()))
                                    .build())
                            .toList());
        }
    }

    public BulkLoader claim() {
        return ((LoadClaim.Granted) store.administration().claimLoad(CLUSTER, ClusterState.IMPORTING, "test", TERM))
                .loader();
    }

    /** Imports up to the end of what the topic is said to hold. Returns what was skipped. */
    public List<String> run(MetadataTopic topic, int window, UnaryOperator<BulkLoader> wrapped) {
        try (BulkLoader loader = claim();
                MetadataReader reader = brokers.metadataTopic().reader()) {
            SkippedEvents skipped = new SkippedEvents(directory.resolve("skipped.jsonl"));
            var limits = new TopicImport.Limits(window, new Backoff(Duration.ofMillis(1), Duration.ofSeconds(1)));
            new TopicImport(migration(brokers).forImport(), wrapped.apply(loader), topic, STRICT, skipped, limits)
                    .run(reader, progress::add, (key, segment) -> {});
            return skipped.summary();
        }
    }

    public List<String> runAll(int window) {
        return run(brokers.upTo(Long.MAX_VALUE), window, UnaryOperator.identity());
    }

    public Migration migration(MemoryBrokers kafka) {
        return new Migration(
                kafka,
                store,
                store.administration(),
                new MigrationOptions(),
                new ProgressDisplay(new PrintWriter(Writer.nullWriter()), false, System::nanoTime),
                new ToolContext(
                        List.of(),
                        connection -> kafka,
                        Clock.systemUTC(),
                        Map.of(),
                        "test",
                        false,
                        () -> false,
                        Optional.empty()));
    }

    public Verification verification(MemoryBrokers kafka) {
        return new Verification(migration(kafka), STRICT, () -> {});
    }

    /** Fails unless Kafka's cache of the topic answers as the catalogue does. */
    public String verify() {
        Verification verification = verification(brokers);
        verification.compareAll(brokers.upTo(Long.MAX_VALUE));
        return verification.result("");
    }

    public Map<PartitionKey, Kept> kept(List<TopicIdPartition> partitions) {
        Map<PartitionKey, Kept> all = new HashMap<>();
        for (TopicIdPartition partition : partitions) {
            PartitionKey key = KafkaMapping.key(CLUSTER, partition);
            List<SegmentRecord> segments = new ArrayList<>();
            PartitionSummary summary = store.read(key, new Selection.All(), segments::add);
            segments.sort(Comparator.comparing(SegmentRecord::segmentId));
            all.put(key, Kept.of(summary, segments));
        }
        return all;
    }
}
