package dev.shelfmark.tool.audit;

import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.tool.audit.walk.CatalogueWalk;
import dev.shelfmark.tool.audit.walk.SegmentFilter;
import dev.shelfmark.tool.audit.walk.SegmentTotals;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.console.Column;
import dev.shelfmark.tool.cli.console.OutputOption;
import dev.shelfmark.tool.cli.console.RowWriter;
import dev.shelfmark.tool.cli.failure.ExitCode;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code shelfmark partitions}: lists the partitions with their segments and sizes. */
@Command(
        name = "partitions",
        description = {
            "Shows for each partition how many segments and bytes it has in the remote storage, which offsets and times they span, in"
                    + " which states they are, and how much it grew.",
            "Needs an auditor's rights; contacts no broker."
        },
        footer = {"", "Example:", "  shelfmark partitions --config auditor.properties --topic orders --output csv"})
final class PartitionsCommand extends AuditCommand {

    private static final int BYTES = 6;
    private static final Comparator<List<@Nullable Object>> BIGGEST_FIRST =
            Comparator.comparingLong(row -> -((Number) Objects.requireNonNull(row.get(BYTES))).longValue());

    @Mixin
    private final SegmentOptions segments = new SegmentOptions();

    @Mixin
    private final GrowthOption growth = new GrowthOption();

    @Mixin
    private final OutputOption output = new OutputOption();

    PartitionsCommand(ToolContext context) {
        super(context);
    }

    @Override
    int run(CatalogueListing listing) {
        SegmentFilter filter = segments.filter();
        Instant grownSince = growth.since(context.clock());
        CatalogueWalk walk = walk(listing);
        List<Column> columns = columns();
        try (RowWriter rows = output.rows(out(), columns).sortedBy(BIGGEST_FIRST)) {
            walk.partitions(
                    partition -> {
                        SegmentTotals totals = new SegmentTotals(grownSince);
                        // 'check' reports unreadable rows.
                        walk.segments(partition.key(), filter, totals::add, unreadable -> {});
                        rows.row(
                                partition.key().clusterId(),
                                partition.topicName(),
                                TextualId.of(partition.key().topicId()),
                                partition.key().partition(),
                                partition.version(),
                                totals.segments(),
                                totals.bytes(),
                                totals.startOffset(),
                                totals.endOffset(),
                                totals.in(SegmentState.COPY_SEGMENT_STARTED),
                                totals.in(SegmentState.COPY_SEGMENT_FINISHED),
                                totals.in(SegmentState.DELETE_SEGMENT_STARTED),
                                totals.in(SegmentState.DELETE_SEGMENT_FINISHED),
                                totals.oldest(),
                                totals.newest(),
                                totals.grownSegments(),
                                totals.grownBytes(),
                                partition.deletion() == PartitionDeletion.NONE ? null : partition.deletion());
                    },
                    this::unreadable);
            progress().end();
            rows.complete();
        }
        return ExitCode.OK.code();
    }

    private List<Column> columns() {
        return List.of(
                Column.of("cluster"),
                Column.of("topic"),
                Column.of("topicId").onlyWide(),
                Column.of("partition"),
                Column.of("version").onlyWide(),
                Column.count("segments"),
                Column.bytes("bytes").titled("SIZE"),
                Column.of("startOffset"),
                Column.of("endOffset"),
                Column.count("copyStarted").onlyWide(),
                Column.count("copyFinished").onlyWide(),
                Column.count("deleteStarted").onlyWide(),
                Column.count("deleteFinished").onlyWide(),
                Column.date("oldest").onlyWide(),
                Column.date("newest").onlyWide(),
                growth.segments(),
                growth.bytes(),
                Column.of("deletion"));
    }
}
