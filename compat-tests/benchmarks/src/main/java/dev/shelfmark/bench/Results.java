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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The measurements, by row. Repeated measurements are reported as their median, with their lowest and highest value. */
final class Results {

    /**
     * Shelfmark's values, and those of what it is compared with, which is Kafka's own manager, plain SQL, or a baseline
     * that the name describes.
     */
    private record Row(
            String name,
            List<Double> kafka,
            List<Double> sql,
            List<Double> baseline,
            List<Double> shelfmark,
            @Nullable Target target) {

        List<Double> other() {
            return Stream.of(kafka, sql, baseline).flatMap(List::stream).toList();
        }

        boolean meets(Target wanted) {
            return wanted.isMet(median(shelfmark), other().isEmpty() ? 0 : median(other()));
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
                prefix + name,
                full -> new Row(full, new ArrayList<>(), new ArrayList<>(), List.of(), new ArrayList<>(), null));
    }

    /** Returns Shelfmark's values so far, and fails if there are none, so that no target goes unjudged. */
    List<Double> values(String row) {
        List<Double> values = List.copyOf(row(row).shelfmark());
        if (values.isEmpty()) {
            throw new IllegalStateException(prefix + row + " was not measured");
        }
        return values;
    }

    /** Gives a target to a row whose rounds are complete. A miss is only reported. */
    void judge(String name, Target target) {
        Row row = row(name);
        judge(new Row(row.name(), row.kafka(), row.sql(), List.of(), values(name), target), target);
    }

    /** Adds a row with a target, which compares two series of Shelfmark's own values. */
    void judge(String name, List<Double> ours, List<Double> baseline, Target target) {
        judge(new Row(prefix + name, List.of(), List.of(), baseline, ours, target), target);
    }

    private void judge(Row row, Target target) {
        rows.put(row.name(), row);
        Bench.step((row.meets(target) ? "met, " : "MISSED, ") + describe(row) + "; the target is " + target.limit);
    }

    private static String describe(Row row) {
        BigDecimal ratio = ratio(row);
        return row.name() + ": " + rounded(median(row.shelfmark())) + (ratio == null ? "" : ", " + ratio + " times");
    }

    /** Says of each target in how many rows it is met, and lists the others. */
    String verdicts() {
        StringBuilder text = new StringBuilder();
        for (Target target : Target.values()) {
            List<Row> judged =
                    rows.values().stream().filter(row -> row.target() == target).toList();
            List<Row> missed = judged.stream().filter(row -> !row.meets(target)).toList();
            String verdict = missed.isEmpty() ? "met in " + judged.size() : "MISSED in " + missed.size();
            text.append(target.subject + ", " + target.limit + ": ")
                    .append(judged.isEmpty() ? "not measured\n" : verdict + " of " + judged.size() + "\n");
            missed.forEach(row -> text.append("    " + describe(row) + "\n"));
        }
        return text.toString();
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
                Column.of("baseline", row -> row.baseline().isEmpty() ? null : rounded(median(row.baseline()))),
                Column.of("theirSpread", row -> spread(row.other())),
                Column.of("shelfmark", row -> rounded(median(row.shelfmark()))),
                Column.of("ourSpread", row -> spread(row.shelfmark())),
                Column.of("ratio", Results::ratio),
                Column.of("target", row -> row.target() == null ? null : row.target().limit),
                Column.of("met", row -> row.target() == null ? null : row.meets(row.target())));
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
