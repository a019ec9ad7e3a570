package dev.shelfmark.plugin.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.retry.Ticker;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Metrics are created during reads and writes. */
final class RlmmMetricsTest {

    private final RlmmMetrics metrics = new RlmmMetrics(Ticker.SYSTEM);

    /** As the broker's own metrics do once they are closed. */
    @Test
    void aFailingPublisherAffectsNeitherCallersNorOtherPublishers() {
        List<String> taken = new ArrayList<>();
        metrics.publishTo((metric, gauge) -> {
            throw new IllegalStateException("closed");
        });
        metrics.publishTo((metric, gauge) -> taken.add(metric.name()));

        metrics.requested("commit", 1, 1);
        metrics.requested("commit", 1, 1);

        assertThat(taken).contains("store-requests-total", "store-rows-total").doesNotHaveDuplicates();
    }

    @Test
    void theWarningAboutASmallCacheNamesASettingThatFits() {
        PrintStream before = System.err;
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
        try {
            metrics.cacheIsTooSmall(1_250_001, 1_000_000);
        } finally {
            System.setErr(before);
        }

        assertThat(log.toString(StandardCharsets.UTF_8))
                .contains("The cache is too small", "Set rlmm.config.cache.max.segments=1876000,");
    }

    /** A late metric would never be unregistered. */
    @Test
    void nothingIsPublishedAfterClose() {
        List<String> taken = new ArrayList<>();
        metrics.publishTo((metric, gauge) -> taken.add(metric.name()));
        metrics.close();

        metrics.requested("commit", 1, 1);

        assertThat(taken).isEmpty();
    }

    /** As the operators' documentation lists them. */
    @Test
    void partitionLoadMetricsHaveNoTags() {
        List<RlmmMetrics.Metric> taken = new ArrayList<>();
        metrics.publishTo((metric, gauge) -> taken.add(metric));

        metrics.loaded(10, 1);

        assertThat(taken)
                .extracting(RlmmMetrics.Metric::name)
                .contains("partition-loads-total", "partition-load-latency-p99-seconds", "loaded-segments-total");
        assertThat(taken).allSatisfy(metric -> assertThat(metric.tags()).isEmpty());
    }
}
