package dev.shelfmark.tool.migrate.comparison;

import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_FINISHED;
import static dev.shelfmark.store.SegmentState.COPY_SEGMENT_STARTED;
import static dev.shelfmark.store.SegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.tool.migrate.ImportFixture;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The comparison after an import notices a change to any single stored value, in any row of any partition. The
 * exceptions are those that Kafka's cache does not have: versions, the topic's name, and a span that is larger than
 * needed.
 */
final class SingleChangeTest {

    private static final int PARTITIONS = 3;
    private static final long FIRST_OFFSET = (1L << 32) - 25;

    /** A change that a comparison of the lower 32 bits would miss. */
    private static final long HIGH_BIT = 1L << 32;

    private final MemoryBrokers topic = new MemoryBrokers(ImportFixture.CLUSTER, 2);
    private final TamperedStore tampered = new TamperedStore();
    private final ImportFixture catalogue;

    SingleChangeTest(@TempDir Path directory) {
        for (int number = 0; number < PARTITIONS; number++) {
            TopicIdPartition partition = new TopicIdPartition(new Uuid(7, 7), number, "orders");
            // Nothing is left of epoch 1 but its highest offset, and no lookup finds the hidden or unfinished segments.
            report(partition, 0, Map.of(1, 0L), SegmentState.values());
            report(partition, 1, Map.of(2, 10L), COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED, DELETE_SEGMENT_STARTED);
            report(partition, 2, Map.of(2, 20L, 3, 25L, 5, 25L), COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED);
            report(partition, 3, Map.of(5, 30L), COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED);
            report(partition, 4, Map.of(5, 30L), COPY_SEGMENT_STARTED, COPY_SEGMENT_FINISHED);
            report(partition, 5, Map.of(6, 40L), COPY_SEGMENT_STARTED);
        }
        catalogue = new ImportFixture(topic, directory, tampered.store);
        catalogue.runAll(100);
        assertThat(catalogue.verify()).startsWith(PARTITIONS + " partitions match");
    }

    private void report(TopicIdPartition partition, int number, Map<Integer, Long> epochs, SegmentState... states) {
        NavigableMap<Integer, Long> starts = new TreeMap<>(epochs);
        starts.replaceAll((epoch, start) -> FIRST_OFFSET + start);
        long start = starts.firstEntry().getValue();
        topic.report(
                partition,
                SegmentRecord.builder(new UUID(number, number), start, start + 9, LeaderEpochs.of(starts))
                        .maxTimestampMs(1_800_000_000_000L)
                        .eventTimestampMs(1_800_000_000_500L)
                        .sizeInBytes(Integer.MAX_VALUE - 1)
                        .txnIndexEmpty(number % 2 == 0)
                        .customMetadata(number % 2 == 0 ? null : CustomMetadata.of(new byte[] {1, 2}))
                        .build(),
                states);
    }

    /** A new field of a segment joins by itself, and fails the test until the comparison covers it. */
    static Stream<String> fields() {
        return Stream.of(SegmentRecord.class.getRecordComponents())
                .map(RecordComponent::getName)
                .filter(name -> !name.equals("version") && !name.equals("finishedVersion"));
    }

    @ParameterizedTest
    @MethodSource("fields")
    void anyFieldOfAnyRow(String field) throws ReflectiveOperationException {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            for (SegmentRecord row : rows(partition)) {
                List<SegmentRecord> variants = variants(row, field);
                assertThat(variants).isNotEmpty();
                for (SegmentRecord changed : variants) {
                    assertNoticed(partition, changed, (summary, rows) -> {
                        rows.replaceAll(each -> each.equals(row) ? changed : each);
                        return summary;
                    });
                }
            }
        }
    }

    @Test
    void aMissingOrAnExtraRowEvenIfTheSummaryCountsIt() {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            for (SegmentRecord row : rows(partition)) {
                assertNoticed(partition, "without " + row, (summary, rows) -> {
                    rows.remove(row);
                    return with(summary, summary.liveSegments() - 1, summary.maxOffsetSpan(), summary.deletion());
                });
                SegmentRecord extra = SegmentRecord.builder(
                                new UUID(9, 9), row.startOffset(), row.endOffset(), row.leaderEpochs())
                        .build();
                assertNoticed(partition, extra, (summary, rows) -> {
                    rows.add(extra);
                    return with(summary, summary.liveSegments() + 1, summary.maxOffsetSpan(), summary.deletion());
                });
            }
        }
    }

    @Test
    void theHighestOffsetOfAnyEpoch() {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            for (int epoch = 0; epoch <= 7; epoch++) {
                int changed = epoch;
                for (long by : new long[] {-1, 1, HIGH_BIT}) {
                    assertNoticed(
                            partition,
                            "epoch " + epoch + " by " + by,
                            ofOffsets(offsets -> offsets.put(changed, offsets.getOrDefault(changed, 5L) + by)));
                }
            }
            for (int epoch : List.of(1, 2, 3, 5)) {
                assertNoticed(partition, "without epoch " + epoch, ofOffsets(offsets -> offsets.remove(epoch)));
            }
        }
    }

    @Test
    void theOtherValuesOfASummary() {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            assertNoticed(
                    partition,
                    "a smaller span",
                    (summary, rows) -> with(summary, summary.liveSegments(), 8, summary.deletion()));
            for (PartitionDeletion deletion :
                    List.of(PartitionDeletion.DELETE_PARTITION_FINISHED, PartitionDeletion.ALL_SEGMENTS_IN_DELETION)) {
                assertNoticed(
                        partition,
                        deletion,
                        (summary, rows) -> with(summary, summary.liveSegments(), summary.maxOffsetSpan(), deletion));
            }
            for (long by : new long[] {-1, 1, HIGH_BIT}) {
                assertNoticed(
                        partition,
                        "count by " + by,
                        (summary, rows) -> with(
                                summary, summary.liveSegments() + by, summary.maxOffsetSpan(), summary.deletion()));
            }
        }
    }

    /** As when tiering was turned off while an earlier rollback was being prepared. */
    @Test
    void aWithdrawnOffsetIsNoDifference() {
        tampered.tamper(1, ofOffsets(offsets -> offsets.put(1, PartitionSummary.WITHDRAWN)));

        assertThat(catalogue.verify()).startsWith(PARTITIONS + " partitions match");
    }

    @Test
    void aDeletedTopicMayLackAnOffset() {
        tampered.tamper(1, ofOffsets(offsets -> offsets.remove(1)));
        topic.topics.clear();

        assertThat(catalogue.verify()).startsWith(PARTITIONS + " partitions match");
    }

    private void assertNoticed(int partition, Object change, TamperedStore.Tampering tampering) {
        tampered.tamper(partition, tampering);
        assertThatThrownBy(catalogue::verify, "partition %d: %s", partition, change)
                .isInstanceOfAny(CommandException.class, StoreException.Corrupt.class)
                .hasMessageFindingMatch("(in 1 partition, for example orders|partition \\S+)-" + partition);
        tampered.tamper(partition, (summary, rows) -> summary);
    }

    private List<SegmentRecord> rows(int partition) {
        List<SegmentRecord> rows = new ArrayList<>();
        tampered.store.read(
                new PartitionKey(ImportFixture.CLUSTER, new UUID(7, 7), partition), new Selection.All(), rows::add);
        assertThat(rows).hasSize(5);
        return rows;
    }

    private static TamperedStore.Tampering ofOffsets(Consumer<Map<Integer, Long>> change) {
        return (summary, rows) -> {
            NavigableMap<Integer, Long> offsets = new TreeMap<>(summary.storedOffsets());
            change.accept(offsets);
            return summary.with(summary.version(), offsets);
        };
    }

    private static PartitionSummary with(PartitionSummary summary, long live, long span, PartitionDeletion deletion) {
        return new PartitionSummary(
                summary.version(), summary.topicName(), live, span, deletion, summary.storedOffsets());
    }

    /** Returns copies of a row that differ in one field. */
    private static List<SegmentRecord> variants(SegmentRecord row, String field) throws ReflectiveOperationException {
        RecordComponent[] components = SegmentRecord.class.getRecordComponents();
        Object[] values = new Object[components.length];
        Class<?>[] types = new Class<?>[components.length];
        for (int i = 0; i < components.length; i++) {
            values[i] = components[i].getAccessor().invoke(row);
            types[i] = components[i].getType();
        }
        int position =
                Stream.of(components).map(RecordComponent::getName).toList().indexOf(field);
        List<SegmentRecord> variants = new ArrayList<>();
        for (Object other : otherValues(field, values[position])) {
            values[position] = other;
            variants.add(SegmentRecord.class.getConstructor(types).newInstance(values));
        }
        variants.remove(row);
        return variants;
    }

    private static List<?> otherValues(String field, @Nullable Object value) {
        if (field.equals("customMetadata")) {
            return Arrays.asList(null, CustomMetadata.of(new byte[0]), CustomMetadata.of(new byte[] {1, 3}));
        } else if (value instanceof Long number) {
            return List.of(number - 1, number + 1, field.equals("startOffset") ? 0 : number + HIGH_BIT);
        } else if (value instanceof Integer number) {
            return List.of(number - 1, number + 1);
        } else if (value instanceof Boolean flag) {
            return List.of(!flag);
        } else if (value instanceof UUID id) {
            return List.of(new UUID(-1, id.getLeastSignificantBits()), new UUID(id.getMostSignificantBits(), -1));
        } else if (value instanceof LeaderEpochs epochs) {
            return otherEpochs(epochs);
        }
        return List.of(
                ((Enum<?>) Objects.requireNonNull(value)).getDeclaringClass().getEnumConstants());
    }

    /** Moves each epoch's start, renumbers each epoch, and adds an empty epoch. */
    private static List<LeaderEpochs> otherEpochs(LeaderEpochs epochs) {
        List<Consumer<Map<Integer, Long>>> changes = new ArrayList<>();
        epochs.toMap().forEach((epoch, start) -> {
            changes.add(starts -> starts.put(epoch, start + 1));
            changes.add(starts -> {
                starts.remove(epoch);
                starts.put(epoch + 1, start);
            });
        });
        changes.add(starts -> starts.put(0, epochs.startOffset(0)));
        List<LeaderEpochs> others = new ArrayList<>();
        for (Consumer<Map<Integer, Long>> change : changes) {
            NavigableMap<Integer, Long> starts = epochs.toMap();
            change.accept(starts);
            others.add(LeaderEpochs.of(starts));
        }
        return others;
    }
}
