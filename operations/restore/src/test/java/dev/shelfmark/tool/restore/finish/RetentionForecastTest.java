package dev.shelfmark.tool.restore.finish;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.support.cluster.RetentionLimits;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RetentionForecastTest {
    private static final long SEGMENT = 64 * 1024 * 1024;

    @ParameterizedTest
    @CsvSource({
        "2, 2048, 39, deletes at least 2 of 39 segments (2.0 KiB) at once",
        "0, 0, 39, is not exceeded yet by the 39 segments in remote storage",
        "0, 0, 0, has no tiered segments to delete"
    })
    void theForecastNamesALowerBoundOnlyIfSomethingExpires(long segments, long bytes, long total, String text) {
        assertThat(new ResumedRetention.Expiry(segments, bytes, total, List.of()).describe())
                .isEqualTo(text);
    }

    /** Three segments are tiered, and the limit is two. */
    @ParameterizedTest
    @CsvSource({"300, 0, 1", "300, 1, 2", "200, 1, 1", "200, 2, 2"})
    void localSegmentsCountTowardsTheSizeUnlessTheyAreTieredToo(long localStart, int localSegments, int deleted) {
        List<SegmentRecord> segments = List.of(
                AuditFixture.finished(0, 0, 99),
                AuditFixture.finished(0, 100, 199),
                AuditFixture.finished(0, 200, 299));

        assertThat(ResumedRetention.expired(
                        segments, localStart, localSegments * SEGMENT, new RetentionLimits(-1, 2 * SEGMENT), Shell.NOW))
                .isEqualTo(segments.subList(0, deleted));
    }
}
