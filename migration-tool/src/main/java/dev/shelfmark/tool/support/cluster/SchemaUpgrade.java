package dev.shelfmark.tool.support.cluster;

import dev.shelfmark.audit.status.ClusterStatus;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.admin.StoreAdministration.SchemaStatus;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.tool.support.failure.CommandException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The brokers on which an upgrade of the schema would pause tiered storage, because their last heartbeat is from an earlier release.
 * Brokers that were forgotten have no heartbeat.
 *
 * @param running the brokers that still use the catalogue. The upgrade waits for them
 * @param stopped the brokers that have shut down, or are silent. Nothing waits for them, because they may never return.
 *     A broker that does return stays paused until it has the new plugin
 */
public record SchemaUpgrade(List<BrokerHeartbeat> running, List<BrokerHeartbeat> stopped) {

    private static final String PREVIOUS_RELEASE = "0.5.0";

    /** The previous release and all before it. None of them can use a schema after {@link #PREVIOUS_SCHEMA}. */
    private static final Pattern EARLIER_RELEASES = Pattern.compile("0\\.[1-5]\\..*");

    private static final Pattern UNSUPPORTED_RELEASES = Pattern.compile("0\\.[1-4]\\..*");

    /** The oldest PostgreSQL schema that the previous release works with. */
    private static final int OLDEST_PREVIOUS_SCHEMA = 3;

    /** The latest PostgreSQL schema that the previous release works with. */
    private static final int PREVIOUS_SCHEMA = 4;

    private static final String STEPS = "docs/guides/lifecycle.md#upgrade-the-plugin";

    /**
     * Finds these brokers in all clusters. There are none unless the upgrade takes the schema beyond the version that
     * they support.
     */
    public static SchemaUpgrade read(StoreAdministration administration, Instant now) {
        SchemaStatus schema = administration.schema();
        boolean pausesThem = schema.current() >= OLDEST_PREVIOUS_SCHEMA
                && schema.current() <= PREVIOUS_SCHEMA
                && schema.supported() > PREVIOUS_SCHEMA;
        List<BrokerHeartbeat> running = new ArrayList<>();
        List<BrokerHeartbeat> stopped = new ArrayList<>();
        for (ClusterStatus status :
                pausesThem ? ClusterStatus.readAll(administration, now) : List.<ClusterStatus>of()) {
            for (BrokerHeartbeat beat : status.heartbeats()) {
                if (isOfEarlierRelease(beat)) {
                    (status.liveness(beat) == ClusterStatus.Liveness.RUNNING ? running : stopped).add(beat);
                }
            }
        }
        return new SchemaUpgrade(running, stopped);
    }

    /**
     * Fails if a running broker is older than the previous release, because this command could write records that such
     * a broker misreads. The schema version cannot rule that out, because several releases work with the same version.
     */
    public static void requireNoOlderBrokers(List<ClusterStatus> clusters) {
        // A damaged heartbeat must not stop the commands that report or repair it.
        List<BrokerHeartbeat> older = clusters.stream()
                .filter(status -> status.whyHeartbeatsAreUnknown().isEmpty())
                .flatMap(status -> status.runningBrokers().stream())
                .filter(beat -> UNSUPPORTED_RELEASES.matcher(beat.version()).matches())
                .toList();
        if (!older.isEmpty()) {
            throw CommandException.refused(
                    "this release cannot work with Shelfmark " + older.get(0).version()
                            + ", which runs on " + describe(older) + ": first upgrade the brokers to Shelfmark "
                            + PREVIOUS_RELEASE + " (" + STEPS + ")");
        }
    }

    private static boolean isOfEarlierRelease(BrokerHeartbeat beat) {
        return EARLIER_RELEASES.matcher(beat.version()).matches();
    }

    /** Returns why the schema must not be upgraded yet. */
    public Optional<String> objection() {
        if (running.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of("the new schema would pause tiered storage on brokers that still run release "
                + releases(running) + ": " + describe(running) + ". Upgrade their plugin first (" + STEPS
                + "). A broker that was killed counts as running for " + ClusterStatus.SILENCE.toMinutes()
                + " minutes");
    }

    /** Fails while a broker of the previous release uses the catalogue. */
    public void requireNoObjection() {
        objection().ifPresent(why -> {
            throw CommandException.refused(why + ". Nothing was changed");
        });
    }

    /** Returns a warning of the stopped brokers, if there are any. */
    public Optional<String> warning() {
        if (stopped.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of("these stopped brokers last ran release " + releases(stopped)
                + ", and cannot use the new schema until you upgrade their plugin: " + describe(stopped));
    }

    private static String releases(List<BrokerHeartbeat> brokers) {
        return brokers.stream()
                .map(BrokerHeartbeat::version)
                .distinct()
                .sorted()
                .collect(Collectors.joining(" or "));
    }

    private static String describe(List<BrokerHeartbeat> brokers) {
        return brokers.stream()
                .map(beat -> "broker " + beat.brokerId() + " of cluster " + beat.clusterId())
                .collect(Collectors.joining(", "));
    }
}
