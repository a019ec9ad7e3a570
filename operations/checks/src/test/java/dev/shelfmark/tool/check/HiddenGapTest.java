package dev.shelfmark.tool.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.support.kafka.FetchProbe;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The log has epoch 2 at offsets 0 to 99, epoch 3 at 100 to 199, and then epoch 5. Epoch 4 was abandoned. */
final class HiddenGapTest extends TieredCluster {
    private final SegmentRecord live = segment(3, 100, 199);
    private final SegmentRecord abandoned = segment(4, 100, 199);

    HiddenGapTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        whole(segment(0, 99));
        whole(abandoned);
        whole(segment(5, 200, 299));
        shell.brokers.epochEnds.putAll(Map.of(2, 100L, 3, 200L, 5, 300L));
        localStart(300);
        latestTiered(299);
    }

    private static SegmentRecord segment(int epoch, long start, long end) {
        return SegmentRecord.builder(UUID.randomUUID(), start, end, LeaderEpochs.of(epoch, start))
                .state(SegmentState.COPY_SEGMENT_FINISHED)
                .sizeInBytes(4711)
                .eventTimestampMs(MONTH_AGO.toEpochMilli() + start)
                .build();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " --quick"})
    void checkReportsTheGapWithItsEpoch(String option) {
        Shell.Result result =
                shell.runConfigured("check --output csv --columns kind,startOffset,endOffset,epoch" + option + BROKERS);

        assertThat(result.exits(1).out().lines()).contains("GAP,100,199,3", "OUTSIDE_LOG,100,199,");
    }

    @Test
    void aSegmentThatTheLeaderStillServesIsNotRetired() {
        row(live);
        shell.brokers.fetchResults = offset -> FetchProbe.Result.SERVED;

        assertThat(repair(" --yes --retire orders").exits(1).err())
                .contains("the leader still serves orders-7 (offsets 100 to 199)");
        assertThat(state(live)).isEqualTo(SegmentState.COPY_SEGMENT_FINISHED);
    }

    @Test
    void cleanKeepsTheLastFileOfTheMissingRecords() {
        upload(live, "log");

        clean("");
        clean(" --yes");

        assertThat(object(orders, live, "log")).exists();
    }

    @Test
    void repairRebuildsTheMissingRow() {
        upload(live);

        repair(" --yes");

        assertThat(state(live)).isEqualTo(SegmentState.COPY_SEGMENT_FINISHED);
        assertThat(kinds()).containsExactly("OUTSIDE_LOG");
    }

    @Test
    void aHealthyCheckAsksForTheEpochsOfAllPartitionsAtOnce() {
        whole(live);
        kinds();
        int forOne = shell.brokers.epochRequests;
        shell.brokers.epochRequests = 0;
        for (int number = 0; number < 7; number++) {
            AuditFixture other = AuditFixture.of(shell.store(), TOPIC, number);
            other.put(upload(other, segment(0, 99)));
            shell.localStart(other.key().topicId(), TOPIC, number, 100);
        }

        assertThat(kinds()).containsExactly("OUTSIDE_LOG");
        assertThat(shell.brokers.epochRequests).isEqualTo(forOne);
    }
}
