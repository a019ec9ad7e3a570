package dev.shelfmark.tool.support.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How long a topic's settings let a closed segment wait for its upload. */
class CopyLagTest {

    @ParameterizedTest
    @CsvSource({
        // remote.copy.lag.ms, remote.copy.lag.bytes, local.retention.ms, retention.ms: expected
        "0, -1, -2, 604800000, 0",
        "3600000, -1, -2, 604800000, 3600000",
        "3600000, 1000, -2, 604800000, 3600000",
        "3600000, 0, -2, 604800000, 0",
        "-1, -1, 7200000, 604800000, 7200000",
        "-1, -1, -2, 604800000, 604800000",
        "-1, 1000, -1, -1, -1",
    })
    void ofTheSettings(String lagMs, String lagBytes, String localMs, String retentionMs, long expected) {
        assertThat(new TopicInfo(
                                "orders",
                                new Config(List.of(
                                        new ConfigEntry("remote.copy.lag.ms", lagMs),
                                        new ConfigEntry("remote.copy.lag.bytes", lagBytes),
                                        new ConfigEntry("local.retention.ms", localMs),
                                        new ConfigEntry("retention.ms", retentionMs))))
                        .copyLagMs())
                .isEqualTo(expected);
    }

    @Test
    void brokersWithoutTheSettingHaveNoCopyLag() {
        assertThat(new TopicInfo("orders", new Config(List.of(new ConfigEntry("retention.ms", "1")))).copyLagMs())
                .isZero();
    }
}
