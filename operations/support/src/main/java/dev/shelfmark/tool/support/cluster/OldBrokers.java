package dev.shelfmark.tool.support.cluster;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Keeps the command away from brokers that are older than the previous release, because they could misread the records
 * that it writes. The schema's version cannot rule that out, since several releases work with the same version.
 */
public final class OldBrokers {

    private static final String OLDEST_SUPPORTED = "0.9.0";
    private static final Pattern UNSUPPORTED_RELEASES = Pattern.compile("0\\.[1-8]\\..*");
    private static final Pattern UNPUBLISHED_RELEASES = Pattern.compile("0\\.[1-7]\\..*");

    private OldBrokers() {}

    /** Fails if such a broker is running. A stopped broker does not count, because it may never return. */
    public static void requireNone(List<ClusterStatus> clusters) {
        // A damaged heartbeat must not stop the commands that report or repair it.
        List<BrokerHeartbeat> older = clusters.stream()
                .filter(status -> status.whyHeartbeatsAreUnknown().isEmpty())
                .flatMap(status -> status.runningBrokers().stream())
                .filter(beat -> UNSUPPORTED_RELEASES.matcher(beat.version()).matches())
                .toList();
        if (!older.isEmpty()) {
            String version = older.get(0).version();
            throw CommandException.refused("this release cannot work with Shelfmark " + version + ", which runs on "
                    + describe(older) + ". " + adviceFor(version));
        }
    }

    private static String adviceFor(String version) {
        return UNPUBLISHED_RELEASES.matcher(version).matches()
                ? "It cannot be upgraded in place, so roll back with that release, and then migrate into a new database"
                        + " or table (docs/reference/versions.md#if-you-have-tried-070)"
                : "First upgrade the brokers to Shelfmark " + OLDEST_SUPPORTED
                        + " (docs/guides/lifecycle.md#upgrade-the-plugin)";
    }

    private static String describe(List<BrokerHeartbeat> brokers) {
        return brokers.stream()
                .map(beat -> "broker " + beat.brokerId() + " of cluster " + beat.clusterId())
                .collect(Collectors.joining(", "));
    }
}
