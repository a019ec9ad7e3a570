package dev.shelfmark.plugin.broker;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class KafkaVersionTest {

    @ParameterizedTest
    @ValueSource(strings = {"3.9.0", "4.0.2", "4.3.1", "4.4.12"})
    void everyPatchLevelOfATestedReleaseCounts(String version) {
        assertThat(new KafkaVersion(version).untestedNote()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.8.1", "4.5.0", "4.40.0", "5.0.0", "4.4.0-SNAPSHOT", "7.9.0-ccs", "unknown"})
    void otherVersionsAreNamed(String version) {
        assertThat(new KafkaVersion(version).untestedNote().orElseThrow())
                .contains(version, "3.9 to 4.4", "bin/test-kafka");
    }

    /** Fails when the build moves to a new Kafka, until that release is listed as tested. */
    @Test
    void theVersionOfTheBuildIsTested() {
        assertThat(KafkaVersion.ofThisBroker().untestedNote()).isEmpty();
    }
}
