package dev.shelfmark.tool.migrate.switchover;

import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.run.MigrationOptions;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.shared.Obstacles;
import dev.shelfmark.tool.support.cluster.ReplicaSurvey;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Replica;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Says whether a late replica makes a restart unsafe. A restart can elect such a replica, which deletes tiered records
 * unless the plugin is there and has seen its join.
 */
public final class ReplicaGuard {

    /**
     * Why no broker may be restarted.
     *
     * @param steps whole sentences, which may end in a line break and a command
     */
    private record Objection(String problem, List<String> steps) {
        Obstacle asWarning() {
            String cure = String.join(" ", steps).replaceAll("\n(.*)", " '$1'").replaceFirst("[.]$", "");
            return Obstacle.warning(Obstacle.Kind.LATE_REPLICAS, problem, cure);
        }
    }

    private final Migration run;
    private Set<Replica> known = Set.of();

    public ReplicaGuard(Migration run) {
        this.run = run;
    }

    /**
     * Fails unless all replicas are whole, apart from those that the operator has accepted.
     *
     * @param warning what the operator must not do yet, as the beginning of the error
     */
    public void requireWhole(String warning) {
        look().ifPresent(objection -> {
            throw CommandException.refused(warning + ", because " + objection.problem())
                    .withSteps(objection.steps());
        });
    }

    /** Returns what speaks against a restart. It is only a warning, because a migration waits for the cure. */
    public Optional<Obstacle> asWarning() {
        return look().map(Objection::asWarning);
    }

    /** Asks all replicas of the tiered topics. A broker that is declared absent cannot be elected, so it need not answer. */
    private Optional<Objection> look() {
        List<String> tiered = run.kafka.topics().values().stream()
                .filter(TopicInfo::tiered)
                .map(TopicInfo::name)
                .toList();
        ReplicaSurvey survey = ReplicaSurvey.of(
                run.kafka, tiered, partition -> !run.options.acceptedLate.contains(partition.toString()), known);
        List<Replica> late = survey.late();
        known = Set.copyOf(late);
        if (!late.isEmpty()) {
            return Optional.of(new Objection(
                    "a late replica deletes tiered records when it is elected: " + Obstacles.some(late),
                    List.of(
                            "If a partition cannot be cured (docs/guides/late-replicas.md#every-replica-is-late), name it"
                                    + " in the next run, as in " + MigrationOptions.ACCEPT_LATE + " "
                                    + late.get(0).partition() + ".",
                            "Before you continue, replace all other late replicas:\nshelfmark replicas --cure"
                                    + run.options.brokers.forShelfmark())));
        }
        List<Replica> unexamined = survey.unexamined().stream()
                .filter(replica -> !run.options.absent.contains(replica.broker()))
                .toList();
        if (unexamined.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new Objection(
                "it is unknown whether " + Obstacles.some(unexamined) + " could be late: "
                        + survey.state(unexamined.get(0)).why(),
                List.of(
                        "Continue when every replica answers, or give --absent for a broker that has to stay down. Name a partition that has to stay without a leader in "
                                + MigrationOptions.ACCEPT_LATE + ".")));
    }
}
