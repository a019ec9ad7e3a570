package dev.shelfmark.simulation;

import dev.shelfmark.retry.Ticker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The simulation's only thread, its clock, its source of chance, and its record of what has happened. */
final class EventLoop implements Ticker {

    /** Nothing else runs during a sleep, so a retry that would wait longer gives up instead. */
    private static final Duration LONGEST_SLEEP = Duration.ofMillis(20);

    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::atNanos).thenComparingLong(Event::sequence));
    private final SplittableRandom random;
    private final List<String> notes = new ArrayList<>();
    private long nowNanos;
    private long sequence;
    private @Nullable String violation;

    private record Event(long atNanos, long sequence, Runnable action) {}

    EventLoop(long seed) {
        this.random = new SplittableRandom(seed);
    }

    @Override
    public long nanoTime() {
        return ++nowNanos;
    }

    @Override
    public boolean sleep(Duration pause) {
        if (pause.compareTo(LONGEST_SLEEP) > 0) {
            return false;
        }
        nowNanos += pause.toNanos();
        return true;
    }

    @Override
    public RandomGenerator jitter() {
        return random;
    }

    /** Returns the time since the start, which is also the time since 1970. */
    long millis() {
        return nowNanos / 1_000_000;
    }

    void schedule(Duration delay, Runnable action) {
        events.add(new Event(nowNanos + delay.toNanos(), sequence++, action));
    }

    /** Runs all that is due within this time. Fails at the first violation. */
    void runFor(Duration duration) {
        long end = nowNanos + duration.toNanos();
        while (!events.isEmpty() && events.peek().atNanos() <= end && violation == null) {
            Event next = events.remove();
            nowNanos = Math.max(nowNanos, next.atNanos());
            next.action().run();
        }
        if (violation != null) {
            throw new AssertionError(violation);
        }
        nowNanos = Math.max(nowNanos, end);
    }

    /** Records a broken promise. It is not thrown here, because the plugin catches whatever its callbacks throw. */
    void violate(String what) {
        note("VIOLATION: " + what);
        violation = violation == null ? what : violation;
    }

    void note(String what) {
        notes.add(nowNanos / 1_000_000 + " ms: " + what);
    }

    List<String> notes() {
        return notes;
    }

    boolean chance(int percent) {
        return random.nextInt(100) < percent;
    }

    /** Returns a random time between the two, in seconds. */
    Duration seconds(double from, double to) {
        return Duration.ofNanos((long) (random.nextDouble(from, to) * 1e9));
    }

    <T> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
