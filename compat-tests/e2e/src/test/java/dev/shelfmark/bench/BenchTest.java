package dev.shelfmark.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.tool.support.console.OutputOption;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** The short form of {@code bin/bench} measures every row. The bench itself checks every answer; no time is judged. */
@Tag("long-commands")
final class BenchTest {

    private final Bench bench = new Bench();

    @BeforeAll
    static void skip() {
        SkippedBackEnds.abortIfNamed("postgres");
    }

    @Test
    void everyRowIsMeasured() {
        assertThat(rowsOf("--quick")).hasSize(25).noneMatch(row -> row.endsWith(","));
    }

    @Test
    void theRestartIsMeasuredWithLocalAndTieredRecords() {
        assertThat(rowsOf("--quick", "--restart"))
                .satisfiesExactly(
                        row -> assertThat(row).contains("1000 deleted: a local record"),
                        row -> assertThat(row).contains("1000 deleted: a tiered record"));
    }

    @Test
    void oneRunMeasuresEverythingThatHasATarget() {
        assertThat(String.join("\n", rowsOf("--quick", "--targets")))
                .contains(
                        "query: How much was uploaded",
                        "API: history of one segment",
                        "command: all segments as json, CPU s",
                        "command: state as csv, CPU s",
                        "import, beside Kafka's replay",
                        "import and comparison, beside Kafka's replay",
                        "0 deleted: a tiered record",
                        "command: dump",
                        "live: assess");
        assertThat(bench.results().verdicts().lines().filter(line -> !line.startsWith(" ")))
                .hasSize(Target.values().length)
                .allMatch(line -> line.matches(".*: (met|MISSED) in \\d+ of \\d+"));
    }

    @Test
    void theFleetIsMeasured() {
        assertThat(rowsOf("--quick", "--fleet"))
                .filteredOn(row -> row.contains("fleet, running"))
                .hasSize(8)
                .filteredOn(row -> row.contains("connections") || row.contains("p99"))
                .noneMatch(row -> row.endsWith(",0"));
    }

    @Test
    void theMonitorIsMeasured() {
        assertThat(rowsOf("--quick", "--monitor"))
                .hasSize(7)
                .filteredOn(row -> row.contains("statements") || row.contains("requests"))
                .noneMatch(row -> row.endsWith(",0"));
    }

    @Test
    void segmentsOfOneGibAreVerifiedInASmallHeap(@TempDir Path directory) throws IOException {
        try (JdbcCatalogue database = JdbcCatalogue.start()) {
            new Verifying(database, directory, 1 << 30).checkInOwnJvm(4, "-Xmx64m");
        }
    }

    private List<String> rowsOf(String... arguments) {
        assertThat(bench.run(arguments)).isZero();

        StringWriter csv = new StringWriter();
        bench.results()
                .print(
                        CommandLine.populateCommand(new OutputOption(), "--output=CSV", "--columns=name,shelfmark"),
                        new PrintWriter(csv));
        return csv.toString().lines().skip(1).toList();
    }
}
