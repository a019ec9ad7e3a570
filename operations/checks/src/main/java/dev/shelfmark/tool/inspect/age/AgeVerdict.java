package dev.shelfmark.tool.inspect.age;

import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.support.console.Column;
import dev.shelfmark.tool.support.console.Column.Form;
import dev.shelfmark.tool.support.failure.ExitCode;
import java.util.List;
import java.util.Locale;

/** Whether a partition still stores a record that is older than the given time, and how we know. */
record AgeVerdict(ListedPartition partition, Result answer, String why) {
    static final List<Column<AgeVerdict>> COLUMNS = List.of(
            Column.of("cluster", row -> row.partition.key().clusterId(), Form.GROUP),
            Column.of("topic", row -> row.partition.topicName()),
            Column.of("topicId", row -> TextualId.of(row.partition.key().topicId()), Form.WIDE),
            Column.of("partition", row -> row.partition.key().partition()),
            Column.of("olderRecords", row -> row.answer.label()),
            Column.of("why", AgeVerdict::why, Form.NOTE));

    /** The answer for several partitions is the one that comes first here. */
    enum Result {
        YES(ExitCode.OLD_RECORDS),
        UNKNOWN(ExitCode.REFUSED),
        NO(ExitCode.OK);

        final ExitCode exitCode;

        Result(ExitCode exitCode) {
            this.exitCode = exitCode;
        }

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
