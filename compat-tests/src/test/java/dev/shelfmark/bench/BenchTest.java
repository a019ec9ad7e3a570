package dev.shelfmark.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.harness.SkippedBackEnds;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The short form of {@code bin/bench} measures every row. The bench itself checks every answer; no time is judged. */
@Tag("long")
final class BenchTest {

    @BeforeAll
    static void skip() {
        SkippedBackEnds.abortIfNamed("postgres");
    }

    @Test
    void everyRowIsMeasured() {
        Bench bench = new Bench();

        assertThat(bench.run("--quick")).isZero();

        assertThat(bench.results().table().rows())
                .hasSize(17)
                .allSatisfy(
                        row -> assertThat(row.get(2)).as("Shelfmark's result").isNotNull());
    }
}
