package dev.shelfmark.tool.check;

import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.SetMultimap;
import dev.shelfmark.tool.check.finding.Advice;
import dev.shelfmark.tool.check.finding.CheckSummary;
import dev.shelfmark.tool.check.finding.Finding;
import dev.shelfmark.tool.check.finding.FindingCause;
import dev.shelfmark.tool.check.finding.FindingType;
import dev.shelfmark.tool.check.finding.Outcome;
import dev.shelfmark.tool.support.console.Column;
import dev.shelfmark.tool.support.console.Column.Form;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.console.Table;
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
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Prints findings as a table. Unless {@code --each} is given, a partition's segments share a row if their findings have
 * the same cause and outcome. The table is followed by an explanation of each kind of finding, with advice on how to
 * repair it.
 */
public final class FindingsTable implements AutoCloseable {

    static final List<Column<Row>> COLUMNS = List.of(
            Column.of("kind", row -> row.first.kind()),
            Column.of("cluster", row -> row.first.place().clusterId()),
            Column.of("topic", row -> row.first.place().topic()),
            Column.of("topicId", row -> row.first.place().topicId(), Form.WIDE),
            Column.of("partition", row -> row.first.place().partition()),
            Column.of("segmentId", row -> row.count == 1 ? row.first.segmentId() : null, Form.NOTE),
            Column.titled("startOffset", "FROM", row -> row.first.startOffset()),
            Column.titled("endOffset", "TO", row -> row.first.endOffset()),
            Column.of("epoch", row -> row.first.epoch(), Form.WIDE),
            Column.of("count", Row::count, Form.COUNT),
            Column.of("severity", row -> row.first.cause().severity().name().toLowerCase(Locale.ROOT)),
            Column.of("result", Row::result),
            Column.of("since", row -> row.first.since(), Form.NOTE),
            Column.of("detail", Row::detail, Form.NOTE),
            Column.of("command", Row::command, Form.WIDE));

    /**
     * A group of findings with the same cause. To save memory while the table buffers its rows, we keep only the first
     * finding, with its offset range and start time extended to cover the whole group.
     */
    record Row(Finding first, int count, String result, String command) {
        String detail() {
            return (count == 1 ? "" : "for example " + first.segmentId() + ": ") + first.detail();
        }
    }

    /**
     * What findings must have in common to share a row.
     *
     * @param alone the finding itself, if it is to have a row of its own
     */
    private record RowKey(
            FindingCause cause,
            Outcome outcome,
            boolean hasAction,
            @Nullable Finding alone) {}

    /**
     * The step that comes before giving up offsets with Kafka's own tools. A group waits at a segment that cannot be read, but is
     * reset as soon as the leader answers that its offset is out of range.
     */
    private static final String GROUPS_FIRST =
            "stop each consumer group once it has read up to the lost offsets, and move it past them. A group that"
                    + " cannot get that far yet needs auto.offset.reset=none, because by default it would skip to the"
                    + " end of the log (docs/guides/repair.md#move-consumers-past-a-gap)";

    private static final String TOO_RECENT = "Some of these objects are more recent than --age, so 'shelfmark clean'"
            + " does not delete them yet. Run it once they are older, or with a lower --age and the --topic that you mean.";

    private static final int MAX_COMMANDS = 20;

    private final Table<Row> rows;
    private final boolean text;
    private final boolean rowPerSegment;
    private final boolean trustsBucket;
    private final ProgressDisplay messages;
    private final Advice advice;
    private final Map<FindingCause, Long> counts = new EnumMap<>(FindingCause.class);
    private final SetMultimap<FindingType, String> nextSteps = LinkedHashMultimap.create();
    private final SetMultimap<FindingType, String> commands = LinkedHashMultimap.create();
    private final Set<String> warnings = new TreeSet<>();
    private final List<String> resets = new ArrayList<>();
    private final List<String> logStarts = new ArrayList<>();

    FindingsTable(SessionOptions options, Advice advice, PrintWriter out, ProgressDisplay messages) {
        this.rows = options.output
                .table(COLUMNS, out)
                .sortedBy(Comparator.comparing((Row row) -> row.first.kind()).thenComparing(row -> row.first.cause()));
        this.text = options.output.isTable();
        this.rowPerSegment = options.each;
        this.trustsBucket = options.trustBucket;
        this.messages = messages;
        this.advice = advice;
    }

    /** Adds the findings of one partition, together with what the command has done about each. */
    public void add(List<Finding> findings, Function<Finding, Outcome> result) {
        Map<RowKey, List<Finding>> groups = new LinkedHashMap<>();
        for (Finding finding : findings) {
            counts.merge(finding.cause(), 1L, Long::sum);
            boolean isAlone = rowPerSegment || finding.segmentId() == null;
            RowKey key = new RowKey(
                    finding.cause(), result.apply(finding), finding.action() != null, isAlone ? finding : null);
            groups.computeIfAbsent(key, unused -> new ArrayList<>()).add(finding);
            if (movesConsumers(finding) && resets.size() < MAX_COMMANDS) {
                resets.add(command(finding));
            } else if (finding.action() instanceof Finding.MoveLogStart) {
                logStarts.add(command(finding));
            }
        }
        groups.forEach((key, same) -> print(same, key.outcome()));
    }

    private void print(List<Finding> same, Outcome result) {
        if (!result.isResolved()) {
            nextSteps.put(same.get(0).kind(), advice.nextStep(same.get(0)));
        }
        if (hasCommand(same.get(0))) {
            commands.put(same.get(0).kind(), repairCommand(same.get(0)));
            if (same.get(0).cause().remedy() == FindingCause.Remedy.CLEAN_IF_NAMED
                    && same.get(0).action() == null) {
                nextSteps.put(same.get(0).kind(), TOO_RECENT);
            }
        }
        messages.end();
        Long start = known(same, Finding::startOffset).min(Long::compare).orElse(null);
        Long end = known(same, Finding::endOffset).max(Long::compare).orElse(null);
        Instant since = known(same, Finding::since).min(Instant::compareTo).orElse(null);
        Finding widened =
                same.get(0).withOffsets(start, end, same.get(0).epoch()).withSince(since);
        rows.add(new Row(widened, same.size(), result.label(), command(widened)));
    }

    private static <T> Stream<T> known(List<Finding> findings, Function<Finding, @Nullable T> value) {
        return findings.stream().map(value).filter(Objects::nonNull);
    }

    /** The plugin takes consumers past an inner gap, but Kafka's own manager does not. */
    private boolean movesConsumers(Finding finding) {
        return finding.action() instanceof Finding.MoveConsumers
                && (finding.cause() != FindingCause.INNER_GAP || advice == Advice.WITHOUT_CATALOGUE);
    }

    /**
     * Returns the topic's name, or a placeholder if the name has unusual characters. People paste our commands into a
     * shell, and a name from the catalogue could contain anything.
     */
    private static String safeTopic(Finding finding) {
        return finding.place().topic().matches("[\\w.-]+") ? finding.place().topic() : "TOPIC";
    }

    private static String deleteRecordsCommand(Finding finding) {
        return "kafka-delete-records.sh --bootstrap-server BROKER --offset-json-file <(echo '{\"version\":1,"
                + "\"partitions\":[{\"topic\":\"" + safeTopic(finding) + "\",\"partition\":"
                + finding.place().partition() + ",\"offset\":" + (Objects.requireNonNull(finding.endOffset()) + 1)
                + "}]}')";
    }

    private String command(Finding finding) {
        String topic = safeTopic(finding);
        if (movesConsumers(finding)) {
            return "kafka-consumer-groups.sh --bootstrap-server BROKER --group GROUP --topic " + topic + ":"
                    + finding.place().partition() + " --reset-offsets --to-offset "
                    + (Objects.requireNonNull(finding.endOffset()) + 1) + " --execute";
        }
        if (finding.action() instanceof Finding.MoveLogStart) {
            return deleteRecordsCommand(finding);
        }
        return hasCommand(finding) ? repairCommand(finding) : "";
    }

    /** A bucket that this command had to be told to trust would stop a repair or a cleaning too. A restore lists none. */
    private String repairCommand(Finding finding) {
        String command = finding.cause().command().replace(" TOPIC", " " + safeTopic(finding));
        return trustsBucket && finding.cause() != FindingCause.EARLIER_LOG ? command + " --trust-bucket" : command;
    }

    /**
     * Whether to suggest a command. We suggest {@code --retire}, which discards records, only once the row can safely
     * be retired.
     */
    private boolean hasCommand(Finding finding) {
        boolean isPremature = finding.cause().remedy() == FindingCause.Remedy.RETIRE && finding.action() == null;
        return !isPremature
                && !finding.isDamagedDuplicate()
                && !advice.command(finding.cause()).isEmpty();
    }

    /** The number of findings so far, by cause. */
    public Map<FindingCause, Long> counts() {
        return counts;
    }

    /** Marks the table as complete, and collects the summaries' warnings. Call this after adding the last finding. */
    public void complete(List<CheckSummary> summaries) {
        summaries.forEach(summary -> warnings.addAll(summary.warnings()));
        if (!text || rows.rows() > 0) {
            rows.complete();
        }
    }

    @Override
    public void close() {
        rows.close();
        counts.keySet().stream().map(FindingCause::kind).distinct().sorted().forEach(this::explain);
        if (!logStarts.isEmpty()) {
            messages.line("To give up the offsets that the leaders cannot find, first " + GROUPS_FIRST
                    + ". Then run the following, which cannot be undone:");
            logStarts.forEach(command -> messages.line("    " + command));
        }
        if (!resets.isEmpty()) {
            messages.line("If a gap cannot be filled, make sure that a real consumer fails there, and look for the"
                    + " missing records on the followers' disks, which this command cannot see. Then "
                    + GROUPS_FIRST
                    + ". These commands move a consumer group (--wide shows all of them). A Streams group needs"
                    + " kafka-streams-groups.sh with --input-topic instead, and a share group kafka-share-groups.sh:");
            resets.forEach(command -> messages.line("    " + command));
        }
        warnings.forEach(warning -> messages.warning(warning));
    }

    /** Prints what a kind of finding means, and what to do about it. */
    private void explain(FindingType kind) {
        long count = kind.causes().stream()
                .mapToLong(cause -> counts.getOrDefault(cause, 0L))
                .sum();
        messages.line(Formats.count(count) + " x " + kind + ": " + advice.meaning(kind));
        if (nextSteps.containsKey(kind)) {
            nextSteps.get(kind).forEach(step -> messages.paragraph("    ", step));
            commands.get(kind).stream()
                    .limit(MAX_COMMANDS)
                    .forEach(command -> messages.line("    command: " + command));
        }
    }
}
