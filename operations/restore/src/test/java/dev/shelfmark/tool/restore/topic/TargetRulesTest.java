package dev.shelfmark.tool.restore.topic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.storage.reader.OffsetRange;
import dev.shelfmark.tool.storage.reader.ReconstructedLog;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which topics may take old records. */
final class TargetRulesTest {

    private static final TargetRules.Needs NEEDS = new TargetRules.Needs(3, Duration.ofDays(6), Duration.ZERO, 1_000);

    private static List<String> objections(int partitions, String key, String value) {
        return TargetRules.objections(topic(key, value), partitions, NEEDS);
    }

    private static TopicInfo topic(String key, String value) {
        return new TopicInfo("new", new Config(List.of(new ConfigEntry(key, value))));
    }

    @ParameterizedTest
    @CsvSource({
        "retention.ms, 604799999, 604800000",
        "retention.bytes, 999, -1",
        "cleanup.policy, 'delete,compact', delete",
        "message.timestamp.type, LogAppendTime, CreateTime",
        "message.timestamp.before.max.ms, 3600000, 9223372036854775807"
    })
    void namesASettingThatWouldLoseOrChangeRecords(String key, String refused, String accepted) {
        assertThat(objections(3, key, refused)).singleElement().asString().contains(key);
        assertThat(objections(3, key, accepted)).isEmpty();
    }

    @Test
    void timestampsInNanosecondsNeedATopicThatTakesDatesInTheFuture() {
        Instant now = Instant.parse("2026-05-03T10:00:00Z");
        long nanos = now.toEpochMilli() * 1_000_000;
        SegmentRecord segment = SegmentRecord.builder(UUID.randomUUID(), 0, 9, LeaderEpochs.of(0, 0))
                .maxTimestampMs(nanos)
                .build();
        DeletedLog log = new DeletedLog(
                new ListedPartition(
                        new PartitionKey("c", UUID.randomUUID(), 0), "orders", 1, 0, PartitionDeletion.NONE),
                List.of(new ReconstructedLog.Slice(segment, new OffsetRange(0, 9))),
                0,
                9,
                List.of());
        TargetRules.Needs needs = TargetRules.Needs.of(1, List.of(new PartitionPlan(log, Set.of(), false, nanos)), now);
        String key = "message.timestamp.after.max.ms";

        assertThat(TargetRules.objections(topic(key, "3600000"), 1, needs))
                .singleElement()
                .asString()
                .contains(key);
        assertThat(TargetRules.objections(topic(key, "" + Long.MAX_VALUE), 1, needs))
                .isEmpty();
    }

    @Test
    void needsEveryPartition() {
        assertThat(objections(2, "retention.ms", "-1"))
                .containsExactly("it needs as many partitions as the old topic had, which is at least 3");
    }
}
