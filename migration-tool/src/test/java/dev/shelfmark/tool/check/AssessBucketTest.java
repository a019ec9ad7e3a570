package dev.shelfmark.tool.check;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.tool.Shell;
import dev.shelfmark.tool.support.console.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code assess} compares Kafka's metadata topic with the bucket. */
class AssessBucketTest extends TieredCluster {

    AssessBucketTest(@TempDir Path directory) throws IOException {
        super(directory);
    }

    private RemoteLogSegmentMetadata reportBegin(SegmentRecord segment) {
        TopicIdPartition partition = new TopicIdPartition(
                KafkaMapping.uuid(orders.key().topicId()), orders.key().partition(), TOPIC);
        RemoteLogSegmentMetadata started =
                KafkaMapping.segment(partition, in(SegmentState.COPY_SEGMENT_STARTED, segment));
        shell.brokers.write(started);
        return started;
    }

    private void reportToKafka(SegmentRecord segment) {
        RemoteLogSegmentMetadata started = reportBegin(segment);
        shell.brokers.write(new RemoteLogSegmentMetadataUpdate(
                started.remoteLogSegmentId(),
                segment.eventTimestampMs(),
                Optional.empty(),
                RemoteLogSegmentState.COPY_SEGMENT_FINISHED,
                3));
    }

    @Test
    void countsOrphansAndTheirBytes() throws IOException {
        reportToKafka(upload(segment(100, 199)));
        reportToKafka(upload(segment(200, 299)));
        SegmentRecord expired = upload(segment(0, 99), "log");
        shell.logStart(TOPIC, orders.key().partition(), 100, 2);

        JsonNode findings = Json.MAPPER
                .readTree(shell.run("assess --output json" + BROKERS + " --prefix prod --bucket " + bucket)
                        .exits(0)
                        .out())
                .get("findings");

        assertThat(findings.findValuesAsText("kind")).containsExactly("ORPHAN");
        assertThat(findings.get(0).get("bytes").asLong()).isEqualTo(Files.size(object(orders, expired, "log")));
    }

    @Test
    void countsTheBytesThatFailedUploadsHaveLeft() throws IOException {
        reportToKafka(upload(segment(0, 99)));
        for (int i = 0; i < 9; i++) {
            reportBegin(upload(at(Shell.NOW.minusSeconds(600 - i), segment(100, 199)), "log", "indexes"));
        }
        reportToKafka(upload(segment(100, 199)));
        long bytes = 9L * (4711 + AivenObjects.INDEX_BYTES);
        String assess = "assess" + BROKERS + " --prefix prod --bucket " + bucket;

        JsonNode old = Json.MAPPER.readTree(
                shell.run(assess + " --age 1m --output json").out());
        assertThat(old.at("/findings/0/kind").asText()).isEqualTo("INCOMPLETE_ROW");
        assertThat(old.at("/findings/0/bytes").asLong()).isEqualTo(bytes);
        assertThat(old.at("/recent/segments").asLong(-1)).isZero();

        JsonNode young =
                Json.MAPPER.readTree(shell.run(assess + " --output json").out());
        assertThat(young.get("findings")).isEmpty();
        assertThat(young.at("/recent/bytes").asLong()).isEqualTo(bytes);
        assertThat(shell.run(assess).out()).contains("9 unfinished segments (44.3 KiB in the bucket)");
    }
}
