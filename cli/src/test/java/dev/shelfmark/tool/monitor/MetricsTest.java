package dev.shelfmark.tool.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.prometheus.metrics.model.snapshots.Label;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the monitor exports for a topic of three partitions, one of which has stopped uploading. */
final class MetricsTest extends WatchedTopic {

    MetricsTest(@TempDir Path directory) throws IOException {
        super(directory);
    }

    private void watchWithStalled(int stalled) {
        List<Partition> partitions = List.of(new Partition(TOPIC, 6, 3), partition, new Partition(TOPIC, 8, 3));
        for (Partition each : partitions) {
            each.size = Integer.MAX_VALUE;
            each.tier(2);
        }
        partitions.get(stalled).produce(5);
        watch(Manager.SHELFMARK, "");
        rounds(3);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aTopicHasTheLagOfItsWorstPartitionAndTheSizeOfAll(int stalled) {
        watchWithStalled(stalled);

        assertThat(gauge("topic_upload_lag_seconds", TOPIC)).contains(15 * 60.0);
        assertThat(gauge("topic_remote_size_bytes", TOPIC)).contains(6.0 * Integer.MAX_VALUE);
        assertThat(findings()).containsExactly("STALLED_UPLOAD orders");
    }

    @Test
    void theGuideListsExactlyTheMetricsOfAScrape() throws IOException {
        watchWithStalled(0);
        Map<String, Set<String>> exported = new HashMap<>();
        for (MetricSnapshot metric : scrape()) {
            exported.put(
                    metric.getMetadata().getName(),
                    metric.getDataPoints().get(0).getLabels().stream()
                            .map(Label::getName)
                            .collect(Collectors.toSet()));
        }

        String page = Files.readString(Path.of("../docs/reference/metrics.md"));
        Map<String, Set<String>> documented = new HashMap<>();
        page.substring(page.indexOf("## The monitor's metrics"), page.indexOf("## The brokers' metrics"))
                .lines()
                .filter(line -> line.startsWith("| `"))
                .map(row -> row.split("\\|", -1))
                .forEach(cells -> quoted(cells[1]).forEach(name -> documented.put(name, quoted(cells[2]))));
        assertThat(documented).containsExactlyInAnyOrderEntriesOf(exported);
    }

    private static Set<String> quoted(String cell) {
        return Pattern.compile("`(\\w+)`")
                .matcher(cell)
                .results()
                .map(match -> match.group(1))
                .collect(Collectors.toSet());
    }
}
