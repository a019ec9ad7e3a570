package dev.shelfmark.store.admin;

import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.CatalogueListing.Found;
import dev.shelfmark.store.admin.CatalogueListing.Page;
import java.util.List;

/**
 * The result of a single call of {@link CatalogueListing#search}.
 *
 * @param pages a page for each of the first few partitions, in the order of the keys; at least one
 * @param rows about how many rows the store examined, as a measure of the request's cost
 */
public record Matches(List<Page<SegmentRecord>> pages, int rows) {

    public Matches {
        pages = List.copyOf(pages);
    }

    /** Removes the segments that a search does not select from the pages that a store has read. */
    public static Matches among(List<Page<SegmentRecord>> read, SegmentSearch search) {
        return new Matches(
                read.stream().map(page -> filtered(page, search)).toList(),
                read.stream().mapToInt(page -> Math.max(1, page.items().size())).sum());
    }

    private static Page<SegmentRecord> filtered(Page<SegmentRecord> page, SegmentSearch search) {
        return new Page<>(
                page.items().stream()
                        .filter(item -> !(item instanceof Found<SegmentRecord> found) || search.selects(found.value()))
                        .toList(),
                page.next());
    }
}
