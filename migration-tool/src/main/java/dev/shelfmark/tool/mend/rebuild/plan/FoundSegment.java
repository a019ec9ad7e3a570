package dev.shelfmark.tool.mend.rebuild.plan;

import dev.shelfmark.tool.bucket.SegmentDescription;
import dev.shelfmark.tool.bucket.SegmentName;
import org.jspecify.annotations.Nullable;

/**
 * A segment found in the remote storage.
 *
 * @param name its ids
 * @param description what its objects say about it, or null if they cannot be used
 * @param trouble the action for a segment without a description; null if there is one
 * @param reason why there is no description, without a full stop; empty if there is one
 */
public record FoundSegment(
        SegmentName name,
        @Nullable SegmentDescription description,
        @Nullable SegmentAction trouble,
        String reason) {

    public static FoundSegment described(SegmentName name, SegmentDescription description) {
        return new FoundSegment(name, description, null, "");
    }

    public static FoundSegment troubled(SegmentName name, SegmentAction action, String reason) {
        return new FoundSegment(name, null, action, reason);
    }
}
