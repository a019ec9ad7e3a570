package dev.shelfmark.store.admin;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.CatalogueListing.Found;
import dev.shelfmark.store.admin.CatalogueListing.Listed;
import dev.shelfmark.store.admin.CatalogueListing.Page;
import dev.shelfmark.store.admin.CatalogueListing.Unreadable;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One partition's result from a single call of {@link CatalogueListing#totals}.
 *
 * @param sum the sum of the selected segments
 * @param rows how many rows the store examined, as a measure of the request's cost
 * @param unreadable the rows that are missing from the sum because they cannot be read, whether or not they meet the
 *     criteria
 * @param next where to continue in this partition, in the store's own format; null if the partition is complete
 */
public record Subtotal(
        SegmentSum sum,
        int rows,
        List<Unreadable<SegmentRecord>> unreadable,
        @Nullable String next) {

    public Subtotal {
        unreadable = List.copyOf(unreadable);
    }

    static Subtotal of(Page<SegmentRecord> page, SegmentCriteria criteria, long newSinceMs) {
        SegmentSum sum = SegmentSum.ZERO;
        List<Unreadable<SegmentRecord>> unreadable = new ArrayList<>();
        for (Listed<SegmentRecord> item : page.items()) {
            if (item instanceof Unreadable<SegmentRecord> row) {
                unreadable.add(row);
            } else if (item instanceof Found<SegmentRecord> found && criteria.selects(found.value())) {
                sum = sum.plus(SegmentSum.of(found.value(), newSinceMs));
            }
        }
        return new Subtotal(sum, page.items().size(), unreadable, page.next());
    }
}
