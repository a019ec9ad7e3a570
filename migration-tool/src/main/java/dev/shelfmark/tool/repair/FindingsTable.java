package dev.shelfmark.tool.repair;

import dev.shelfmark.tool.cli.console.Column;
import dev.shelfmark.tool.cli.console.Human;
import dev.shelfmark.tool.cli.console.OutputOption;
import dev.shelfmark.tool.cli.console.ProgressDisplay;
import dev.shelfmark.tool.cli.console.RowWriter;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;

/** Prints findings, one row for each cause in a partition, and then for each kind what it means and what mends it. */
final class FindingsTable implements AutoCloseable {

    static final List<Column> COLUMNS = List.of(
            Column.of("kind"),
            Column.of("cluster"),
            Column.of("topic"),
            Column.of("topicId").onlyWide(),
            Column.of("partition"),
            Column.note("segmentId"),
            Column.of("startOffset").titled("FROM"),
            Column.of("endOffset").titled("TO"),
            Column.of("epoch").onlyWide(),
            Column.count("count"),
            Column.of("severity"),
            Column.of("result"),
            Column.note("since"),
            Column.note("detail"),
            Column.of("command").onlyWide());

    private static final int MAX_RESETS = 20;

    private final RowWriter rows;
    private final boolean text;
    private final boolean each;
    private final ProgressDisplay messages;
    private final Map<Kind, Long> counts = new EnumMap<>(Kind.class);
    private final List<String> resets = new ArrayList<>();

    /** @param each whether every segment gets a row of its own */
    FindingsTable(OutputOption output, PrintWriter out, boolean each, ProgressDisplay messages) {
        this.rows = output.rows(out, COLUMNS)
                .sortedBy(Comparator.comparing(row -> (Kind) Objects.requireNonNull(row.get(0))));
        this.text = output.isTable();
        this.each = each;
        this.messages = messages;
    }

    /** @param result says in a word or two what became of a finding */
    void add(List<Finding> findings, Function<Finding, String> result) {
        Map<Object, List<Finding>> causes = new LinkedHashMap<>();
        for (Finding finding : findings) {
            counts.merge(finding.kind(), 1L, Long::sum);
            Object cause = each || finding.segmentId() == null
                    ? finding
                    : List.of(finding.kind(), result.apply(finding), finding.action() == null);
            causes.computeIfAbsent(cause, unused -> new ArrayList<>()).add(finding);
            if (isGap(finding) && resets.size() < MAX_RESETS) {
                resets.add(command(finding));
            }
        }
        causes.values().forEach(same -> print(same, result.apply(same.get(0))));
    }

    private void print(List<Finding> same, String result) {
        Finding first = same.get(0);
        messages.end();
        rows.row(
                first.kind(),
                first.place().clusterId(),
                first.place().topic(),
                first.place().topicId(),
                first.place().partition(),
                same.size() == 1 ? first.segmentId() : null,
                same.stream()
                        .map(Finding::startOffset)
                        .filter(Objects::nonNull)
                        .min(Long::compare)
                        .orElse(null),
                same.stream()
                        .map(Finding::endOffset)
                        .filter(Objects::nonNull)
                        .max(Long::compare)
                        .orElse(null),
                first.epoch(),
                same.size(),
                first.kind().severity().name().toLowerCase(Locale.ROOT),
                result,
                same.stream()
                        .map(Finding::since)
                        .filter(Objects::nonNull)
                        .min(Instant::compareTo)
                        .orElse(null),
                same.size() == 1 ? first.detail() : "for example " + first.segmentId() + ": " + first.detail(),
                command(first));
    }

    private static boolean isGap(Finding finding) {
        return finding.kind() == Kind.GAP || finding.kind() == Kind.NOT_COVERED;
    }

    private static String command(Finding finding) {
        // People paste this into a shell, and a name from the catalogue can be anything.
        String topic =
                finding.place().topic().matches("[\\w.-]+") ? finding.place().topic() : "TOPIC";
        if (isGap(finding)) {
            return "kafka-consumer-groups.sh --bootstrap-server BROKER --group GROUP --topic " + topic + ":"
                    + finding.place().partition() + " --reset-offsets --to-offset "
                    + (Objects.requireNonNull(finding.endOffset()) + 1) + " --execute";
        }
        return finding.kind().command().replace(" TOPIC", " " + topic);
    }

    /** The number of findings so far, by kind. */
    Map<Kind, Long> counts() {
        return counts;
    }

    /** Says that every finding was added. */
    void complete() {
        if (text && rows.rows() == 0) {
            rows.abandon();
        }
        rows.complete();
    }

    @Override
    public void close() {
        rows.close();
        counts.forEach((kind, count) -> {
            messages.line(Human.count(count) + " x " + kind + ": " + kind.meaning());
            messages.line("    " + (kind.command().isEmpty() ? "" : kind.command() + ": ") + kind.advice());
        });
        if (!resets.isEmpty()) {
            messages.line(
                    "If a gap stays, stop each consumer group that has reached it, and move it on (--wide shows all commands):");
            resets.forEach(command -> messages.line("    " + command));
        }
    }
}
