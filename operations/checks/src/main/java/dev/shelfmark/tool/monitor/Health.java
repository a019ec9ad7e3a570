package dev.shelfmark.tool.monitor;

import java.time.Duration;
import java.time.Instant;

/**
 * How a job's last run ended.
 *
 * @param succeededAt when the last successful run ended; the epoch if none has
 * @param took how long that run took
 */
record Health(boolean hasRun, boolean succeeded, Instant succeededAt, Duration took) {

    static final Health NOT_RUN = new Health(false, false, Instant.EPOCH, Duration.ZERO);

    static Health success(Instant began, Instant ended) {
        return new Health(true, true, ended, Duration.between(began, ended));
    }

    Health afterFailure() {
        return new Health(true, false, succeededAt, took);
    }
}
