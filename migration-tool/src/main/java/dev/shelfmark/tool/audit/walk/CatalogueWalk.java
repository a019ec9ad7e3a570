package dev.shelfmark.tool.audit.walk;

import dev.shelfmark.kafka.NearestName;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.CatalogueListing.Found;
import dev.shelfmark.store.admin.CatalogueListing.Kept;
import dev.shelfmark.store.admin.CatalogueListing.Listed;
import dev.shelfmark.store.admin.CatalogueListing.Page;
import dev.shelfmark.store.admin.CatalogueListing.Unreadable;
import dev.shelfmark.store.admin.PartitionSummary;
import dev.shelfmark.store.admin.RecordedChange;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import dev.shelfmark.tool.cluster.ClusterRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads a listing page by page and passes its items on, without keeping them. */
public final class CatalogueWalk {

    private static final int SOME_NAMES = 8;

    private final CatalogueListing listing;
    private final PartitionFilter filter;
    private final int pageSize;
    private final BooleanSupplier stopped;
    private final Runnable onPage;
    private long partitions;
    private long segments;
    private long changes;

    /**
     * Creates a walk over a listing.
     *
     * @param filter which partitions to include
     * @param pageSize the maximum number of rows per request
     * @param stopped checked before each page; true ends the walk with a failure
     * @param onPage called after each page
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

    /** The number of segments so far. Segments that were read again count again. */
    public long segments() {
        return segments;
    }

    /** The number of history entries so far. */
    public long changes() {
        return changes;
    }

    /**
     * The ids of the clusters to include: the one that the filter names, or all registered clusters.
     *
     * @throws ToolFailure if no cluster is registered, or not the one that the filter names
     */
    public List<String> clusters() {
        List<ClusterRecord> registered = listing.clusters();
        List<String> ids = registered.stream().map(ClusterRecord::clusterId).toList();
        String wanted = filter.cluster();
        if (wanted != null && !ids.contains(wanted)) {
            throw ClusterRecords.notRegistered(wanted, registered);
        } else if (ids.isEmpty()) {
            // Most likely the configuration names the wrong database, so "nothing found" would mislead.
            throw ToolFailure.refused(ClusterRecords.NO_CLUSTER);
        }
        return wanted == null ? ids : List.of(wanted);
    }

    /**
     * Passes on the matching partitions of all included clusters. Passes on all unreadable rows, because it is not
     * known whether they match.
     *
     * @throws ToolFailure if there are partitions, but none matches
     */
    public void partitions(Consumer<PartitionSummary> readable, Consumer<UnreadablePartition> unreadable) {
        Set<String> names = new TreeSet<>();
        boolean passed = false;
        for (String cluster : clusters()) {
            List<Boolean> found = new ArrayList<>();
            pages(after -> listing.partitions(cluster, after, pageSize), item -> {
                if (item instanceof Unreadable<PartitionSummary> row) {
                    unreadable.accept(new UnreadablePartition(cluster, row.id(), row.reason()));
                } else if (item instanceof Found<PartitionSummary> row) {
                    if (filter.passes(row.value())) {
                        partitions++;
                        if (found.isEmpty()) {
                            found.add(true);
                        }
                        readable.accept(row.value());
                    } else {
                        names.add(row.value().topicName());
                    }
                }
            });
            passed |= !found.isEmpty();
        }
        if (!passed && !names.isEmpty()) {
            throw ToolFailure.refused(nothingPasses(names));
        }
    }

    private String nothingPasses(Set<String> names) {
        String meant = filter.topic() == null || names.contains(filter.topic())
                ? ""
                : NearestName.of(filter.topic(), names)
                        .map(nearest -> "; did you mean '" + nearest + "'?")
                        .orElse("");
        return "no partition in the catalogue matches " + filter + meant
                + (meant.isEmpty() ? "; it has topics " : " It has ") + some(List.copyOf(names));
    }

    private static String some(List<String> names) {
        String first = String.join(", ", names.subList(0, Math.min(SOME_NAMES, names.size())));
        return names.size() > SOME_NAMES ? first + " and " + (names.size() - SOME_NAMES) + " more" : first;
    }

    /** Passes on the segments of a partition. */
    public void segments(
            PartitionKey key,
            Kept kept,
            Consumer<SegmentRecord> readable,
            Consumer<Unreadable<SegmentRecord>> unreadable) {
        pages(after -> listing.segments(key, kept, after, pageSize), item -> {
            segments++;
            if (item instanceof Unreadable<SegmentRecord> row) {
                unreadable.accept(row);
            } else if (item instanceof Found<SegmentRecord> row) {
                readable.accept(row.value());
            }
        });
    }

    /** Passes on the matching segments of a partition. */
    public void segments(
            PartitionKey key,
            SegmentFilter matching,
            Consumer<SegmentRecord> readable,
            Consumer<Unreadable<SegmentRecord>> unreadable) {
        for (Kept kept : matching.kept()) {
            segments(
                    key,
                    kept,
                    segment -> {
                        if (matching.passes(segment)) {
                            readable.accept(segment);
                        }
                    },
                    unreadable);
        }
    }

    /** Passes on the recorded history of a partition, oldest first. */
    public void history(
            PartitionKey key, Consumer<RecordedChange> readable, Consumer<Unreadable<RecordedChange>> unreadable) {
        pages(after -> listing.history(key, after, pageSize), item -> {
            changes++;
            if (item instanceof Unreadable<RecordedChange> row) {
                unreadable.accept(row);
            } else if (item instanceof Found<RecordedChange> row) {
                readable.accept(row.value());
            }
        });
    }

    private <T> void pages(Function<@Nullable String, Page<T>> pages, Consumer<Listed<T>> items) {
        String after = null;
        do {
            if (stopped.getAsBoolean()) {
                throw ToolFailure.refused("stopped before the end");
            }
            Page<T> page = pages.apply(after);
            page.items().forEach(items);
            after = page.next();
            onPage.run();
        } while (after != null);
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
