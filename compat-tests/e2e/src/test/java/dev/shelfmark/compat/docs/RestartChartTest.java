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
 * The README's chart and its figures for the heap show one saved output of {@code bin/bench --restart --output json}.
 * After a new run, {@code -Dshelfmark.docs=write} draws the chart again.
 */
final class RestartChartTest {
    private static final Path IMAGES = Checkout.root().resolve("docs/images");
    private static final Pattern ROW =
            Pattern.compile("restart, .*, (\\d+) deleted: a tiered record of each partition, s");

    private static final int LEFT = 170;
    private static final int LONGEST_BAR = 400;
    private static final int TOP = 72;
    private static final int GROUP_HEIGHT = 56;
    private static final String KAFKA = "#8c959f";
    private static final String SHELFMARK = "#0969da";

    private record Start(long deleted, double kafkaSeconds, double shelfmarkSeconds) {}

    @Test
    void theChartShowsTheSavedResults() throws IOException {
        String chart = draw(starts());
        Path file = IMAGES.resolve("restart.svg");
        if ("write".equals(System.getProperty("shelfmark.docs"))) {
            Files.writeString(file, chart);
        }

        assertThat(Files.readString(file))
                .as("-Dshelfmark.docs=write draws the chart again")
                .isEqualTo(chart);
    }

    @Test
    void theReadmeQuotesTheHeapOfTheSameRun() throws IOException {
        String readme = Pages.read(Pages.ROOT.resolve("README.md"));

        assertThat(results())
                .filteredOn(row -> row.get("name").asText().endsWith("heap per segment, bytes"))
                .singleElement()
                .satisfies(heap -> assertThat(readme)
                        .contains(
                                format("%.0f bytes", heap.get("kafka").asDouble()),
                                format("%.0f bytes", heap.get("shelfmark").asDouble())));
    }

    private static JsonNode results() throws IOException {
        return Json.MAPPER.readTree(IMAGES.resolve("restart.json").toFile());
    }

    private static List<Start> starts() throws IOException {
        List<Start> starts = new ArrayList<>();
        for (JsonNode row : results()) {
            Matcher name = ROW.matcher(row.get("name").asText());
            if (name.matches()) {
                starts.add(new Start(
                        Long.parseLong(name.group(1)),
                        row.get("kafka").asDouble(),
                        row.get("shelfmark").asDouble()));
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
        String title = "From a broker's start until a waiting consumer has its tiered records";
        int height = TOP + GROUP_HEIGHT * starts.size();
        StringBuilder svg = new StringBuilder(format(
                "<svg xmlns='http://www.w3.org/2000/svg' width='640' height='%d' viewBox='0 0 640 %d'"
                        + " font-family='sans-serif' font-size='14' fill='#1f2328'>\n",
                height, height));
        svg.append(format("<title>%s</title>\n<rect width='640' height='%d' fill='#ffffff'/>\n", title, height));
        svg.append(format("<text x='16' y='26' font-weight='bold'>%s</text>\n", title));
        svg.append(bar(LEFT, 40, 18, KAFKA, "Kafka's own manager"))
                .append(bar(LEFT + 190, 40, 18, SHELFMARK, "Shelfmark"));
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
