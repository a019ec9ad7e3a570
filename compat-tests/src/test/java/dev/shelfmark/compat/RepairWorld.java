package dev.shelfmark.compat;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.CatalogueListener;
import dev.shelfmark.catalogue.CatalogueSettings;
import dev.shelfmark.catalogue.SegmentCatalogue;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.WriteOutcome;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.bucket.AivenLayout;
import dev.shelfmark.tool.bucket.ObjectName;
import dev.shelfmark.tool.bucket.SegmentLayout;
import dev.shelfmark.tool.bucket.StoredObject;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A catalogue, a storage and brokers with one finding of each kind that a repair mends, among others that are as they should be. */
final class RepairWorld {

    static final int LEADER = 1;
    static final int GONE_BROKER = 9;
    // One moment for all that is made and judged in a run of the tests.
    @SuppressWarnings("TimeInStaticInitializer")
    static final Instant NOW = Instant.now();

    static final Instant MONTH_AGO = NOW.minus(Duration.ofDays(30));
    static final String TOPIC = "orders";

    final CatalogueStore store;
    final String cluster;
    final String otherCluster;
    final RepairStorage storage = new RepairStorage();
    final RepairBrokers brokers;
    final UUID topicId = UUID.randomUUID();
    final UUID goneId = UUID.randomUUID();
    final UUID hiddenId = UUID.randomUUID();
    final Map<String, UUID> ids = new HashMap<>();
    private final SegmentLayout layout = new AivenLayout();
    private final SegmentCatalogue catalogue;

    RepairWorld(CatalogueStore store, String cluster, String otherCluster) {
        this.store = store;
        this.cluster = cluster;
        this.otherCluster = otherCluster;
        this.brokers = new RepairBrokers(cluster);
        this.catalogue =
                new SegmentCatalogue(store, CatalogueSettings.defaults(), CatalogueListener.NONE, Runnable::run);
        brokers.add(topicId, TOPIC, LEADER);
        brokers.add(hiddenId, "hidden", LEADER);
        brokers.hidden.add("hidden");
        storage.beforeDelete = this::requireDeletable;
    }

    /** One of each. */
    RepairWorld filled() {
        whole("first", topicId, 0, SegmentState.COPY_SEGMENT_FINISHED, GONE_BROKER);
        objects("first", topicId, TOPIC, 0, "log", "indexes", "rsm-manifest");
        row("lost", topicId, 100, SegmentState.COPY_SEGMENT_FINISHED, GONE_BROKER);
        row("partly", topicId, 200, SegmentState.COPY_SEGMENT_FINISHED, GONE_BROKER);
        objects("partly", topicId, TOPIC, 200, "indexes");
        row("upload", topicId, 300, SegmentState.COPY_SEGMENT_STARTED, GONE_BROKER);
        objects("upload", topicId, TOPIC, 300, "log");
        row("led", topicId, 400, SegmentState.COPY_SEGMENT_STARTED, LEADER);
        objects("led", topicId, TOPIC, 400, "log");
        row("deletion", topicId, 500, SegmentState.DELETE_SEGMENT_STARTED, GONE_BROKER);
        objects("deletion", topicId, TOPIC, 500, "log", "rsm-manifest");
        row("deleted", topicId, 600, SegmentState.DELETE_SEGMENT_FINISHED, LEADER);
        objects("deleted", topicId, TOPIC, 600, "log");
        id("leaked");
        objects("leaked", topicId, TOPIC, 700, "log", "indexes");
        id("unlisted");
        objects("unlisted", topicId, TOPIC, 800, "log", "indexes", "rsm-manifest");
        row("gone-finished", goneId, 0, SegmentState.COPY_SEGMENT_FINISHED, LEADER);
        objects("gone-finished", goneId, "gone", 0, "log", "indexes", "rsm-manifest");
        row("gone-started", goneId, 100, SegmentState.COPY_SEGMENT_STARTED, LEADER);
        objects("gone-started", goneId, "gone", 100, "log");
        row("gone-deleting", goneId, 200, SegmentState.DELETE_SEGMENT_STARTED, LEADER);
        row("hidden", hiddenId, 0, SegmentState.COPY_SEGMENT_FINISHED, LEADER);
        objects("hidden", hiddenId, "hidden", 0, "log", "indexes", "rsm-manifest");
        // Another cluster was made of a copy of the bucket's catalogue: it needs what this one leads to its deletion.
        row("shared", topicId, 900, SegmentState.DELETE_SEGMENT_STARTED, GONE_BROKER);
        objects("shared", topicId, TOPIC, 900, "log", "indexes", "rsm-manifest");
        write(otherCluster, "shared", topicId, 900, SegmentState.COPY_SEGMENT_FINISHED, LEADER);
        return this;
    }

    private void whole(String name, UUID topic, long start, SegmentState state, int broker) {
        row(name, topic, start, state, broker);
    }

    UUID id(String name) {
        return ids.computeIfAbsent(name, unused -> UUID.randomUUID());
    }

    PartitionKey key(UUID topic) {
        return new PartitionKey(cluster, topic, 0);
    }

    void row(String name, UUID topic, long start, SegmentState state, int broker) {
        write(cluster, name, topic, start, state, broker);
    }

    void write(String of, String name, UUID topic, long start, SegmentState state, int broker) {
        List<MetadataEvent> events = new ArrayList<>();
        events.add(new MetadataEvent.AddSegment(new SegmentRecord(
                id(name),
                start,
                start + 99,
                LeaderEpochs.of(2, start),
                SegmentState.COPY_SEGMENT_STARTED,
                MONTH_AGO.toEpochMilli(),
                1000,
                true,
                null,
                broker,
                MONTH_AGO.toEpochMilli(),
                0,
                0)));
        for (SegmentState step : SegmentState.values()) {
            if (step != SegmentState.COPY_SEGMENT_STARTED && step.code() <= state.code()) {
                events.add(new MetadataEvent.UpdateSegment(id(name), step, null, broker, MONTH_AGO.toEpochMilli()));
            }
        }
        report(of, topic, events);
    }

    /** As a broker reports it now. */
    void update(UUID topic, String name, SegmentState state, int broker) {
        report(
                cluster,
                topic,
                List.of(new MetadataEvent.UpdateSegment(id(name), state, null, broker, NOW.toEpochMilli())));
    }

    private void report(String of, UUID topic, List<MetadataEvent> events) {
        List<WriteOutcome> outcomes = catalogue.write(
                new PartitionKey(of, topic, 0),
                topic.equals(topicId) ? TOPIC : topic.equals(goneId) ? "gone" : "hidden",
                events,
                Deadline.in(Duration.ofSeconds(30)));
        assertThat(outcomes).allMatch(WriteOutcome.Done.class::isInstance);
    }

    void objects(String name, UUID topic, String topicName, long start, String... files) {
        for (String key : layout.keys("", topicName, topic, 0, start, id(name))) {
            for (String file : files) {
                if (key.endsWith("." + file)) {
                    storage.put(
                            key,
                            file.equals("rsm-manifest") ? manifest(name, topic, topicName, start) : "x",
                            MONTH_AGO);
                }
            }
        }
    }

    private String manifest(String name, UUID topic, String topicName, long start) {
        return "{\"version\":\"1\",\"chunkIndex\":{\"originalFileSize\":1000},\"segmentIndexes\":{\"transaction\":null},"
                + "\"remoteLogSegmentMetadata\":{\"remoteLogSegmentId\":{\"topicIdPartition\":{\"topicId\":\""
                + TextualId.of(topic) + "\",\"topicPartition\":{\"topic\":\"" + topicName
                + "\",\"partition\":0}},\"id\":\"" + TextualId.of(id(name)) + "\"},\"startOffset\":" + start
                + ",\"endOffset\":" + (start + 99) + ",\"maxTimestampMs\":1700000000000,\"brokerId\":7,"
                + "\"eventTimestampMs\":" + MONTH_AGO.toEpochMilli() + ",\"segmentLeaderEpochs\":{\"2\":" + start
                + "}}}";
    }

    /** An object is deleted only when its row allows it, in every cluster. */
    private void requireDeletable(String key) {
        ObjectName name = layout.parse(key).orElseThrow();
        for (String each : List.of(cluster, otherCluster)) {
            SegmentRecord row =
                    row(each, name.segment().topicId(), name.segment().segmentId());
            assertThat(row == null ? null : row.state())
                    .as("the row of %s when it is deleted", key)
                    .isIn(null, SegmentState.DELETE_SEGMENT_STARTED, SegmentState.DELETE_SEGMENT_FINISHED);
        }
    }

    SegmentRecord row(String of, UUID topic, UUID segmentId) {
        SegmentRecord[] found = new SegmentRecord[1];
        store.read(new PartitionKey(of, topic, 0), new Selection.ById(Set.of(segmentId)), row -> found[0] = row);
        return found[0];
    }

    @Nullable
    SegmentState state(String name) {
        for (UUID topic : List.of(topicId, goneId, hiddenId)) {
            SegmentRecord row = row(cluster, topic, id(name));
            if (row != null) {
                return row.state();
            }
        }
        return null;
    }

    /** Which of the world's segments have objects. */
    Set<String> withObjects() {
        Set<String> names = new HashSet<>();
        for (StoredObject object : storage.all()) {
            UUID segment = layout.parse(object.key()).orElseThrow().segment().segmentId();
            ids.forEach((name, id) -> {
                if (id.equals(segment)) {
                    names.add(name);
                }
            });
        }
        return names;
    }

    /** All that a repair may change, by the segments' names. */
    Map<String, String> end() {
        Map<String, String> end = new TreeMap<>();
        Set<String> stored = withObjects();
        ids.keySet().forEach(name -> end.put(name, state(name) + (stored.contains(name) ? " with objects" : "")));
        return end;
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
