package dev.shelfmark.tool.check.outcome;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The offsets of a partition that wait for their upload or their deletion, and since when we know that. Kafka does not
 * tell when a segment became due, so we count from the first time that we saw it waiting. Immutable.
 *
 * <p>For example, offsets 0 to 99 wait at 10:00, and 50 to 199 at 10:05. If 80 to 199 wait at 10:10, the oldest has
 * waited for ten minutes, but if 120 to 199 do, it has waited for only five.
 */
public final class Backlog {

    /** Nothing is waiting. */
    public static final Backlog NONE = new Backlog(List.of(), -1, null);

    /** Beyond this number we forget every second sighting, which can only make a wait seem shorter. */
    private static final int MAX_SIGHTINGS = 64;

    private record Sighting(long lastOffset, Instant at) {}

    /** Oldest first, with rising offsets. */
    private final List<Sighting> sightings;

    private final long firstOffset;
    private final @Nullable Instant movedAt;

    private Backlog(List<Sighting> sightings, long firstOffset, @Nullable Instant movedAt) {
        this.sightings = sightings;
        this.firstOffset = firstOffset;
        this.movedAt = movedAt;
    }

    /** Returns the backlog after we have seen these offsets waiting. An empty range means that nothing waits. */
    public Backlog seen(long first, long last, Instant now) {
        if (last < first) {
            return NONE;
        }
        List<Sighting> next = new ArrayList<>(sightings);
        next.removeIf(sighting -> sighting.lastOffset() < first);
        Instant moved = first > firstOffset ? now : movedAt;
        boolean isNew = next.isEmpty();
        if (isNew || next.get(next.size() - 1).lastOffset() < last) {
            next.add(new Sighting(last, now));
        }
        if (next.size() > MAX_SIGHTINGS) {
            for (int i = next.size() - 2; i > 0; i -= 2) {
                next.remove(i);
            }
        }
        return new Backlog(List.copyOf(next), first, isNew ? null : moved);
    }

    /** When we first saw the oldest offset that is still waiting; empty if none is. */
    public Optional<Instant> since() {
        return sightings.stream().findFirst().map(Sighting::at);
    }

    /** How long the oldest offset is known to have waited. */
    public Duration lag(Instant now) {
        return since().filter(now::isAfter)
                .map(since -> Duration.between(since, now))
                .orElse(Duration.ZERO);
    }

    /**
     * Whether the oldest offset has waited for this long, give or take a twentieth. Rounds are not exactly five minutes
     * apart, and a wait of 599.85 seconds should not need a third one.
     */
    public boolean hasWaited(Duration limit, Instant now) {
        return lag(now).compareTo(limit.minus(limit.dividedBy(20))) > 0;
    }

    /**
     * Whether the leader is working this backlog off, however slowly. That is so if the backlog has moved within the
     * given time, or within the later half of its wait. Without the latter, one upload every 15 minutes would count
     * as progress and as a stall in turn.
     */
    public boolean isMoving(Instant now, Duration within) {
        if (movedAt == null) {
            return false;
        }
        Duration idle = Duration.between(movedAt, now);
        return idle.compareTo(within) <= 0 || idle.multipliedBy(2).compareTo(lag(now)) < 0;
    }
}
