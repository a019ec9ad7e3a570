package dev.shelfmark.tool.inspect;

import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.TextualId;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.tool.cli.ToolContext;
import dev.shelfmark.tool.cli.console.Column;
import dev.shelfmark.tool.cli.console.OutputOption;
import dev.shelfmark.tool.cli.console.RowWriter;
import dev.shelfmark.tool.cli.failure.ExitCode;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.inspect.OffsetLookup.Candidate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code shelfmark lookup}: shows the segment that a broker would read an offset or a timestamp from, and why. */
@Command(
        name = "lookup",
        description = {
            "Shows which segment a broker would read an offset from, with every candidate and the reason. The "
                    + "lookup is the same as a broker's.",
            "Brokers look an offset up in the leader epoch that their log has there; without --epoch the command "
                    + "tries each epoch of the candidates. With --timestamp the answer is the first finished "
                    + "segment, by leader epoch and start offset, with a record of that time or later.",
            "Exit code 1 when no segment answers. Needs an auditor's rights; contacts no broker."
        },
        footer = {
            "",
            "Example: which object holds offset 84213 of orders-7?",
            "  shelfmark lookup --config auditor.properties \\",
            "      --topic orders --partition 7 --offset 84213"
        })
public final class LookupCommand extends InspectCommand {

    private static final List<Column> COLUMNS = List.of(
            Column.of("answer"),
            Column.of("segmentId"),
            Column.of("startOffset"),
            Column.of("endOffset"),
            Column.of("state"),
            Column.of("leaderEpochs").onlyWide(),
            Column.of("finishedVersion").onlyWide(),
            Column.time("maxTimestamp"),
            Column.note("why"),
            Column.note("objectKeys"));

    @Option(names = "--offset", paramLabel = "OFFSET", description = "The offset to look for, from 0.")
    private @Nullable Long offset;

    @Option(names = "--epoch", paramLabel = "EPOCH", description = "The leader epoch that the offset is of.")
    private @Nullable Integer epoch;

    @Option(
            names = "--timestamp",
            paramLabel = "WHEN",
            description =
                    "Instead of the segment of an offset, the one of the first record of this time or later, such as"
                            + " 2026-05-03T10:15:00Z; --offset is then the lowest offset to consider.")
    private @Nullable Instant timestamp;

    @Mixin
    private final SegmentCells cells = new SegmentCells();

    @Mixin
    private final OutputOption output = new OutputOption();

    public LookupCommand(ToolContext context) {
        super(context);
    }

    @Override
    protected int run(CatalogueListing listing) {
        if (offset == null && timestamp == null) {
            throw ToolFailure.usage("what to look for? Give --offset OFFSET or --timestamp WHEN");
        }
        if (offset != null && offset < 0) {
            throw ToolFailure.usage("--offset must be 0 or more");
        }
        if (epoch != null && epoch < 0) {
            throw ToolFailure.usage("--epoch must be 0 or more");
        }
        if (epoch != null && timestamp != null) {
            throw ToolFailure.usage("--epoch and --timestamp exclude each other");
        }
        PartitionSummary partition = onePartition(walk(listing));
        PartitionKey key = partition.key();
        if (partition.deletion() == PartitionDeletion.DELETE_PARTITION_FINISHED) {
            throw ToolFailure.refused("the deletion of " + key + " is finished: brokers get no answer");
        }
        long from = offset == null ? 0 : offset;
        OffsetLookup lookup = timestamp == null
                ? OffsetLookup.ofOffset(listing, key, from, epoch)
                : OffsetLookup.ofTimestamp(listing.segments(key, Kept.LIVE), timestamp, from);
        progress().end();
        print(partition, lookup);
        err().println(lookup.why());
        return lookup.answered() ? ExitCode.OK.code() : ExitCode.REFUSED.code();
    }

    private PartitionSummary onePartition(CatalogueWalk walk) {
        List<PartitionSummary> partitions = new ArrayList<>();
        walk.partitions(partitions::add, this::unreadable);
        if (partitions.isEmpty()) {
            throw ToolFailure.refused("the catalogue holds no partition at all; 'shelfmark state' shows its clusters");
        }
        if (partitions.size() > 1) {
            throw ToolFailure.usage("which partition? More than one matches, such as "
                    + partitions.get(0).key() + " and "
                    + partitions.get(1).key() + ": give --topic (a name, or an id where a name was used again) and"
                    + " --partition");
        }
        return partitions.get(0);
    }

    private void print(PartitionSummary partition, OffsetLookup lookup) {
        try (RowWriter rows = output.rows(out(), COLUMNS)) {
            for (Candidate candidate : lookup.candidates()) {
                rows.row(
                        candidate.answer(),
                        TextualId.of(candidate.segment().segmentId()),
                        candidate.segment().startOffset(),
                        candidate.segment().endOffset(),
                        candidate.segment().state(),
                        SegmentCells.epochs(candidate.segment()),
                        candidate.segment().finishedVersion(),
                        SegmentCells.time(candidate.segment().maxTimestampMs()),
                        candidate.why(),
                        cells.keys(partition, candidate.segment()));
            }
            rows.complete();
        }
    }
}
