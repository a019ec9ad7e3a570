package dev.shelfmark.tool.support.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import java.time.Instant;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The edges of Kafka's two comparisons. */
class RetentionLimitsTest {
    @ParameterizedTest
    @CsvSource({"999, -1, true", "1000, -1, false", "-1, 500, true", "-1, 501, false", "-1, -1, false"})
    void aSegmentThatIsOneSecondOldAndLeaves500Bytes(long ms, long bytes, boolean deleted) {
        SegmentRecord oldest = SegmentRecord.builder(UUID.randomUUID(), 0, 9, LeaderEpochs.of(0, 0))
                .maxTimestampMs(5_000)
                .build();

        assertThat(new RetentionLimits(ms, bytes).deletes(oldest, 500, Instant.ofEpochMilli(6_000)))
                .isEqualTo(deleted);
    }
}
