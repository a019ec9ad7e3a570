package dev.shelfmark.bench;

import dev.shelfmark.tool.cli.console.Column;
import dev.shelfmark.tool.cli.console.Table;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The measurements, by row. Repeated measurements are reported as their median. */
final class Results {

    private final Map<String, List<Double>> kafka = new LinkedHashMap<>();
    private final Map<String, List<Double>> shelfmark = new LinkedHashMap<>();

    /** Adds a value of Kafka's default. */
    void kafka(String row, double value) {
        kafka.computeIfAbsent(row, unused -> new ArrayList<>()).add(value);
    }

    /** Adds a value of Shelfmark. */
    void shelfmark(String row, double value) {
        shelfmark.computeIfAbsent(row, unused -> new ArrayList<>()).add(value);
    }

    Table table() {
        Table table =
                new Table(List.of(Column.of("name"), Column.of("kafka"), Column.of("shelfmark"), Column.of("ratio")));
        shelfmark.forEach((row, values) -> {
            double ours = median(values);
            List<Double> theirs = kafka.get(row);
            table.row(new @Nullable Object[] {
                row,
                theirs == null ? null : rounded(median(theirs)),
                rounded(ours),
                theirs == null ? null : rounded(ours / median(theirs))
            });
        });
        return table;
    }

    private static double median(List<Double> values) {
        return values.stream().sorted().toList().get(values.size() / 2);
    }

    private static BigDecimal rounded(double value) {
        BigDecimal three = new BigDecimal(value).round(new MathContext(3)).stripTrailingZeros();
        return three.scale() < 0 ? three.setScale(0) : three;
    }
}
