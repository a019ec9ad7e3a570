package dev.shelfmark.tool.restore.finish;

import static dev.shelfmark.tool.AuditFixture.finished;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.AuditFixture;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.restore.files.Plan;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import dev.shelfmark.tool.support.log.RetentionLimits;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RetentionForecastTest {
    private static final long SEGMENT = 64 * 1024 * 1024;

    private final Shell shell;
    private final AuditFixture orders;

    RetentionForecastTest(@TempDir Path directory) throws IOException {
        shell = new Shell(directory);
        shell.registered();
        orders = AuditFixture.of(shell.store(), "orders", 0);
    }

    @ParameterizedTest
    @CsvSource({
        "2, 2048, 39, deletes at least 2 of 39 segments (2.0 KiB) at once",
        "0, 0, 39, is not exceeded yet by the 39 segments in remote storage",
        "0, 0, 0, has no tiered segments to delete"
    })
    void theForecastNamesALowerBoundOnlyIfSomethingExpires(long segments, long bytes, long total, String text) {
        assertThat(new ResumedRetention.Forecast(segments, bytes, total, List.of()).describe())
                .isEqualTo(text);
    }

    /** Three segments are tiered, and the limit is two. */
    @ParameterizedTest
    @CsvSource({"300, 0, 1", "300, 1, 2", "200, 1, 1", "200, 2, 2"})
    void localSegmentsCountTowardsTheSizeUnlessTheyAreTieredToo(long localStart, int localSegments, int deleted) {
        orders.put(finished(0, 0, 99), finished(0, 100, 199), finished(0, 200, 299));

        assertThat(forecast(localStart, localSegments, 2).segments()).isEqualTo(deleted);
    }

    @Test
    void secondCopiesDoNotCountBecauseThePluginHidesThem() {
        orders.put(finished(0, 0, 99), finished(0, 100, 199), finished(0, 100, 199), finished(0, 200, 299));

        assertThat(forecast(300, 0, 3)).isEqualTo(new ResumedRetention.Forecast(0, 0, 4, List.of()));
    }

    @Test
    void abandonedSegmentsDoNotCountEither() {
        orders.put(finished(0, 0, 99), finished(0, 100, 199), finished(0, 200, 299), finished(1, 100, 199));
        shell.brokers.epochEnds.put(0, 100L);

        assertThat(forecast(200, 0, 2).losses()).isEmpty();
    }

    @Test
    void anUnknownSizeOnDiskIsAnErrorOnlyIfASizeLimitCouldDeleteASegment() {
        assertThat(forecast(300, -1, 3).losses()).isEmpty();

        orders.put(finished(0, 0, 99), finished(0, 100, 199), finished(0, 200, 299));

        assertThat(forecast(300, -1, -1).losses()).isEmpty();
        assertThatThrownBy(() -> forecast(300, -1, 3))
                .isInstanceOf(CommandException.class)
                .hasMessageContainingAll("retention.bytes", "orders-0");
    }

    /** A negative number of segments stands for an unknown size, or for no limit. */
    private ResumedRetention.Forecast forecast(long localStart, int localSegments, int limit) {
        String topicId = TextualId.of(orders.key().topicId());
        var id = new TopicIdPartition(Uuid.fromString(topicId), 0, "orders");
        shell.brokers.putLog(
                id,
                new PartitionLog(
                        id.topicPartition(),
                        MemoryBrokers.tiered("orders"),
                        1,
                        0,
                        localStart,
                        500,
                        500,
                        localSegments * SEGMENT < 0 ? OptionalLong.empty() : OptionalLong.of(localSegments * SEGMENT),
                        OptionalLong.of(0)));
        var log = new Plan.Log(0, 300, new TreeMap<>(), 0, 0, 0, 0);
        var partitions = List.of(new Plan.Partition("orders", topicId, 0, List.of(1), log, -1));
        return new ResumedRetention(shell.brokers, shell.store(), partitions)
                .of(partitions, new RetentionLimits(-1, limit * SEGMENT), Shell.NOW);
    }
}
