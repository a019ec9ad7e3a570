package dev.shelfmark.tool.migrate.switchover;

import com.google.common.base.Suppliers;
import com.google.common.collect.Maps;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.admin.ListedPartition;
import dev.shelfmark.tool.migrate.preflight.HiddenTopics;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.run.MigrationOptions;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.migrate.shared.Obstacles;
import dev.shelfmark.tool.support.cluster.ReplicaSurvey;
import dev.shelfmark.tool.support.console.Shell;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.Replica;
import dev.shelfmark.tool.support.kafka.TopicInfo;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;

/**
 * Says whether a late replica makes a restart unsafe. A restart can elect such a replica, which deletes tiered records
 * unless the plugin is there and has seen its join.
 */
public final class ReplicaGuard {

    private final Migration run;
    private final Supplier<Map<Uuid, String>> required;
    private Set<Replica> known = Set.of();

    /** Looks only at the topics that this login may describe, for a caller that reports the hidden ones itself. */
    public ReplicaGuard(Migration run) {
        this(run, Map::of);
    }

    private ReplicaGuard(Migration run, Supplier<Map<Uuid, String>> required) {
        this.run = run;
        this.required = required;
    }

    /**
     * Also objects if an ACL hides a topic that has live segments in the catalogue. Use it only after the import.
     *
     * @param accepted the names of the hidden topics that the operator vouches for
     */
    public static ReplicaGuard ofImportedTopics(Migration run, Set<String> accepted) {
        return new ReplicaGuard(run, Suppliers.memoize(() -> {
            Map<Uuid, String> topics = new HashMap<>();
            for (ListedPartition partition :
                    run.store().listing().partitions(run.clusterId()).beforeEachPage(run.cancellation()::check)) {
                if (partition.liveSegments() > 0 && !accepted.contains(partition.topicName())) {
                    topics.put(KafkaMapping.uuid(partition.key().topicId()), partition.topicName());
                }
            }
            return topics;
        }));
    }

    /**
     * Fails unless all replicas are whole, apart from those that the operator has accepted.
     *
     * @param warning what the operator must not do yet, as the beginning of the error
     */
    public void requireWhole(String warning) {
        objection().ifPresent(late -> {
            throw late.asReasonFor(warning).toFailureWithSteps();
        });
    }

    /** Asks all replicas of the tiered topics. A broker that is declared absent cannot be elected, so it need not answer. */
    public Optional<Obstacle> objection() {
        Map<Uuid, TopicInfo> visible = run.kafka().topics();
        List<String> tiered = TopicInfo.tieredNames(visible.values());
        ReplicaSurvey survey = ReplicaSurvey.of(
                run.kafka(), tiered, partition -> !run.options().acceptedLate.contains(partition.toString()), known);
        List<Replica> late = survey.late();
        known = Set.copyOf(late);
        if (!late.isEmpty()) {
            return Optional.of(Obstacle.error(
                    Obstacle.Kind.LATE_REPLICAS,
                    "a late replica deletes tiered records when it is elected: " + Obstacles.some(late),
                    List.of(
                            "If a partition cannot be cured (docs/guides/late-replicas.md#every-replica-is-late), name it"
                                    + " in the next run, as in " + MigrationOptions.ACCEPT_LATE + " "
                                    + late.get(0).partition() + ".",
                            whileDown(survey)
                                    + "Before you continue, replace all other late replicas:\nshelfmark replicas --cure"
                                    + run.options().brokers.forShelfmark())));
        }
        List<Replica> unexamined = survey.unexamined().stream()
                .filter(replica -> !run.options().absent.contains(replica.broker()))
                .toList();
        if (unexamined.isEmpty()) {
            return hiddenBeside(visible.keySet());
        }
        return Optional.of(Obstacle.error(
                Obstacle.Kind.LATE_REPLICAS,
                "it is unknown whether " + Obstacles.some(unexamined) + " could be late: "
                        + survey.state(unexamined.get(0)).why(),
                List.of(
                        "Start each broker that is down, or give --absent for one that has to stay down. If it is gone for"
                                + " good, reassign its replicas, as 'shelfmark replicas --cure' shows.",
                        "Name a partition that has to stay without a leader in " + MigrationOptions.ACCEPT_LATE
                                + ".")));
    }

    /** The cure needs all of a partition's brokers, even one that the operator has declared absent. */
    private String whileDown(ReplicaSurvey survey) {
        return survey.late().stream()
                .flatMap(late -> survey.assignment(late.partition()).replicas().stream())
                .filter(run.options().absent::contains)
                .findFirst()
                .map(broker -> "Start broker " + broker
                        + ", or if it is gone for good, reassign its replicas as this command shows. ")
                .orElse("");
    }

    /** To a login that may not describe it, a deleted topic whose segments were left behind looks hidden too. */
    private Optional<Obstacle> hiddenBeside(Set<Uuid> visible) {
        Set<String> hidden = HiddenTopics.among(run, Maps.filterKeys(required.get(), id -> !visible.contains(id)));
        if (hidden.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(Obstacle.error(
                Obstacle.Kind.LATE_REPLICAS,
                "this login may not describe " + Obstacles.some(hidden) + ", whose replicas could be late",
                List.of(
                        "Run the command with a login that may. " + Acls.ADVICE + ".",
                        "If these topics were deleted, or 'shelfmark replicas' finds them whole with another login, name them"
                                + " too, as in "
                                + MigrationOptions.ACCEPT_UNKNOWN + " " + Shell.quote(String.join(",", hidden)))));
    }
}
