package dev.shelfmark.audit.status;

import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.util.Locale;
import java.util.Optional;

/** Describes the states of a cluster to operators. */
public final class StateMeaning {

    private StateMeaning() {}

    /** The name as operators type it, in lower case. */
    public static String name(ClusterState state) {
        return state.name().toLowerCase(Locale.ROOT);
    }

    /** What brokers do in this state. */
    public static String forBrokers(ClusterState state) {
        return switch (state) {
            case IMPORTING -> "brokers use Kafka's topic";
            case DRAINING_TO_READY ->
                "a cutover is under way: uploads and remote deletions pause; brokers read Kafka's topic";
            case READY -> "brokers use the catalogue";
            case DRAINING_TO_BRIDGED ->
                "a rollback is under way: uploads and remote deletions pause; brokers read the catalogue";
            case BRIDGED -> "rolled back: brokers use Kafka's topic";
            case RECOVERING ->
                "tiered storage is paused for a recovery or a move. Producers and fetches of local records"
                        + " continue, but reads of tiered records and seeks by time fail";
        };
    }

    /** The operator's next step; empty if there is none. */
    public static Optional<String> nextStep(ClusterRecord cluster) {
        if (cluster.preparingRollback()) {
            return Optional.of(NextSteps.FOR_UNFINISHED_ROLLBACK);
        }
        if (cluster.state() == ClusterState.RECOVERING && cluster.registeredAsNew()) {
            return Optional.of("run 'shelfmark migrate' again, unless it is running");
        }
        return nextStep(cluster.state());
    }

    private static Optional<String> nextStep(ClusterState state) {
        return switch (state) {
            case IMPORTING ->
                Optional.of("run 'shelfmark migrate' unless it is already running, and it will show what it"
                        + " is waiting for");
            case DRAINING_TO_READY ->
                Optional.of("uploads pause until 'shelfmark migrate' finishes. If it is not running, run it again");
            case DRAINING_TO_BRIDGED ->
                Optional.of("uploads pause until 'shelfmark rollback' finishes. If it is not running, run it again");
            case BRIDGED ->
                Optional.of("brokers need the database until they are restarted without the plugin; to migrate again, "
                        + "run 'shelfmark migrate'");
            case RECOVERING ->
                Optional.of(
                        "do not restart brokers. Unless a repair is already running, follow docs/guides/recovery.md (during a move: docs/guides/lifecycle.md)");
            case READY -> Optional.empty();
        };
    }
}
