package dev.shelfmark.tool.inspect;

import dev.shelfmark.kafka.NearestName;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.CatalogueListing.Page;
import dev.shelfmark.store.admin.CatalogueListing.Unreadable;
import dev.shelfmark.store.admin.Pages;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.store.admin.RecordedChange;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads a listing page by page and passes its items on, without keeping them. */
public final class CatalogueWalk {

    private final CatalogueListing listing;
    private final PartitionFilter filter;
    private final int pageSize;
    private final BooleanSupplier stopped;
    private final Runnable onPage;
    private long partitions;
    private long segments;

    /**
     * Creates a walk over a listing.
     *
     * @param filter which partitions to include
     * @param pageSize the maximum number of rows per request
     * @param stopped checked before each page; true ends the walk with a failure
     * @param onPage called before each page
     */
    public CatalogueWalk(
            CatalogueListing listing,
            PartitionFilter filter,
            int pageSize,
            BooleanSupplier stopped,
            Consumer<CatalogueWalk> onPage) {
        this.listing = listing;
        this.filter = filter;
        this.pageSize = pageSize;
        this.stopped = stopped;
        this.onPage = () -> onPage.accept(this);
    }

    /** The number of partitions so far. */
    public long partitions() {
        return partitions;
    }

    /** The number of segments and history entries so far. Those that were read again count again. */
    public long segments() {
        return segments;
    }

    /** See {@link PartitionFilter#clusters}. */
    public List<String> clusters() {
        return filter.clusters(listing);
    }

    /**
     * Passes on the matching partitions of all included clusters. Passes on all unreadable rows, because it is not
     * known whether they match.
     *
     * @throws ToolFailure if there are partitions, but none matches
     */
    public void partitions(Consumer<PartitionSummary> readable, Consumer<UnreadablePartition> unreadable) {
        Set<String> names = new TreeSet<>();
        long before = partitions;
        for (String cluster : clusters()) {
            for (PartitionSummary partition : pages(after -> listing.partitions(cluster, after, pageSize))
                    .onUnreadable(row -> unreadable.accept(new UnreadablePartition(cluster, row.id(), row.reason())))) {
                names.add(partition.topicName());
                if (filter.passes(partition.key(), partition.topicName())) {
                    partitions++;
                    readable.accept(partition);
                }
            }
        }
        if (partitions == before && !names.isEmpty()) {
            throw ToolFailure.refused(nothingPasses(names));
        }
    }

    private String nothingPasses(Set<String> names) {
        String topic = filter.topic();
        String hint = topic == null || names.contains(topic)
                ? "'shelfmark topics --by-partition' lists them"
                : NearestName.of(topic, names)
                        .map(nearest -> "did you mean '" + nearest + "'?")
                        .orElse("'shelfmark explain' tells why a topic is not tiered");
        return "no partition in the catalogue matches " + filter + "; " + hint;
    }

    /** Passes on the segments of a partition. */
    public void segments(
            PartitionKey key,
            Kept kept,
            Consumer<SegmentRecord> readable,
            Consumer<Unreadable<SegmentRecord>> unreadable) {
        pages(after -> listing.segments(key, kept, after, pageSize))
                .onUnreadable(unreadable.andThen(row -> segments++))
                .forEach(readable.andThen(row -> segments++));
    }

    /** Passes on the recorded history of a partition, oldest first. */
    void history(PartitionKey key, Consumer<RecordedChange> readable, Consumer<Unreadable<RecordedChange>> unreadable) {
        pages(after -> listing.history(key, after, pageSize))
                .onUnreadable(unreadable)
                .forEach(readable.andThen(row -> segments++));
    }

    private <T> Pages<T> pages(Function<@Nullable String, Page<T>> read) {
        return Pages.of(read).beforeEachPage(() -> {
            if (stopped.getAsBoolean()) {
                throw ToolFailure.refused("stopped before the end");
            }
            onPage.run();
        });
    }

    /**
     * A partition whose row cannot be read.
     *
     * @param clusterId the cluster's id
     * @param id the topic's id and the partition's number
     * @param reason why it cannot be read
     */
    public record UnreadablePartition(String clusterId, String id, String reason) {}
}
