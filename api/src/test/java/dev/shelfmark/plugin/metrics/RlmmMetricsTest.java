package dev.shelfmark.plugin.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import javax.management.JMException;
import javax.management.ObjectName;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Metrics come into being in the middle of reads and writes. */
final class RlmmMetricsTest {

    private static final String BEAN = "dev.shelfmark:type=catalogue,broker=7272";

    @AutoClose
    private final RlmmMetrics metrics = new RlmmMetrics();

    private static double value(String tags, String name) throws JMException {
        return ((Number) ManagementFactory.getPlatformMBeanServer().getAttribute(new ObjectName(BEAN + tags), name))
                .doubleValue();
    }

    @Test
    void aMetricThatCannotBePublishedFailsNobody() throws JMException {
        metrics.publishAsJmx(7272);
        metrics.gauge("loaded-segments-total", "takes the name", () -> 0);

        metrics.loaded(10, 1);
        metrics.requested("commit", 1, 1);
        metrics.requested("commit", 1, 1);

        assertThat(value(",operation=commit", "store-requests-total")).isEqualTo(2);
        assertThat(value(",operation=commit", "store-rows-total")).isEqualTo(2);
    }

    /** Nobody would take it back. */
    @Test
    void nothingIsPublishedAfterTheEnd() throws JMException {
        metrics.publishAsJmx(7272);
        metrics.close();

        metrics.requested("commit", 1, 1);

        assertThat(ManagementFactory.getPlatformMBeanServer()
                        .queryNames(new ObjectName("dev.shelfmark:broker=7272,*"), null))
                .isEmpty();
    }

    /** As the operators' documentation lists them. */
    @Test
    void loadsOfPartitionsHaveNoTags() throws JMException {
        metrics.loaded(10, 1);
        metrics.publishAsJmx(7272);

        assertThat(value("", "partition-loads-total")).isEqualTo(1);
        assertThat(value("", "partition-load-latency-p99-ms")).isPositive();
        assertThat(value("", "loaded-segments-total")).isEqualTo(10);
    }
}
