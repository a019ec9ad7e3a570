package dev.shelfmark.compat.docs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.tool.support.console.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * The chart in performance.md and the README's row show the saved output of {@code bin/bench --shape aged --output json}.
 * After a new run, {@code -Dshelfmark.docs=write} draws the chart again.
 */
final class AgedChartTest {
    private static final Path IMAGES = Checkout.root().resolve("docs/images");
    private static final Pattern ROW = Pattern.compile(
            "aged, (\\d+) live and (\\d+) deleted: from opening the manager until every partition answers, ms");

    private static final int LEFT = 170;
    private static final int LONGEST_BAR = 400;
    private static final int TOP = 72;
    private static final int GROUP_HEIGHT = 56;
    private static final String KAFKA = "#8c959f";
    private static final String SHELFMARK = "#0969da";

    private record Start(long live, long deleted, double kafkaSeconds, double shelfmarkSeconds) {}

    @Test
    void theChartShowsTheSavedResults() throws IOException {
        String chart = draw(starts());
        Path file = IMAGES.resolve("aged.svg");
        if ("write".equals(System.getProperty("shelfmark.docs"))) {
            Files.writeString(file, chart);
        }

        assertThat(Files.readString(file))
                .as("-Dshelfmark.docs=write draws the chart again")
                .isEqualTo(chart);
    }

    @Test
    void theReadmeQuotesTheLongestHistory() throws IOException {
        Start oldest = starts().get(2);

        assertThat(Files.readString(Checkout.root().resolve("README.md")))
                .contains(format("| %.1f s | **%.1f s** |", oldest.kafkaSeconds(), oldest.shelfmarkSeconds()));
    }

    private static List<Start> starts() throws IOException {
        List<Start> starts = new ArrayList<>();
        for (JsonNode row : Json.MAPPER.readTree(IMAGES.resolve("aged.json").toFile())) {
            Matcher name = ROW.matcher(row.get("name").asText());
            if (name.matches()) {
                starts.add(new Start(
                        Long.parseLong(name.group(1)),
                        Long.parseLong(name.group(2)),
                        row.get("kafka").asDouble() / 1000,
                        row.get("shelfmark").asDouble() / 1000));
            }
        }
        assertThat(starts).hasSize(3);
        return starts;
    }

    private static String draw(List<Start> starts) {
        double longest = starts.stream()
                .mapToDouble(start -> Math.max(start.kafkaSeconds(), start.shelfmarkSeconds()))
                .max()
                .orElseThrow();
        String title = format(
                "Time until every partition answers, with %,d live segments",
                starts.get(0).live());
        int height = TOP + GROUP_HEIGHT * starts.size();
        StringBuilder svg = new StringBuilder(format(
                "<svg xmlns='http://www.w3.org/2000/svg' width='640' height='%d' viewBox='0 0 640 %d'"
                        + " font-family='sans-serif' font-size='14' fill='#1f2328'>\n",
                height, height));
        svg.append(format("<title>%s</title>\n<rect width='640' height='%d' fill='#ffffff'/>\n", title, height));
        svg.append(format("<text x='16' y='26' font-weight='bold'>%s</text>\n", title));
        svg.append(bar(LEFT, 40, 18, KAFKA, "Kafka's default")).append(bar(LEFT + 160, 40, 18, SHELFMARK, "Shelfmark"));
        int y = TOP;
        for (Start start : starts) {
            String history = start.deleted() == 0 ? "no history" : format("%,d deleted", start.deleted());
            svg.append(format("<text x='%d' y='%d' text-anchor='end'>%s</text>\n", LEFT - 12, y + 24, history));
            svg.append(timeBar(y, start.kafkaSeconds(), longest, KAFKA));
            svg.append(timeBar(y + 20, start.shelfmarkSeconds(), longest, SHELFMARK));
            y += GROUP_HEIGHT;
        }
        return svg.append("</svg>\n").toString();
    }

    private static String timeBar(int y, double seconds, double longest, String colour) {
        return bar(LEFT, y, Math.round(LONGEST_BAR * seconds / longest), colour, format("%.1f s", seconds));
    }

    private static String bar(int x, int y, long width, String colour, String label) {
        return format(
                "<rect x='%d' y='%d' width='%d' height='18' fill='%s'/><text x='%d' y='%d'>%s</text>\n",
                x, y, width, colour, x + width + 6, y + 14, label);
    }

    private static String format(String template, Object... values) {
        return String.format(Locale.ROOT, template, values);
    }
}
