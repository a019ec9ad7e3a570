package dev.shelfmark.tool.check;

import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Writes the findings of a completed check for the textfile collector of Prometheus' node exporter. */
final class CheckMetrics {

    private static final String SUFFIX = ".prom";

    private static final String COMPLETED = "shelfmark_check_completed_timestamp_seconds";
    private static final String QUICK = "scope=\"quick\"";
    private static final String FULL = "scope=\"full\"";
    private static final String PARTIAL = "# This check has left out some topics, partitions or kinds of findings.";

    private final ResultFile file;

    /**
     * The label that separates the series of quick and full checks, so that a quick check never clears the findings of
     * a full check.
     */
    private final String scope;

    private final boolean partial;

    /** The number of findings for each set of labels. */
    private final Map<String, Long> counts = new TreeMap<>();

    /** When the oldest finding began, in seconds since 1970, for each set of labels. */
    private final Map<String, Long> oldest = new TreeMap<>();

    /**
     * Makes sure that the file can be used, so that a mistake is reported before the check begins.
     *
     * @param partial whether the check leaves out some topics, partitions or kinds of findings
     * @throws CommandException if the collector would ignore a file of this name, if the file cannot be read or
     *     written, or if we would erase the metrics of a different check. Quick and full checks cannot share a file,
     *     and a partial check cannot replace the metrics of a check that left nothing out
     */
    CheckMetrics(Path file, boolean quick, boolean partial) {
        if (!file.toString().endsWith(SUFFIX)) {
            throw CommandException.usage("--metrics: the name of " + file + " must end in " + SUFFIX
                    + ", or node exporter would ignore the file");
        }
        this.file = new ResultFile("--metrics", file);
        this.scope = quick ? QUICK : FULL;
        this.partial = partial;
        List<String> earlier = linesOf(file);
        // Up to 0.4.0, the completion metric had no label, and the file did not say whether its check was partial.
        String completion = earlier.stream()
                .filter(line -> line.startsWith(COMPLETED))
                .findFirst()
                .orElse(null);
        if (completion != null && completion.contains(QUICK) != quick) {
            throw wouldErase(file, quick ? "a full check" : "a quick check", "Give each of the two its own file");
        }
        if (completion != null && completion.contains(scope) && partial && !earlier.contains(PARTIAL)) {
            throw wouldErase(
                    file,
                    "a check without --only, --topic and --partition",
                    "Leave out --metrics, or delete the file if you no longer run that check");
        }
    }

    private static CommandException wouldErase(Path file, String otherCheck, String advice) {
        return CommandException.usage("--metrics: " + file + " has the metrics of " + otherCheck
                + ", whose findings this check would erase. " + advice);
    }

    private static List<String> linesOf(Path file) {
        try {
            return Files.exists(file) ? Files.readAllLines(file, StandardCharsets.ISO_8859_1) : List.of();
        } catch (IOException e) {
            throw CommandException.usage("--metrics: cannot read " + file + ": " + FileErrors.reason(e), e);
        }
    }

    void add(Finding finding) {
        String cluster = escaped(finding.place().clusterId());
        String severity = finding.cause().severity().name().toLowerCase(Locale.ROOT);
        String labels =
                "{cluster=\"%s\",kind=\"%s\",severity=\"%s\",%s}".formatted(cluster, finding.kind(), severity, scope);
        counts.merge(labels, 1L, Long::sum);
        Instant since = finding.since();
        if (since != null) {
            oldest.merge(labels, since.getEpochSecond(), Math::min);
        }
    }

    void write(Instant completed) {
        Map<String, Long> ended = Map.of("{" + scope + "}", completed.getEpochSecond());
        Map<String, Long> total =
                Map.of("{" + scope + "}", counts.values().stream().reduce(0L, Long::sum));
        String text = (partial ? PARTIAL + "\n" : "")
                + gauge(COMPLETED, "When the last complete check ended.", ended)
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
