package dev.shelfmark.tool.mend.rebuild;

import dev.shelfmark.tool.cli.console.Table;
import dev.shelfmark.tool.mend.rebuild.plan.SegmentAction;
import java.util.ArrayList;
import java.util.List;

/** Tables of a rebuild for tests of the console. */
public final class RebuildTables {

    private RebuildTables() {}

    /** Two partitions with large offsets. */
    public static Table example(String topic) {
        Table table = new Table(RebuildReport.COLUMNS);
        for (int partition = 7; partition < 9; partition++) {
            List<Object> row = new ArrayList<>(List.of(topic, "AAAAAAAAAAEAAAAAAAAAAQ", partition));
            for (SegmentAction action : SegmentAction.values()) {
                row.add((long) action.name().length() + partition);
            }
            row.addAll(List.of(
                    5L * partition, 1_234_567_000L + partition, 12_345_678_000L + partition, 1L << (30 + partition)));
            table.row(row.toArray());
        }
        return table;
    }
}
