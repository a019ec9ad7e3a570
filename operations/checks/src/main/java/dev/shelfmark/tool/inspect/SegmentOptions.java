package dev.shelfmark.tool.inspect;

import dev.shelfmark.audit.Filter;
import dev.shelfmark.audit.Segment;
import dev.shelfmark.tool.support.cli.PartitionFilter;
import dev.shelfmark.tool.support.cli.StoreHandle;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.listing.CatalogueReader;
import java.time.Instant;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that select segments. */
final class SegmentOptions {

    @Option(
            names = "--state",
            paramLabel = "STATE",
            split = ",",
            description = "Include only segments in these states: ${COMPLETION-CANDIDATES}. By default, 'topics'"
                    + " counts COPY_SEGMENT_FINISHED, and 'segments' shows every state except"
                    + " DELETE_SEGMENT_FINISHED.")
    private Set<Segment.State> states = EnumSet.noneOf(Segment.State.class);

    @Option(
            names = "--since",
            paramLabel = "TIME",
            description = "Include only segments that last changed at or after this time, according to the"
                    + " broker's clock. Examples are 2026-05-03, '2026-05-03 10:15' (UTC) and '6h ago'.")
    private @Nullable Instant since;

    @Option(
            names = "--until",
            paramLabel = "TIME",
            description =
                    "Include only segments that last changed before this time. This is not the state at that time,"
                            + " because segments that have since been deleted are left out.")
    private @Nullable Instant until;

    @Option(
            names = "--older-than",
            paramLabel = "TIME",
            description = "Include only segments in which every record is older than this time, such as"
                    + " 2026-05-03T10:15:00Z or '90d ago'. Other segments may hold older records too, so an"
                    + " empty result does not prove that they are gone. Segments without a timestamp are included.")
    private @Nullable Instant olderThan;

    boolean given() {
        return !states.isEmpty() || since != null || until != null || olderThan != null;
    }

    /** Returns the filter that selects these segments of some partitions. */
    Filter filter(StoreHandle store, CatalogueReader reader, PartitionFilter partitions) {
        if (states.contains(Segment.State.DELETE_SEGMENT_FINISHED)
                && store.copy().isPresent()) {
            throw CommandException.usage(
                    "--state DELETE_SEGMENT_FINISHED needs a store, because only Shelfmark's catalogue keeps"
                            + " deleted segments");
        }
        Filter filter = Period.narrow(reader.filter(partitions).states(states), since, until);
        return olderThan == null ? filter : filter.olderThan(olderThan);
    }
}
