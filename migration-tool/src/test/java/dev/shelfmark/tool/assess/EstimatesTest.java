package dev.shelfmark.tool.assess;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EstimatesTest {

    /** These are the examples in docs/guides/dynamodb.md: 30 days of live segments, and 7 days of deleted ones. */
    @ParameterizedTest
    @CsvSource({"2600000, 19", "10000000, 39"})
    void monitoringTenThousandPartitionsCostsLessThanFiftyDollars(long segments, long dollars) {
        assertThat(Math.round(Estimates.monitoringDollars(10_000, segments * 37 / 30, (double) segments)))
                .isEqualTo(dollars);
    }
}
