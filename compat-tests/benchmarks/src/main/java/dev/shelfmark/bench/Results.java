package dev.shelfmark.bench;

import dev.shelfmark.tool.support.console.Column;
import dev.shelfmark.tool.support.console.OutputOption;
import java.io.PrintWriter;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The measurements, by row. Repeated measurements are reported as their median, with their lowest and highest value. */
final class Results {

    /** Shelfmark's values, and those of what it is compared with, which is either Kafka's own manager or plain SQL. */
    private record Row(String name, List<Double> kafka, List<Double> sql, List<Double> shelfmark) {
        List<Double> other() {
            return kafka.isEmpty() ? sql : kafka;
        }
    }

    private final Map<String, Row> rows;
    private final String prefix;

    Results() {
        this(new LinkedHashMap<>(), "");
    }

    private Results(Map<String, Row> rows, String prefix) {
        this.rows = rows;
        this.prefix = prefix;
    }

    /** Returns a view that adds rows to these results, with a heading before their names. */
    Results under(String heading) {
        return new Results(rows, heading + ": ");
    }

    /** Adds a value of Kafka's own manager. */
    void kafka(String row, double value) {
        add(row(row).kafka(), "Kafka", row, value);
    }

    /** Adds a value of the plain SQL that gives the same answer. */
    void sql(String row, double value) {
        add(row(row).sql(), "SQL", row, value);
    }

    /** Adds a value of Shelfmark. */
    void shelfmark(String row, double value) {
        add(row(row).shelfmark(), "Shelfmark", row, value);
    }

    private Row row(String name) {
        return rows.computeIfAbsent(
                prefix + name, full -> new Row(full, new ArrayList<>(), new ArrayList<>(), new ArrayList<>()));
    }

    /** Shows the value at once, so that it is not lost if a run of several hours fails later. */
    private void add(List<Double> side, String sideName, String row, double value) {
        side.add(value);
        Bench.step(String.format(Locale.ROOT, "%s, %s%s: %.3f", sideName, prefix, row, value));
    }

    void print(OutputOption output, PrintWriter out) {
        List<Column<Row>> columns = List.of(
                Column.of("name", Row::name),
                Column.of("kafka", row -> row.kafka().isEmpty() ? null : rounded(median(row.kafka()))),
                Column.of("sql", row -> row.sql().isEmpty() ? null : rounded(median(row.sql()))),
                Column.of("theirSpread", row -> spread(row.other())),
                Column.of("shelfmark", row -> rounded(median(row.shelfmark()))),
                Column.of("ourSpread", row -> spread(row.shelfmark())),
                Column.of("ratio", Results::ratio));
        output.print(
                columns,
                rows.values().stream().filter(row -> !row.shelfmark().isEmpty()).toList(),
                out);
    }

    private static @Nullable BigDecimal ratio(Row row) {
        return row.other().isEmpty() || median(row.other()) == 0
                ? null
                : rounded(median(row.shelfmark()) / median(row.other()));
    }

    private static double median(List<Double> values) {
        List<Double> sorted = values.stream().sorted().toList();
        return (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
    }

    private static @Nullable String spread(List<Double> values) {
        return values.size() < 2 ? null : rounded(Collections.min(values)) + " to " + rounded(Collections.max(values));
    }

    private static BigDecimal rounded(double value) {
        BigDecimal three = new BigDecimal(value).round(new MathContext(3)).stripTrailingZeros();
        return three.scale() < 0 ? three.setScale(0) : three;
    }
}
