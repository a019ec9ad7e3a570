package dev.shelfmark.tool.setup;

import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.tool.cli.failure.ToolFailure;
import java.time.Clock;
import java.time.Duration;
import java.time.temporal.ChronoUnit;

/** How long brokers must have written no heartbeat to count as gone. */
enum Silence {
    /** A broker writes one every minute. The rest is for clocks that differ. */
    SHORT(Duration.ofMinutes(5), "If it has stopped for good, try again five minutes after that"),
    /** Outlasts maintenance and outages. */
    LONG(
            Duration.ofDays(1),
            "If the cluster is gone for good, try again a day after that, or see docs/lifecycle.md#delete-a-cluster");

    private final Duration length;
    private final String advice;

    Silence(Duration length, String advice) {
        this.length = length;
        this.advice = advice;
    }

    /** Throws a {@link ToolFailure} if the heartbeat is too recent. */
    void require(BrokerHeartbeat last, Clock clock) {
        if (last.at().isAfter(clock.instant().minus(length))) {
            throw ToolFailure.refused("broker " + last.brokerId() + " of cluster " + last.clusterId()
                    + " may still run: it wrote a heartbeat at " + last.at().truncatedTo(ChronoUnit.SECONDS) + ". "
                    + advice);
        }
    }
}
