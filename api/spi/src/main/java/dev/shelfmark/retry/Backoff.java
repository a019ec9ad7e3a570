package dev.shelfmark.retry;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.random.RandomGenerator;

/**
 * Computes pauses between attempts. This is exponential backoff with "full jitter". Each pause is a random fraction of
 * a limit that doubles with each attempt, so that callers that failed together do not retry together.
 *
 * @param first the longest pause after the first attempt; at least one millisecond
 * @param longest the value at which the limit stops growing
 */
public record Backoff(Duration first, Duration longest) {

    private static final int MAX_DOUBLINGS = 30;

    /** Returns the longest pause after an attempt. Attempts count from 1. */
    public Duration limit(int attempt) {
        long doubled = first.toNanos();
        for (int i = 1; i < Math.min(attempt, MAX_DOUBLINGS) && doubled < longest.toNanos(); i++) {
            doubled *= 2;
        }
        return Duration.ofNanos(Math.min(doubled, longest.toNanos()));
    }

    /** Returns a random pause after an attempt: more than zero, at most {@link #limit}. Attempts count from 1. */
    public Duration pause(int attempt) {
        return pause(attempt, ThreadLocalRandom.current());
    }

    /** Same as {@link #pause(int)}, with the given source of jitter. */
    public Duration pause(int attempt, RandomGenerator jitter) {
        return Duration.ofNanos(jitter.nextLong(limit(attempt).toNanos()) + 1);
    }
}
