package dev.shelfmark.tool.monitor;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.check.snapshot.CheckOptions;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.Groups;
import dev.shelfmark.tool.support.kafka.PartitionLog;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.TopicPartition;

/**
 * Finds the groups that have not moved for a round in front of records that only the remote storage has, and aims the
 * {@link Probes} at those records. Such a group may just be stopped, so only a probe that fails is a finding.
 *
 * <p>We aim at the group's segment and at the next one, because a consumer may be ahead of its committed offset.
 */
final class StandingGroups implements Job {

    private static final int OFFSETS_PER_ROUND = 10;

    /** A group can stay stopped for weeks, and the object in front of it can be lost at any time. */
    private static final Duration AGAIN_AFTER = Duration.ofHours(1);

    /** A segment that a group has to read next. */
    record Aim(String group, TopicPartition partition, long committed, long startOffset, long newestMs) {}

    private record Position(PartitionKey key, TopicPartition partition, long offset) {}

    /** One of the groups at a position, and when the position was first seen and last aimed at. */
    private record Standing(Groups.Group group, Instant since, Instant aimedAt) {}

    /** A group that is running, or has only just stopped moving, is the most likely to be stuck. */
    private static final Comparator<Standing> MOST_URGENT_FIRST = Comparator.comparing(Standing::aimedAt)
            .thenComparing(standing -> !standing.group().hasMembers())
            .thenComparing(Standing::since, Comparator.reverseOrder());

    private final Connections connections;
    private final CheckOptions options;
    private final Rounds rounds;
    private final Probes probes;
    private final Log log;
    private Map<Position, Standing> positions = new HashMap<>();
    private Instant nextAt = Instant.MIN;

    StandingGroups(Connections connections, CheckOptions thresholds, Rounds rounds, Probes probes, Log log) {
        this.connections = connections;
        this.options = thresholds.copy(true);
        this.rounds = rounds;
        this.probes = probes;
        this.log = log;
    }

    @Override
    public boolean runIfDue() {
        Instant now = connections.now();
        Map<TopicPartition, Probes.Target> targets = probes.targets();
        if (now.isBefore(nextAt)
                || targets.isEmpty()
                || !rounds.result(now).health().succeeded()) {
            return false;
        }
        try {
            positions = readPositions(targets, now);
            if (probes.awaitsAims()) {
                aimAtStandingGroups(targets, now);
            }
        } catch (RuntimeException e) {
            log.failure("looking for stuck groups", e);
        }
        nextAt = connections.now().plus(rounds.interval());
        return true;
    }

    private Map<Position, Standing> readPositions(Map<TopicPartition, Probes.Target> targets, Instant now) {
        Groups.Listing listing;
        try (Brokers brokers = connections.brokers()) {
            listing = brokers.groups().list(targets.keySet());
        }
        String mayMiss = "a group that is stuck may go unnoticed, because ";
        listing.whyIncomplete().ifPresent(why -> log.note(mayMiss + why));
        if (!listing.hidden().isEmpty()) {
            log.note(mayMiss + "this login lacks Describe on some groups. " + Acls.ADVICE);
        }
        Map<Position, Standing> found = new HashMap<>();
        for (Groups.Group group : listing.groups()) {
            group.offsets().forEach((partition, offset) -> {
                Probes.Target target = Objects.requireNonNull(targets.get(partition));
                PartitionLog leader = target.log();
                if (offset >= leader.start() && offset < leader.localStart()) {
                    Position position = new Position(target.place().key(), partition, offset);
                    Standing earlier = positions.getOrDefault(position, new Standing(group, now, Instant.EPOCH));
                    found.merge(
                            position,
                            new Standing(group, earlier.since(), earlier.aimedAt()),
                            (one, other) -> one.group().hasMembers() ? one : other);
                }
            });
        }
        return found;
    }

    private void aimAtStandingGroups(Map<TopicPartition, Probes.Target> targets, Instant now) {
        List<Map.Entry<Position, Standing>> due = positions.entrySet().stream()
                .filter(each -> each.getValue().since().isBefore(now)
                        && !each.getValue().aimedAt().plus(AGAIN_AFTER).isAfter(now)
                        && probes.mayAsk(
                                Objects.requireNonNull(targets.get(each.getKey().partition()))))
                .sorted(Map.Entry.comparingByValue(MOST_URGENT_FIRST))
                .limit(OFFSETS_PER_ROUND)
                .toList();
        if (due.isEmpty()) {
            return;
        }
        List<Aim> aims = connections.withChecker(
                connections.selected(),
                options,
                checker -> due.stream()
                        .flatMap(each -> aims(
                                checker, each.getKey(), each.getValue().group().id())
                                .stream())
                        .toList());
        probes.aimAt(aims);
        due.forEach(each -> each.setValue(
                new Standing(each.getValue().group(), each.getValue().since(), now)));
    }

    private static List<Aim> aims(ConsistencyChecker checker, Position position, String group) {
        List<Aim> aims = new ArrayList<>();
        for (SegmentRecord row : checker.nextTwoSegments(position.key(), position.offset())) {
            aims.add(new Aim(group, position.partition(), position.offset(), row.startOffset(), row.maxTimestampMs()));
        }
        return aims;
    }
}
