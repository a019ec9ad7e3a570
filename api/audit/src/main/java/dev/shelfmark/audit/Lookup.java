package dev.shelfmark.audit;

import java.util.List;
import java.util.Optional;

/**
 * The result of looking up an offset or a time. Usually {@link #segment} is all that you need, while the candidates
 * explain why other segments with the same offset do not qualify.
 *
 * @param candidates the live segments that contain the offset, beginning with the one that a broker would read. A lookup
 *     by time has its answer, and then the segments that it has passed over because of an unclean election
 */
public record Lookup(List<Candidate> candidates) {

    /** Creates a result with a copy of the list. */
    public Lookup {
        candidates = List.copyOf(candidates);
    }

    /**
     * Returns the segment from which a broker would read; empty if no finished segment qualifies.
     */
    public Optional<Segment> segment() {
        return candidates.stream()
                .filter(Candidate::answer)
                .map(Candidate::segment)
                .findFirst();
    }

    /**
     * A segment that the lookup considered.
     *
     * @param segment the segment
     * @param answer whether a broker would read from it
     * @param why a human-readable explanation, whose wording may change in any release
     */
    public record Candidate(Segment segment, boolean answer, String why) {}
}
