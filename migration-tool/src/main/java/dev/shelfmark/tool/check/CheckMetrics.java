package dev.shelfmark.tool.check;

import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.failure.CommandException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Writes the findings of a completed check for the textfile collector of Prometheus' node exporter. */
final class CheckMetrics {

    private static final String SUFFIX = ".prom";

    private final ResultFile file;

    /** The number of findings for each set of labels. */
    private final Map<String, Long> counts = new TreeMap<>();

    /** When the oldest finding began, in seconds since 1970, for each set of labels. */
    private final Map<String, Long> oldest = new TreeMap<>();

    /**
     * Creates metrics that go to a file.
     *
     * @throws CommandException if the collector would ignore a file of this name, or if the file cannot be written
     */
    CheckMetrics(Path file) {
        if (!file.toString().endsWith(SUFFIX)) {
            throw CommandException.usage("--metrics: the name of " + file + " must end in " + SUFFIX
                    + ", or node exporter would ignore the file");
        }
        this.file = new ResultFile("--metrics", file);
    }

    void add(Finding finding) {
        String cluster = escaped(finding.place().clusterId());
        String severity = finding.cause().severity().name().toLowerCase(Locale.ROOT);
        String labels = "{cluster=\"%s\",kind=\"%s\",severity=\"%s\"}".formatted(cluster, finding.kind(), severity);
        counts.merge(labels, 1L, Long::sum);
        Instant since = finding.since();
        if (since != null) {
            oldest.merge(labels, since.getEpochSecond(), Math::min);
        }
    }

    /**
     * Writes the metrics file.
     *
     * @param completed when the check ended
     */
    void write(Instant completed) {
        Map<String, Long> ended = Map.of("", completed.getEpochSecond());
        Map<String, Long> total = Map.of("", counts.values().stream().reduce(0L, Long::sum));
        String text = gauge("shelfmark_check_completed_timestamp_seconds", "When the last complete check ended.", ended)
                + gauge("shelfmark_check_findings", "Findings of the last check.", total)
                + gauge(
                        "shelfmark_findings",
                        "Findings of the last check, by kind. Kinds without findings are omitted.",
                        counts)
                + gauge(
                        "shelfmark_oldest_finding_timestamp_seconds",
                        "When the oldest finding of each kind began.",
                        oldest);
        file.write(out -> out.write(text.getBytes(StandardCharsets.UTF_8)));
    }

    private static String gauge(String name, String help, Map<String, Long> samples) {
        StringBuilder text = new StringBuilder("# HELP " + name + " " + help + "\n# TYPE " + name + " gauge\n");
        samples.forEach((labels, value) -> text.append(name + labels + " " + value + "\n"));
        return text.toString();
    }

    private static String escaped(String label) {
        return label.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    }
}
