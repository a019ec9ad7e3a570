package dev.shelfmark.tool.check.finding;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Reads from Prometheus' rules which alerts a finding fires.
 *
 * @param alerts the text of each rule, beginning with the alert's name
 */
record AlertRules(List<String> alerts) {

    private static final Path FILE = Path.of("../../distribution/observability/prometheus-alerts.yml");
    private static final Pattern SELECTOR = Pattern.compile("shelfmark_findings\\{([^}]*)}");
    private static final Pattern MATCHER = Pattern.compile("(kind|severity)(=~|!~|!=|=)\"([^\"]*)\"");
    private static final Pattern WAIT = Pattern.compile("(?m)^ +for: (\\d+)m$");

    static AlertRules read() throws IOException {
        List<String> parts = List.of(Files.readString(FILE).split("- alert: ", -1));
        return new AlertRules(parts.subList(1, parts.size()));
    }

    /** Returns each alert's name and delay, as the table of findings shows them. */
    List<String> firedBy(FindingCause cause) {
        return alerts.stream()
                .filter(alert -> SELECTOR.matcher(alert).results().anyMatch(labels -> selects(labels.group(1), cause)))
                .map(AlertRules::describe)
                .toList();
    }

    private static boolean selects(String labels, FindingCause cause) {
        return MATCHER.matcher(labels).results().allMatch(label -> {
            String value = label.group(1).equals("kind")
                    ? cause.kind().name()
                    : cause.severity().name().toLowerCase(Locale.ROOT);
            return value.matches(label.group(3)) != label.group(2).startsWith("!");
        });
    }

    private static String describe(String alert) {
        String wait = WAIT.matcher(alert)
                .results()
                .map(minutes -> " (" + minutes.group(1) + " min)")
                .findFirst()
                .orElse("");
        return "`" + alert.lines().findFirst().orElseThrow() + "`" + wait;
    }
}
