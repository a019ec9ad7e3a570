package dev.shelfmark.tool.support.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.support.console.Column.Form;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class AlignedTextTest {

    private static final List<Column<Object[]>> COLUMNS = List.of(
            Column.of("cluster", row -> row[0], Form.GROUP),
            Column.of("topic", row -> row[1]),
            Column.of("segments", row -> row[2], Form.COUNT),
            Column.titled("bytes", "SIZE", row -> row[3], Form.BYTES),
            Column.of("at", row -> row[4], Form.TIME),
            Column.titled("leaseMs", "LEASE", row -> row[5], Form.DURATION),
            Column.of("secret", row -> row[6], Form.WIDE),
            Column.of("note", row -> row[7], Form.NOTE));

    private static String print(OutputOption options, Object[]... rows) {
        StringWriter out = new StringWriter();
        options.print(COLUMNS, List.of(rows), new PrintWriter(out));
        return out.toString();
    }

    private static Object[] row(String cluster, String topic, long segments, String note) {
        return new Object[] {
            cluster, topic, segments, segments * 1536, Instant.EPOCH.plusSeconds(segments), 305_000L, "hidden", note
        };
    }

    @Test
    void textHasUnitsAndEachSharedValueOnce() {
        assertThat(print(new OutputOption(), row("one", "orders", 1_954, "a b"), row("one", "payments", 2, "")))
                .isEqualToIgnoringNewLines("""
                cluster: one   lease: 5 min 5 s
                TOPIC     SEGMENTS     SIZE  AT (UTC)
                orders       1,954  2.9 MiB  1970-01-01 00:32:34
                    note: a b
                payments         2  3.0 KiB  1970-01-01 00:00:02
                """);
    }

    @Test
    void anotherGroupBeginsAnotherSection() {
        assertThat(print(new OutputOption(), row("one", "orders", 1, ""), row("two", "orders", 1, ""))
                        .lines())
                .filteredOn(line -> line.startsWith("cluster: "))
                .containsExactly("cluster: one", "cluster: two");
    }

    @Test
    void laterRowsThatDifferBeginAnotherSection() {
        Object[][] rows = new Object[1_001][];
        for (int i = 0; i < rows.length; i++) {
            rows[i] = row("one", i == 1_000 ? "payments" : "orders", i, "");
        }
        assertThat(print(new OutputOption(), rows).lines())
                .filteredOn(line -> line.contains("topic: ") || line.contains("payments"))
                .satisfiesExactly(
                        line -> assertThat(line).contains("topic: orders"),
                        line -> assertThat(line).startsWith("payments"));
    }

    @Test
    void wideOutputHasAllColumnsOnOneLine() {
        assertThat(print(
                        CommandLine.populateCommand(new OutputOption(), "--output=TABLE", "--wide"),
                        row("one", "orders", 1_954, "a b")))
                .isEqualToIgnoringNewLines("""
                CLUSTER  TOPIC   SEGMENTS     SIZE  AT (UTC)                 LEASE  SECRET  NOTE
                one      orders     1,954  2.9 MiB  1970-01-01 00:32:34  5 min 5 s  hidden  a b
                """);
    }

    @Test
    void notesAreWrappedAndNothingIsCut() {
        String topic = "a".repeat(200);
        String out = print(new OutputOption(), row("one", topic, 1, "word ".repeat(100)), row("one", "b", 2, ""));
        assertThat(out).contains(topic);
        assertThat(out.lines().filter(line -> line.contains("word"))).hasSize(5).allMatch(line -> line.length() <= 120);
    }
}
