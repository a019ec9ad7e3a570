package dev.shelfmark.tool.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.check.TieredCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * {@code check} and {@code repair} reach the same verdict whether the partition that matters is listed first, in the
 * middle or last. The other partitions are healthy.
 */
@ParameterizedClass
@ValueSource(ints = {0, 1, 2})
final class AnyPartitionTest extends TieredCluster {

    private final List<AuditFixture> others = new ArrayList<>();
    private final AuditFixture odd;

    AnyPartitionTest(int position, @TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        for (int number = 0; number < 3; number++) {
            PartitionKey key = new PartitionKey(Shell.CLUSTER, new UUID(7, number), 0);
            others.add(new AuditFixture(shell.store(), key, "topic" + number));
            shell.topic(key.topicId(), "topic" + number, -1);
        }
        others.forEach(partition -> partition.put(upload(partition, segment(0, 99))));
        odd = others.remove(position);
    }

    @Test
    void aLostObjectIsFoundAndRetiredOnlyThere() {
        odd.put(segment(100, 199), upload(odd, segment(200, 299)));
        assertThat(kinds()).containsExactly("MISSING_OBJECT");
        assertThat(repair(" --yes").exits(1).err())
                .contains("command: shelfmark repair --retire " + odd.topic(), "add --retire " + odd.topic());

        repair(" --yes --retire *").exits(0);

        assertThat(odd.summary().liveSegments()).isEqualTo(2);
        assertThat(others).allMatch(partition -> partition.summary().liveSegments() == 1);
    }

    @Test
    void aLostRowPausesTieringAndComesBack() {
        upload(odd, segment(100, 199));
        odd.put(upload(odd, segment(200, 299)));
        assertThat(kinds()).containsExactly("OUTDATED_ROWS");

        assertThat(repair(" --yes").exits(0).err()).contains("is paused in cluster", "is ready");

        assertThat(odd.summary().liveSegments()).isEqualTo(3);
        check("").exits(0);
    }

    @Test
    void aGapKeepsTieringPaused() {
        shell.registered(ClusterState.RECOVERING);
        shell.localStart(odd.key().topicId(), odd.topic(), 0, 150);

        assertThat(repair(" --yes").exits(1).err()).contains("remains paused", LOSE);

        assertThat(state()).isEqualTo(ClusterState.RECOVERING);
    }

    @Test
    void theNewestUploadRevealsAnOldCopyOfTheBucket() {
        others.forEach(partition -> partition.put(segment(100, 199), upload(partition, segment(200, 299))));
        odd.put(at(MONTH_AGO.plusSeconds(500), segment(100, 199)));

        assertThat(repair(" --yes --retire *").exits(1).err()).contains("old copy", "Nothing was changed");

        assertThat(odd.summary().liveSegments()).isEqualTo(2);
    }

    @Test
    void theNewestUploadShowsThatTheBucketIsCurrent() {
        others.forEach(partition -> partition.put(segment(100, 199)));
        odd.put(upload(odd, at(MONTH_AGO.plusSeconds(500), segment(100, 199))));

        assertThat(kinds()).containsExactly("MISSING_OBJECT", "MISSING_OBJECT");
        assertThat(repair(" --yes --retire *").err()).contains("repaired 2");
    }
}
