package dev.shelfmark.compat.broker.assumptions;

import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * What we assume about Kafka's brokers, on one cluster of each supported release. {@code -Dcompat.kafka.versions=4.0.2}
 * names other releases. docs/design/kafka-assumptions.md says which scenario tests which assumption.
 */
@Tag("long-kafka")
public @Order(1) // It takes longest, and would otherwise run on its own at the end.
@Timeout(600) @ParameterizedClass(name = "{0}") @MethodSource("clusters") @Execution(ExecutionMode.CONCURRENT) final
class KafkaVersionsBrokerTest {
    private static final String SUPPORTED = "3.9.2,4.0.2,4.1.2,4.2.2,4.3.2,4.4.0";

    private final ClusterUnderTest shared;

    KafkaVersionsBrokerTest(ClusterUnderTest shared) {
        this.shared = shared;
    }

    @BeforeAll
    static void skip() {
        SkippedBackEnds.abortIfNamed("postgres");
    }

    static Stream<ClusterUnderTest> clusters() {
        return kafkas().map(ClusterUnderTest::withThePlugin);
    }

    static Stream<KafkaDistribution> kafkas() {
        return namedOr(SUPPORTED);
    }

    /** Returns the directory or the releases that a system property names, or else these releases. */
    public static Stream<KafkaDistribution> namedOr(String versions) {
        return System.getProperty(KafkaDistribution.DIRECTORY_PROPERTY) != null
                ? Stream.of(KafkaDistribution.locate())
                : Stream.of(System.getProperty("compat.kafka.versions", versions)
                                .split(",", -1))
                        .map(KafkaDistribution::release);
    }

    @Nested
    @Order(1)
    class Everyday extends EverydayScenarios {
        Everyday() {
            super(KafkaVersionsBrokerTest.this.shared);
        }
    }

    @Nested
    @Order(2)
    class Errors extends ErrorScenarios {
        Errors() {
            super(KafkaVersionsBrokerTest.this.shared);
        }
    }

    @Nested
    @Order(3)
    class Tasks extends TaskScenarios {
        Tasks() {
            super(KafkaVersionsBrokerTest.this.shared);
        }
    }

    @Nested
    @Order(4)
    class FilesAndMetrics extends FileScenarios {
        FilesAndMetrics() {
            super(KafkaVersionsBrokerTest.this.shared);
        }
    }

    @Nested
    @Order(5)
    class Joins extends JoinScenarios {
        Joins() {
            super(KafkaVersionsBrokerTest.this.shared);
        }
    }

    @Nested
    @Order(6)
    class Gaps extends GapScenarios {
        Gaps() {
            super(KafkaVersionsBrokerTest.this.shared);
        }
    }

    @Nested
    @Order(7)
    class Followers extends FollowerScenarios {
        Followers() {
            super(KafkaVersionsBrokerTest.this.shared);
        }
    }

    /** These come late, because they also examine the calls of the scenarios before them. */
    @Nested
    @Order(8)
    class Threads extends ThreadScenarios {
        Threads() {
            super(KafkaVersionsBrokerTest.this.shared);
        }
    }

    @Nested
    @Order(9)
    class StartAndStop extends StartAndStopScenarios {
        StartAndStop() {
            super(KafkaVersionsBrokerTest.this.shared);
        }
    }
}
