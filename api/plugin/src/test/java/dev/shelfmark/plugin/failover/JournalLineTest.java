package dev.shelfmark.plugin.failover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Seeded properties of the journal's lines. */
final class JournalLineTest {

    private final Random random = new Random(1);
    private final PartitionKey key = new PartitionKey("cluster", id(), Integer.MAX_VALUE);

    @Test
    void everyEntryIsReadAsItWasWritten() {
        for (int i = 0; i < 300; i++) {
            JournalEntry.Uploads uploads = uploads();
            JournalEntry.Deletions deletions = new JournalEntry.Deletions(
                    watermark(), number(), number(), Map.of(id(), SegmentState.DELETE_SEGMENT_STARTED));

            assertThat(writeAndRead(uploads).uploads()).isEqualTo(uploads);
            assertThat(writeAndRead(deletions).deletions()).isEqualTo(deletions);
            assertThat(writeAndRead(uploads).key("cluster")).isEqualTo(key);
        }
    }

    @Test
    void aTornOrChangedLineIsNeverRead() {
        for (int i = 0; i < 1_000; i++) {
            StringBuilder text =
                    new StringBuilder(JournalLine.of(key, number(), uploads()).text());
            int at = random.nextInt(text.length());
            assertThat(JournalLine.parse(text.substring(0, at))).isEmpty();

            text.setCharAt(at, (char) (text.charAt(at) ^ (1 << random.nextInt(7))));
            assertThat(JournalLine.parse(text.toString())).as("%s", text).isEmpty();
        }
    }

    private JournalLine writeAndRead(JournalEntry entry) {
        return JournalLine.parse(JournalLine.of(key, number(), entry).text()).orElseThrow();
    }

    private JournalEntry.Uploads uploads() {
        List<SegmentRecord> segments =
                Stream.generate(this::segment).limit(random.nextInt(1, 4)).toList();
        return new JournalEntry.Uploads(watermark(), offsets(), segments);
    }

    private SegmentRecord segment() {
        long start = number();
        byte[] custom = new byte[random.nextInt(5)];
        random.nextBytes(custom);
        return SegmentRecord.builder(
                        id(), start, start + 9, LeaderEpochs.of(new TreeMap<>(Map.of(3, start, 4, start + 5))))
                .state(SegmentState.COPY_SEGMENT_FINISHED)
                .maxTimestampMs(number() - 1)
                .sizeInBytes(random.nextInt(Integer.MAX_VALUE))
                .txnIndexEmpty(random.nextBoolean())
                .brokerId(random.nextInt())
                .eventTimestampMs(number())
                .customMetadata(random.nextBoolean() ? null : CustomMetadata.of(custom))
                .build();
    }

    private Watermark watermark() {
        return new Watermark(number(), offsets(), number());
    }

    private NavigableMap<Integer, Long> offsets() {
        NavigableMap<Integer, Long> offsets = new TreeMap<>();
        random.ints(random.nextInt(3), 0, Integer.MAX_VALUE).forEach(epoch -> offsets.put(epoch, number()));
        return offsets;
    }

    /** Has any number of digits. */
    private long number() {
        return random.nextLong() >>> random.nextInt(2, 64);
    }

    private UUID id() {
        return new UUID(random.nextLong(), random.nextLong());
    }
}
