package dev.shelfmark.tool.restore.topic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which topics may take old records. */
final class TargetRulesTest {

    private static final TargetRules.Needs NEEDS = new TargetRules.Needs(3, Duration.ofDays(6), 1_000);

    private static List<String> objections(int partitions, String key, String value) {
        return TargetRules.objections(
                new TopicInfo("new", new Config(List.of(new ConfigEntry(key, value)))), partitions, NEEDS);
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
    void needsEveryPartition() {
        assertThat(objections(2, "retention.ms", "-1")).containsExactly("it needs at least 3 partitions");
    }
}
