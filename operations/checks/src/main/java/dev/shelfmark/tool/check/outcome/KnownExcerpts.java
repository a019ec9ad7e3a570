package dev.shelfmark.tool.check.outcome;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.admin.Excerpt;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The excerpts that earlier checks have read, so that a partition is read again only when it has changed. */
public final class KnownExcerpts {

    /** A purge removes the rows of deleted segments without changing the partition's version. */
    private static final Duration MAX_AGE = Duration.ofDays(1);

    private record Known(Excerpt.Request request, Excerpt excerpt, Instant readAt) {

        long rows() {
            return excerpt.segments().size() + 1L;
        }
    }

    private final Map<PartitionKey, Known> known = new HashMap<>();
    private final Set<PartitionKey> wanted = new HashSet<>();
    private final long maxRows;
    private long rows;

    /** Keeps at most this many rows. The partitions that do not fit are read in every check. */
    public KnownExcerpts(long maxRows) {
        this.maxRows = maxRows;
    }

    /**
     * Returns an earlier excerpt that still answers the request; empty if the partition must be read.
     *
     * @param listedVersion the partition's version when this check listed it
     * @param latestTiered the last offset that the leader counts as uploaded, or -1. The leader was asked after the
     *     listing, so it may know of an upload that the listed version lacks
     */
    public Optional<Excerpt> find(Excerpt.Request request, long listedVersion, long latestTiered, Instant now) {
        wanted.add(request.key());
        return Optional.ofNullable(known.get(request.key()))
                .filter(old ->
                        old.request().upTo() >= request.upTo() && old.request().from() <= request.from())
                .filter(old -> old.readAt().plus(MAX_AGE).isAfter(now))
                .map(Known::excerpt)
                .filter(old -> old.summary().version() == listedVersion)
                .filter(old -> latestTiered < 0
                        || old.summary().highestOffsets().values().stream().anyMatch(end -> end >= latestTiered));
    }

    public void put(Excerpt.Request request, Excerpt excerpt, Instant now) {
        Known replaced = known.remove(request.key());
        rows -= replaced == null ? 0 : replaced.rows();
        Known read = new Known(request, excerpt, now);
        if (rows + read.rows() <= maxRows) {
            known.put(request.key(), read);
            rows += read.rows();
        }
    }

    void clear() {
        known.clear();
        rows = 0;
    }

    /** Forgets the partitions that nobody has asked for since the last call. */
    void forgetUnwanted() {
        known.keySet().retainAll(wanted);
        wanted.clear();
        rows = known.values().stream().mapToLong(Known::rows).sum();
    }
}
