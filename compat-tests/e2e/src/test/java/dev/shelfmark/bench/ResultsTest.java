package dev.shelfmark.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

/** How the benchmark judges its measurements. */
final class ResultsTest {

    private final Results results = new Results();

    @Test
    void theMediansDecideAndAMissIsListed() {
        for (double ours : new double[] {290, 900, 280}) {
            results.sql("within the ratio", 100);
            results.shelfmark("within the ratio", ours);
        }
        results.judge("within the ratio", Target.QUERY);
        results.judge("quick anyway", List.of(49.0), List.of(1.0), Target.QUERY);
        results.under("large").judge("quadratic", List.of(1000.0), List.of(10.0), Target.LINEAR);

        assertThat(results.verdicts().lines())
                .startsWith(
                        "a guide's query against plain SQL, at most 3 times, or under 50 ms: met in 2 of 2",
                        "a guide's query at ten times the size, at most 15 times, or under 50 ms: MISSED in 1 of 1",
                        "    large: quadratic: 1000, 100 times")
                .endsWith("a restart without history against Kafka's, at most 1.05 times: not measured");
    }

    @Test
    void aRowWithoutValuesCannotBeJudged() {
        assertThatThrownBy(() -> results.judge("renamed", Target.IMPORT)).hasMessage("renamed was not measured");
    }
}
