package dev.shelfmark.tool.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.check.TieredCluster;
import dev.shelfmark.tool.support.kafka.MemoryBrokers;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalLong;
import org.apache.kafka.common.TopicIdPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the commands for auditors make of the record that a repair has left of the lost offsets 100 to 199. */
final class GapRecordTest extends TieredCluster {

    private static final String DELETED = " --state delete_segment_finished --output csv --columns ";

    GapRecordTest(@TempDir Path directory) throws IOException {
        super(directory);
        shell.registered();
        whole(segment(0, 99));
        row(segment(100, 199));
        whole(segment(200, 299));
        localStart(300);
        heartbeat(1, 1);
        shell.brokers.settings.put(
                1, Map.of("remote.log.metadata.manager.class.name", "dev.shelfmark.CatalogueRemoteLogMetadataManager"));
        repair(" --retire orders --yes").exits(0);
    }

    /** Leaves the retired segment's row, and the record with its final broker id. */
    private void endTheRecordIf(boolean hasEnded) {
        if (hasEnded) {
            whole(segment(100, 199));
            repair(" --yes").exits(0);
        }
        assertThat(rows().stream().anyMatch(SegmentRecord::isGivenUpGap)).isEqualTo(!hasEnded);
    }

    private Result lookUp(long offset) {
        TopicIdPartition id =
                new TopicIdPartition(KafkaMapping.uuid(orders.key().topicId()), 7, TOPIC);
        OptionalLong unknown = OptionalLong.empty();
        shell.brokers.putLog(
                id,
                new PartitionLog(
                        id.topicPartition(), MemoryBrokers.tiered(TOPIC), 1, 0, 400, 500, 500, unknown, unknown));
        return shell.runConfigured("segments --topic orders --offset " + offset + BROKERS);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theRecordHasNoObjectKeys(boolean hasEnded) {
        endTheRecordIf(hasEnded);

        Result listed = shell.runConfigured("segments --layout aiven --prefix prod/" + DELETED + "brokerId,objectKeys");

        assertThat(listed.exits(0).out().lines().skip(1))
                .satisfiesExactlyInAnyOrder(
                        retired -> assertThat(retired).startsWith("-2,").contains("rsm-manifest"),
                        gap -> assertThat(gap).isEqualTo(hasEnded ? "-5," : "-4,"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theRecordCountsInNoTotal(boolean hasEnded) {
        endTheRecordIf(hasEnded);

        for (Result totals : new Result[] {
            shell.runConfigured("topics" + DELETED + "segments"), offline("topics" + DELETED + "segments")
        }) {
            assertThat(totals.exits(0).out().lines()).containsExactly("segments", "1");
        }
    }

    @Test
    void aLookupNamesTheGap() {
        String named = "in orders-7, offsets 100 to 199 were given up";

        assertThat(lookUp(100).exits(1).err()).containsIgnoringWhitespaces(named);
        assertThat(lookUp(199).exits(1).err()).containsIgnoringWhitespaces(named);
        assertThat(shell.runConfigured("segments --topic orders --offset 150")
                        .exits(1)
                        .err())
                .containsIgnoringWhitespaces(named);
    }

    @Test
    void aLookupInAnotherGapStillAdvisesACheck() {
        assertThat(lookUp(300).exits(1).err()).containsIgnoringWhitespaces("so run 'shelfmark check'");
    }

    @Test
    void theRecordDoesNotExplainTheSameOffsetsOfALaterLog() {
        shell.logStart(TOPIC, 7, 0, 5);

        assertThat(lookUp(150).exits(1).err()).containsIgnoringWhitespaces("so run 'shelfmark check'");
    }

    @Test
    void theReportNamesTheGap() throws IOException {
        Path file = directory.resolve("report.html");

        shell.runConfigured("report --file " + file + BROKERS).exits(0);

        assertThat(Files.readString(file))
                .contains("orders-7 (offsets 100 to 199), which was given up at 2026-05-03 10:15:30 UTC");
    }
}
