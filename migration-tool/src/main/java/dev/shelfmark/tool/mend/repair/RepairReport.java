package dev.shelfmark.tool.mend.repair;

import dev.shelfmark.store.TextualId;
import dev.shelfmark.tool.cli.console.OutputFormat;
import dev.shelfmark.tool.cli.console.ProgressDisplay;
import dev.shelfmark.tool.cli.console.RowWriter;
import dev.shelfmark.tool.mend.repair.plan.RepairAction;
import dev.shelfmark.tool.mend.repair.plan.RepairItem;
import dev.shelfmark.tool.mend.repair.run.Outcome;
import dev.shelfmark.tool.mend.repair.run.Outcome.Result;
import java.io.PrintWriter;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;

/** Prints a row for each item of a plan, and a summary. */
final class RepairReport implements AutoCloseable {

    private static final String PLANNED = "PLANNED";

    private final RowWriter rows;
    private final PrintWriter err;
    private final ProgressDisplay progress;
    private final boolean table;
    private final Map<RepairAction, long[]> sums = new EnumMap<>(RepairAction.class);
    private long changed;
    private long left;
    private long doneBefore;

    RepairReport(OutputFormat format, PrintWriter out, PrintWriter err, ProgressDisplay progress) {
        this.rows = new RowWriter(
                format,
                out,
                "kind",
                "action",
                "result",
                "topic",
                "topicId",
                "partition",
                "segmentId",
                "startOffset",
                "endOffset",
                "objects",
                "bytes",
                "reason");
        this.err = err;
        this.progress = progress;
        this.table = format == OutputFormat.TABLE;
    }

    void planned(RepairItem item) {
        boolean leave = item.action() == RepairAction.LEAVE;
        add(item, leave ? Result.LEFT.name() : PLANNED, item.reason());
        left += leave ? 1 : 0;
    }

    void ended(Outcome outcome) {
        RepairItem item = outcome.item();
        add(item, outcome.result().name(), outcome.detail().isEmpty() ? item.reason() : outcome.detail());
        switch (outcome.result()) {
            case CHANGED -> changed++;
            case LEFT -> left++;
            case DONE_BEFORE -> doneBefore++;
            case DONE -> {}
        }
    }

    private void add(RepairItem item, String result, String reason) {
        progress.end();
        UUID segmentId = item.segmentId();
        RepairItem.Row row = item.row();
        rows.row(
                item.kind(),
                item.action(),
                result,
                item.topic(),
                TextualId.of(item.key().topicId()),
                item.key().partition(),
                segmentId == null ? null : TextualId.of(segmentId),
                row == null ? null : row.startOffset(),
                row == null ? null : row.endOffset(),
                item.objects().size(),
                item.bytes(),
                reason);
        if (!result.equals(Result.CHANGED.name()) && !result.equals(Result.DONE_BEFORE.name())) {
            long[] sum = sums.computeIfAbsent(item.action(), unused -> new long[3]);
            sum[0]++;
            sum[1] += item.objects().size();
            sum[2] += item.bytes();
        }
    }

    /**
     * Completes the table and prints the summary.
     *
     * @param applied whether the plan was carried out
     */
    void summary(boolean applied) {
        progress.end();
        if (rows.rows() == 0 && table) {
            rows.abandon();
        }
        rows.complete();
        sums.forEach((action, sum) ->
                line("%,d x %s, %,d objects of %,d bytes: %s", sum[0], action, sum[1], sum[2], action.meaning()));
        if (doneBefore > 0) {
            line("%,d were done before", doneBefore);
        }
        if (changed > 0) {
            line("%,d had changed since they were planned and were left alone: plan again", changed);
        }
        if (rows.rows() == 0) {
            line("nothing to mend was found");
        } else if (!applied && rows.rows() > left) {
            line("nothing was changed. Add --yes to do it, or keep the plan with --plan FILE and run it with "
                    + "--apply FILE");
        }
    }

    private void line(String format, Object... values) {
        err.println(String.format(Locale.ROOT, format, values));
    }

    /** Whether something was not repaired. */
    boolean trouble() {
        return left > 0 || changed > 0;
    }

    @Override
    public void close() {
        rows.close();
    }
}
