package dev.shelfmark.tool.support.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The edges of Kafka's two comparisons. */
class RetentionLimitsTest {
    @ParameterizedTest
    @CsvSource({"999, -1, true", "1000, -1, false", "-1, 500, true", "-1, 501, false", "-1, -1, false"})
    void aSegmentThatIsOneSecondOldAndLeaves500Bytes(long ms, long bytes, boolean deleted) {
        assertThat(new RetentionLimits(ms, bytes).deletes(5_000, 500, Instant.ofEpochMilli(6_000)))
                .isEqualTo(deleted);
    }
}
