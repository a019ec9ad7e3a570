package dev.shelfmark.tool.migrate.importer;

import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.MetadataEvent.AddSegment;
import dev.shelfmark.catalogue.rules.MetadataEvent.UpdateSegment;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.BulkLoader;
import dev.shelfmark.store.admin.BulkLoader.LoadResult;
import dev.shelfmark.store.admin.PartitionLoad;
import dev.shelfmark.tool.migrate.ImportFixture;
import dev.shelfmark.tool.migrate.importer.PartitionReplay.Event;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.MetadataRecord;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Whether a load adds, replaces or removes a segment. The store in memory does not tell the first two apart, but
 * PostgreSQL refuses to add a row that it has.
 */
class PartitionReplayTest {

    private static final TopicIdPartition PARTITION = new TopicIdPartition(new Uuid(1, 1), 0, "orders");
    private static final PartitionKey KEY = KafkaMapping.key(ImportFixture.CLUSTER, PARTITION);
    private static final UUID ID = new UUID(2, 2);

    private static final MetadataEvent ADD = new AddSegment(
            SegmentRecord.builder(ID, 0, 9, LeaderEpochs.of(0, 0)).build());
    private static final MetadataEvent DELETING = new UpdateSegment(ID, DELETE_SEGMENT_STARTED, null, 1, 0);
    private static final MetadataEvent DELETED = new UpdateSegment(ID, DELETE_SEGMENT_FINISHED, null, 1, 0);

    private final ImportFixture fixture;
    private final BulkLoader loader;

    PartitionReplayTest(@TempDir Path directory) {
        fixture = new ImportFixture(new MemoryBrokers(ImportFixture.CLUSTER, 1), directory);
        loader = fixture.claim();
    }

    /** Imports the changes as one load, and returns it. */
    private PartitionLoad load(MetadataEvent... changes) {
        List<Event> events = Stream.of(changes)
                .map(change -> new Event(new MetadataRecord(0, 0, 0, null), PARTITION, change))
                .toList();
        SkippedEvents skipped = new SkippedEvents(null);
        PartitionReplay replay = PartitionReplay.read(fixture.store, KEY, events);
        List<PartitionLoad> loads = replay.apply(events, LoadLimits.of(loader), skipped, dropped -> {});
        PartitionLoad load = replay.isFirst()
                ? replay.takeLoad().orElseThrow()
                : Objects.requireNonNull(Iterables.getOnlyElement(loads));
        assertThat(skipped.count()).isZero();
        assertThat(loader.load(List.of(load))).isEqualTo(LoadResult.LOADED);
        return load;
    }

    @Test
    void segmentAddedAndDeletedInOneWindowOnlyRaisesTheVersion() {
        PartitionLoad load = load(ADD, DELETING, DELETED);

        assertThat(load.size()).isZero();
        assertThat(load.summary().version()).isEqualTo(3);
        assertThat(load.summary().liveSegments()).isZero();
    }

    @Test
    void aStoredSegmentThatIsDeletedAndAddedAgainIsReplaced() {
        load(ADD);

        PartitionLoad load = load(DELETING, DELETED, ADD);

        assertThat(load.replaced()).extracting(SegmentRecord::segmentId).containsExactly(ID);
        assertThat(load.size()).isOne();
        assertThat(load.summary().liveSegments()).isOne();
    }

    @Test
    void aLaterImportDeletesMoreStoredSegmentsThanOneReadReturns() {
        List<UUID> ids = IntStream.rangeClosed(0, 2 * fixture.store.maxSegmentsPerCommit())
                .mapToObj(i -> new UUID(2, i))
                .toList();
        load(ids.stream()
                .map(id -> new AddSegment(
                        SegmentRecord.builder(id, 0, 9, LeaderEpochs.of(0, 0)).build()))
                .toArray(MetadataEvent[]::new));

        PartitionLoad load = load(ids.stream()
                .flatMap(id -> Stream.of(DELETE_SEGMENT_STARTED, DELETE_SEGMENT_FINISHED)
                        .map(state -> new UpdateSegment(id, state, null, 1, 0)))
                .toArray(MetadataEvent[]::new));

        assertThat(load.removed()).containsExactlyInAnyOrderElementsOf(ids);
        assertThat(load.summary().liveSegments()).isZero();
    }

    @Test
    void aStoredSegmentThatIsDeletedTwiceIsRemoved() {
        load(ADD);

        PartitionLoad load = load(DELETING, DELETED, ADD, DELETING, DELETED);

        assertThat(load.removed()).containsExactly(ID);
        assertThat(load.size()).isOne();
    }
}
