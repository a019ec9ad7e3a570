package dev.shelfmark.tool.inspect;

import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.tool.bucket.SegmentLayout;
import dev.shelfmark.tool.cli.console.Cell;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The values of a segment that need formatting, and the options that say how its objects are named. */
final class SegmentCells {

    @Option(
            names = "--layout",
            paramLabel = "NAME",
            description = "Show the keys of the objects, as this storage plugin names them: aiven, directory (the"
                    + " quickstart's), or a layout from a jar in lib/.")
    void layout(String name) {
        layout = SegmentLayout.named(name);
    }

    @Option(names = "--prefix", paramLabel = "PREFIX", description = "The storage plugin's key.prefix.")
    private String prefix = "";

    private @Nullable SegmentLayout layout;

    /** The keys of a segment's objects; null if no layout is named. */
    @Nullable
    Cell keys(PartitionSummary partition, SegmentRecord segment) {
        PartitionKey key = partition.key();
        return layout == null
                ? null
                : Cell.list(layout.keys(
                        prefix,
                        partition.topicName(),
                        key.topicId(),
                        key.partition(),
                        segment.startOffset(),
                        segment.segmentId()));
    }

    /** The leader epochs: {@code 3:1000-1499 4:1500-1999} as text, an array of objects in JSON. */
    static Cell epochs(SegmentRecord segment) {
        LeaderEpochs epochs = segment.leaderEpochs();
        List<Cell> ranges = new ArrayList<>();
        for (int i = 0; i < epochs.size(); i++) {
            long start = epochs.startOffset(i);
            long end = epochs.endOffset(i, segment.endOffset());
            Map<String, @Nullable Object> range = new LinkedHashMap<>();
            range.put("epoch", epochs.epoch(i));
            range.put("startOffset", start);
            range.put("endOffset", end < start ? null : end);
            ranges.add(new Cell(range, epochs.epoch(i) + ":" + start + (end < start ? " (empty)" : "-" + end)));
        }
        return Cell.cells(ranges);
    }

    /** Null for Kafka's "no timestamp". */
    static @Nullable Instant time(long timestampMs) {
        return timestampMs < 0 ? null : Instant.ofEpochMilli(timestampMs);
    }
}
