package dev.shelfmark.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

final class GuideQueriesTest {

    /** Otherwise a new query in the guide would break the benchmark, and only a long test would notice. */
    @Test
    void eachQueryOfTheGuideHasItsOwnPlainSql() throws IOException {
        assertThat(GuideQueries.all())
                .isNotEmpty()
                .map(GuideQueries.Query::plain)
                .doesNotHaveDuplicates();
    }
}
