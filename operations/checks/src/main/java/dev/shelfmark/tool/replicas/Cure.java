package dev.shelfmark.tool.replicas;

import com.google.common.collect.Iterables;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Maps;
import com.google.common.collect.MultimapBuilder;
import com.google.common.collect.Sets;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.cluster.ReplicaState.Kind;
import dev.shelfmark.tool.support.cluster.ReplicaSurvey;
import dev.shelfmark.tool.support.console.ProgressDisplay;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.OffsetKind;
import dev.shelfmark.tool.support.kafka.Reassigner;
import dev.shelfmark.tool.support.kafka.Replica;
import dev.shelfmark.tool.support.kafka.Replicas;
import dev.shelfmark.tool.support.kafka.Unknown.Cause;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;

/** Replaces late replicas. In each pass it looks at all unfinished partitions, and takes the next step of each. */
final class Cure {

    static final Duration STANDSTILL = Duration.ofMinutes(3);

    private static final Duration PAUSE = Duration.ofSeconds(1);

    /** Proofs are read one at a time, and must not keep us from noticing a stalled join. */
    private static final Duration PROOFS_PER_PASS = Duration.ofSeconds(10);

    private final Replicas replicas;
    private final Reassigner reassigner;
    private final Ticker ticker;
    private final Partitions partitions;
    private final ToolContext context;
    private final CureProgress progress;
    private final NewReplicas newReplicas;
    private final LeaderProofs proofs;

    /** The last look at each partition that is neither cured nor stopped. */
    private final Map<TopicPartition, PartitionReplicas> unfinished = new HashMap<>();

    private final Set<TopicPartition> withdrawn = new HashSet<>();
    private final List<Setback> setbacks = new ArrayList<>();

    Cure(Brokers brokers, Partitions partitions, ToolContext context, ProgressDisplay display) {
        this.replicas = brokers.replicas();
        this.reassigner = replicas.reassigner();
        this.ticker = replicas.ticker();
        this.partitions = partitions;
        this.context = context;
        this.progress = new CureProgress(replicas, display);
        this.newReplicas = new NewReplicas(ticker);
        this.proofs = new LeaderProofs(brokers);
    }

    /** Cures what it can, and reports and returns why it has left the other partitions. */
    List<Setback> run(List<PartitionReplicas> affected, Consumer<List<Setback>> report) {
        affected.forEach(partition -> unfinished.put(partition.name(), partition));
        stopRefused(Maps.filterKeys(partitions.renewSaved(), unfinished::containsKey));
        while (!unfinished.isEmpty()) {
            context.requireRunning();
            List<PartitionReplicas> seen = look();
            Duration unchanged = progress.observe(seen, affected.size());
            // The brokers need a moment to agree after a change, so a partition can seem blocked without being so.
            boolean areBlocked = unchanged.compareTo(ReplicaSurvey.JOIN_TIME) >= 0
                    && seen.stream().allMatch(this::isBlocked);
            if (areBlocked || unchanged.compareTo(STANDSTILL) >= 0) {
                seen.forEach(partition -> stop(
                        partition.need().isLeftToOperator() ? Setback.of(partition) : Setback.standstill(partition)));
            } else {
                pass(seen);
            }
            if (!unfinished.isEmpty() && !ticker.sleep(PAUSE)) {
                throw CommandException.refused("interrupted before the end");
            }
        }
        forgetUndoneAttempts();
        report.accept(setbacks);
        // Nothing brings a start back, so once the operator has been told, the next run goes on from the new one.
        setbacks.stream().map(Setback::partition).filter(proofs::isStartGone).forEach(this::forgetStart);
        return setbacks;
    }

    private List<PartitionReplicas> look() {
        List<PartitionReplicas> seen = partitions.glance(unfinished.keySet());
        Map<TopicPartition, PartitionReplicas> byName = Maps.uniqueIndex(seen, PartitionReplicas::name);
        List.copyOf(Maps.filterKeys(unfinished, name -> !byName.containsKey(name))
                        .values())
                .forEach(partition -> stop(Setback.vanished(partition)));
        unfinished.putAll(byName);
        return seen;
    }

    /** After a failed attempt with a spare broker, a partition may be as it was, and then needs no saved assignment. */
    private void forgetUndoneAttempts() {
        if (!withdrawn.isEmpty() && ticker.sleep(PAUSE)) {
            partitions.forget(partitions.glance(withdrawn).stream()
                    .filter(partition ->
                            partition.replicas().equals(partition.saved().replicas())
                                    && partition.saved().replaced().isEmpty())
                    .map(PartitionReplicas::name)
                    .toList());
        }
    }

    private boolean isBlocked(PartitionReplicas partition) {
        return partition.need().isLeftToOperator()
                && newReplicas.joining(partition).isEmpty()
                && !proofs.isDue(partition);
    }

    private void pass(List<PartitionReplicas> seen) {
        ListMultimap<CureStep, PartitionReplicas> steps =
                MultimapBuilder.enumKeys(CureStep.class).arrayListValues().build();
        List<PartitionReplicas> unproven = new ArrayList<>();
        for (PartitionReplicas partition : Iterables.filter(seen, partitions::isCurrent)) {
            List<Integer> joining = newReplicas.joining(partition);
            List<Integer> failed = joining.stream()
                    .filter(broker ->
                            newReplicas.hasFailed(partition, broker) && !partition.isNeededByProducers(broker))
                    .toList();
            if (!failed.isEmpty()) {
                withdraw(partition, failed);
            } else if (proofs.isDue(partition)) {
                unproven.add(partition);
            } else if (joining.isEmpty() || partition.need() == CureStep.ELECTION) {
                steps.put(partition.need(), partition);
            }
        }
        removeThoseWithOldLogs(steps.get(CureStep.ADDING_BACK));
        for (CureStep need : steps.keySet()) {
            if (need == CureStep.NOTHING) {
                finish(steps.get(need));
            } else if (need.reassigns()) {
                take(need, steps.get(need));
            }
        }
        prove(unproven);
    }

    /** A broker that learns of a removal and of the return at once would keep its late log. */
    private void removeThoseWithOldLogs(List<PartitionReplicas> returning) {
        Map<Replica, PartitionReplicas> next = Maps.uniqueIndex(
                returning,
                partition ->
                        new Replica(partition.name(), partition.nextToReturn().orElseThrow()));
        replicas.ask(next.keySet(), OffsetKind.START).forEach((replica, answer) -> {
            if (!answer.is(Cause.NO_LOG)) {
                returning.remove(next.get(replica));
            }
        });
    }

    private void take(CureStep step, List<PartitionReplicas> all) {
        Map<TopicPartition, SavedAssignment> entries = new HashMap<>();
        Map<TopicPartition, List<Integer>> targets = new HashMap<>();
        for (PartitionReplicas partition : all) {
            Set<Integer> before = Set.copyOf(partition.replicas());
            Set<Integer> after = Set.copyOf(partition.target(step));
            SavedAssignment saved = partition.saved().moving(Sets.symmetricDifference(before, after));
            // A late leader can give up records at any step, and looks whole afterwards.
            boolean isLedLate = partition.is(Kind.LATE, partition.leader());
            entries.put(
                    partition.name(),
                    isLedLate && saved.unservedStart() < 0 ? saved.withUnservedStart(partition.start()) : saved);
            targets.put(partition.name(), partition.target(step));
            Sets.difference(after, before).forEach(broker -> newReplicas.watch(new Replica(partition.name(), broker)));
        }
        stopRefused(partitions.save(entries));
        targets.keySet().retainAll(unfinished.keySet());
        stopRefused(partitions.reassign(targets));
        targets.keySet().retainAll(unfinished.keySet());
        if (step == CureStep.ELECTION) {
            reassigner.electPreferredLeaders(targets.keySet());
        }
        progress.announce(
                step,
                all.stream()
                        .filter(partition -> targets.containsKey(partition.name()))
                        .toList());
    }

    private void stopRefused(Map<TopicPartition, String> refusals) {
        refusals.forEach((name, why) -> stop(Setback.refused(Objects.requireNonNull(unfinished.get(name)), why)));
    }

    /** Left alone, a stalled replica would soon catch up as a late one. */
    private void withdraw(PartitionReplicas partition, List<Integer> failed) {
        Map<TopicPartition, String> refusal = partition.reassignment().adding().isEmpty()
                ? reassigner.reassign(
                        Map.of(partition.name(), partition.replicasThat(broker -> !failed.contains(broker))))
                : reassigner.cancel(partition.name());
        if (!refusal.isEmpty()) {
            stopRefused(refusal);
            return;
        }
        if (partition.hasNoWholeReplica() && partition.saved().unservedStart() == partition.start()) {
            // The operator is about to move the start on our advice.
            forgetStart(partition);
        }
        withdrawn.add(partition.name());
        stop(Setback.failedJoin(partition, failed.get(0)));
    }

    private void finish(List<PartitionReplicas> whole) {
        stopRefused(
                partitions.forget(whole.stream().map(PartitionReplicas::name).toList()));
        List<PartitionReplicas> cured = whole.stream()
                .filter(each -> unfinished.containsKey(each.name()))
                .toList();
        cured.forEach(partition -> unfinished.remove(partition.name()));
        progress.announce(CureStep.NOTHING, cured);
    }

    private void prove(List<PartitionReplicas> unproven) {
        Deadline enough = Deadline.in(PROOFS_PER_PASS, ticker);
        for (PartitionReplicas partition : unproven) {
            if (!enough.passed()) {
                context.requireRunning();
                proofs.attempt(partition, this::forgetStart).ifPresent(this::stop);
                progress.advanced();
            }
        }
    }

    private void forgetStart(PartitionReplicas partition) {
        if (partition.saved().unservedStart() >= 0) {
            partitions.save(Map.of(partition.name(), partition.saved().withUnservedStart(-1)));
        }
    }

    private void stop(Setback setback) {
        setbacks.add(setback);
        unfinished.remove(setback.partition().name());
    }
}
