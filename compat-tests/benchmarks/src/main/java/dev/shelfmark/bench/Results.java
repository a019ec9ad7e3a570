package dev.shelfmark.bench;

import dev.shelfmark.tool.support.console.Column;
import dev.shelfmark.tool.support.console.OutputOption;
import java.io.PrintWriter;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The measurements, by row. Repeated measurements are reported as their median. */
final class Results {

    private final Map<String, List<Double>> kafka;
    private final Map<String, List<Double>> shelfmark;
    private final String prefix;

    Results() {
        this(new LinkedHashMap<>(), new LinkedHashMap<>(), "");
    }

    private Results(Map<String, List<Double>> kafka, Map<String, List<Double>> shelfmark, String prefix) {
        this.kafka = kafka;
        this.shelfmark = shelfmark;
        this.prefix = prefix;
    }

    /** Returns a view that adds rows to these results, with a heading before their names. */
    Results under(String heading) {
        return new Results(kafka, shelfmark, heading + ": ");
    }

    /** Adds a value of Kafka's own manager. */
    void kafka(String row, double value) {
        add(kafka, "Kafka", row, value);
    }

    /** Adds a value of Shelfmark. */
    void shelfmark(String row, double value) {
        add(shelfmark, "Shelfmark", row, value);
    }

    /** Shows the value at once, so that it is not lost if a run of several hours fails later. */
    private void add(Map<String, List<Double>> side, String sideName, String row, double value) {
        side.computeIfAbsent(prefix + row, unused -> new ArrayList<>()).add(value);
        Bench.step(String.format(Locale.ROOT, "%s, %s%s: %.3f", sideName, prefix, row, value));
    }

    void print(OutputOption output, PrintWriter out) {
        List<Column<String>> columns = List.of(
                Column.of("name", row -> row),
                Column.of("kafka", row -> kafka.containsKey(row) ? rounded(median(kafka, row)) : null),
                Column.of("shelfmark", row -> rounded(median(shelfmark, row))),
                Column.of(
                        "ratio",
                        row -> kafka.containsKey(row) ? rounded(median(shelfmark, row) / median(kafka, row)) : null));
        output.print(columns, List.copyOf(shelfmark.keySet()), out);
    }

    private static double median(Map<String, List<Double>> side, String row) {
        List<Double> values = side.getOrDefault(row, List.of());
        return values.stream().sorted().toList().get(values.size() / 2);
    }

    private static BigDecimal rounded(double value) {
        BigDecimal three = new BigDecimal(value).round(new MathContext(3)).stripTrailingZeros();
        return three.scale() < 0 ? three.setScale(0) : three;
    }
}
