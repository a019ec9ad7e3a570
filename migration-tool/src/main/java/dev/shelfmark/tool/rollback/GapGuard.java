package dev.shelfmark.tool.rollback;

import dev.shelfmark.store.cluster.ClusterState.SourceOfTruth;
import dev.shelfmark.tool.migrate.run.Migration;
import dev.shelfmark.tool.migrate.shared.Obstacle;
import dev.shelfmark.tool.support.cli.TopicCopy;
import dev.shelfmark.tool.support.cluster.Statuses;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.ExitCode;
import dev.shelfmark.tool.support.groups.GroupAdvice;
import dev.shelfmark.tool.support.groups.GroupGuard;
import dev.shelfmark.tool.support.groups.LostRange;
import dev.shelfmark.tool.support.groups.SkipOption;
import dev.shelfmark.tool.support.kafka.TieredOffsets;
import dev.shelfmark.tool.support.log.CatalogueGaps;
import dev.shelfmark.tool.support.log.Gap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicIdPartition;

/** Stops a rollback while a group stands before a gap, because Kafka's own manager takes no consumer past one. */
final class GapGuard {

    private final Migration run;
    private final SkipOption option;

    GapGuard(Migration run, SkipOption option) {
        this.run = run;
        this.option = option;
    }

    /** Fails if a group has yet to pass one of the catalogue's gaps, which the preflight has found. */
    void requirePassed() {
        requirePassed(run.acceptedLoss().gaps());
    }

    /** Fails if a group has yet to pass a gap in the metadata topic. */
    void requirePassedIn(TopicCopy topic) {
        // The operator has accepted any partition without a leader, or the check of the replicas would have failed.
        Set<TopicIdPartition> leaderless = run.kafka().leaderlessTieredPartitions();
        Map<TopicIdPartition, TieredOffsets> tiered = run.kafka().tieredOffsets(each -> !leaderless.contains(each));
        // Catch up after asking, or a new upload would look like a gap.
        topic.catchUp();
        requirePassed(CatalogueGaps.find(run.kafka(), run.clusterId(), topic.store(), tiered));
    }

    /** Returns the refusal of {@link #requirePassed()}, for a dry run. */
    Optional<Obstacle> obstacle() {
        try {
            requirePassed();
            return Optional.empty();
        } catch (CommandException e) {
            if (e.exitCode() != ExitCode.REFUSED) {
                throw e;
            }
            List<String> steps = e.steps().isEmpty() ? List.of("Remove that cause, or accept all groups.") : e.steps();
            return Optional.of(Obstacle.error(Obstacle.Kind.GROUP_BEFORE_GAP, String.valueOf(e.getMessage()), steps));
        }
    }

    void requirePassed(List<Gap> gaps) {
        if (gaps.isEmpty()) {
            return;
        }
        boolean passesNow = run.state().record().state().sourceOfTruth() == SourceOfTruth.CATALOGUE
                && Statuses.allPassGaps(run.readStatus(), run.kafka());
        run.progress().line("Kafka's own manager takes no consumer past the gap in " + Gap.describe(gaps));
        new GroupGuard(run.kafka().groups(), option, run.progress())
                .check(CatalogueGaps.lostRanges(gaps, run.kafka()).stream()
                        .map(range -> toBePassed(range, passesNow))
                        .toList());
    }

    /** We move no group. Advising one to read on is safe only where the brokers take it past the gap today. */
    private static LostRange toBePassed(LostRange range, boolean passesNow) {
        GroupAdvice advice = switch (range.advice()) {
            case PASS_WITH_PLUGIN -> passesNow ? GroupAdvice.READ_ON : GroupAdvice.FAIL_THERE;
            case NEXT_UPLOAD -> passesNow ? GroupAdvice.NEXT_UPLOAD : GroupAdvice.FAIL_THERE;
            case STOP -> GroupAdvice.MOVE_BY_HAND;
            default -> range.advice();
        };
        return new LostRange(range.partition(), range.logStart(), range.end(), range.end(), advice);
    }
}
