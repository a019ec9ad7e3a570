package dev.shelfmark.tool.restore.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RetentionChangeTest {
    @ParameterizedTest
    @CsvSource({
        "2, 2048, 39, deletes at least 2 of 39 segments (2.0 KiB) at once",
        "0, 0, 39, is not exceeded yet by the 39 segments in remote storage",
        "0, 0, 0, has no tiered segments to delete"
    })
    void theForecastNamesALowerBoundOnlyIfSomethingExpires(long segments, long bytes, long total, String text) {
        assertThat(new RetentionChange.Expiry(segments, bytes, total).describe())
                .isEqualTo(text);
    }
}
