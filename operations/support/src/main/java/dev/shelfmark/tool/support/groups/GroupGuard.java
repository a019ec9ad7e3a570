package dev.shelfmark.tool.support.groups;

import com.google.common.collect.Multimaps;
import dev.shelfmark.tool.support.console.EscapingWriter;
import dev.shelfmark.tool.support.console.Formats;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.Groups;
import dev.shelfmark.tool.support.kafka.Groups.Group;
import dev.shelfmark.tool.support.kafka.Groups.Listing;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Makes sure that giving up offsets costs the groups only those offsets, where the brokers do not take consumers past
 * them. The leader then answers that the offset is out of range, and the default {@code auto.offset.reset=latest} makes
 * a consumer skip to the end of the log. If offsets 100 to 199 are given up, a group therefore needs the following:
 *
 * <pre>
 * its offset    the group          what happens
 * 200 or more   has passed them    nothing
 * 100 to 199    is stopped         it is moved to 200
 * 100 to 199    is running         refused, until the operator has stopped it
 * below 100     is further back    refused, with the range's {@link GroupAdvice}
 * </pre>
 */
public final class GroupGuard {

    private final Groups groups;
    private final SkipOption option;
    private final Messages messages;

    public GroupGuard(Groups groups, SkipOption option, Messages messages) {
        this.groups = groups;
        this.option = option;
        this.messages = messages;
    }

    /** Lists the groups that have not passed the ranges, and fails unless {@link #clear} would succeed. Changes nothing. */
    public void check(Collection<LostRange> ranges) {
        Survey survey = survey(ranges);
        require(survey, Exposure::isCuredByMove);
        show(survey.exposures());
    }

    /** Moves the stopped groups past the ranges, and fails unless every group is then safe or accepted. */
    public Recheck clear(Collection<LostRange> ranges) {
        Survey survey = survey(ranges);
        // Being movable is enough for now, because a group can reach readable records only after we have moved it.
        require(survey, Exposure::isMovable);
        if (!survey.movable().isEmpty()) {
            moveStoppedGroups(ranges, survey.movable());
            require(survey(ranges), exposure -> false);
        }
        return () -> lookAgain(ranges);
    }

    /** A second look at the groups after the offsets were given up, because one may have started or been reset. */
    @FunctionalInterface
    public interface Recheck {
        /** Names each group that is at risk now, and returns whether there is none. */
        boolean isStillClear();
    }

    /**
     * Consumers that assign themselves partitions are no members of their group, so we move only the groups whose offsets
     * stay still. One that waits at a lost segment commits the same offset again, so we also give it time to undo the move.
     */
    private void moveStoppedGroups(Collection<LostRange> ranges, List<Exposure> first) {
        messages.line("waiting to see whether the stopped groups' offsets stay still");
        groups.awaitCommits();
        List<Exposure> still = new ArrayList<>(survey(ranges).movable());
        still.retainAll(Set.copyOf(first));
        Multimaps.index(still, Exposure::group).asMap().forEach(this::move);
        groups.awaitCommits();
    }

    private void move(Group group, Collection<Exposure> exposures) {
        if (groups.move(
                group, exposures.stream().collect(Collectors.toMap(Exposure::partition, Exposure::resumesAt)))) {
            exposures.forEach(
                    exposure -> messages.line(EscapingWriter.oneLine("moved the group " + group.id() + " from offset "
                            + exposure.offset() + " to " + exposure.resumesAt() + " in " + exposure.partition())));
        }
    }

    private boolean lookAgain(Collection<LostRange> ranges) {
        List<Exposure> late = atRisk(survey(ranges), exposure -> false);
        if (!late.isEmpty()) {
            show(late);
            messages.next("these groups appeared while the offsets were given up. Stop them at once and move them, or"
                    + " they will skip to the end of the log (docs/guides/repair.md#move-consumers-past-a-gap)");
        }
        return late.isEmpty();
    }

    private record Survey(Listing listing, List<Exposure> exposures) {
        List<Exposure> movable() {
            return exposures.stream().filter(Exposure::isMovable).toList();
        }
    }

    private Survey survey(Collection<LostRange> ranges) {
        Listing listing = ranges.isEmpty()
                ? Listing.NONE
                : groups.list(ranges.stream().map(LostRange::partition).collect(Collectors.toSet()));
        return new Survey(listing, Exposure.of(listing.groups(), ranges));
    }

    private List<Exposure> atRisk(Survey survey, Predicate<Exposure> isSafe) {
        return survey.exposures().stream()
                .filter(exposure -> exposure.couldSkip() && !isSafe.test(exposure))
                .filter(exposure -> !option.accepts(exposure.group().id()))
                .toList();
    }

    /**
     * People paste what a refusal prints, so the option has a placeholder instead of the groups that the steps protect.
     * For the same reason, we mention the option for all groups only when no known group is at risk.
     */
    private void require(Survey survey, Predicate<Exposure> isSafe) {
        List<String> steps = steps(atRisk(survey, isSafe), survey.listing().hidden());
        String message = "groups could skip intact records, so the command has stopped";
        if (!steps.isEmpty()) {
            show(survey.exposures());
            messages.line("If one of the groups is no longer used, or has auto.offset.reset=none, accept it with "
                    + SkipOption.NAME + " GROUP.");
            steps.add("Run the same command again.");
            throw CommandException.refused(message).withSteps(steps);
        }
        if (survey.listing().whyIncomplete().isPresent() && !option.accepts(SkipOption.ALL)) {
            messages.line("If no other group reads these partitions, add " + SkipOption.NAME + " '*'.");
            throw CommandException.refused(message + ". The command may not see every group, because "
                    + survey.listing().whyIncomplete().get());
        }
    }

    private List<String> steps(List<Exposure> atRisk, Set<String> hidden) {
        List<String> steps = new ArrayList<>();
        List<String> unseen = hidden.stream().filter(id -> !option.accepts(id)).toList();
        if (!unseen.isEmpty()) {
            steps.add("Give this login Describe and Read on the groups " + Formats.some(unseen) + ". " + Acls.ADVICE
                    + ".");
        }
        Map<GroupAdvice, Set<String>> byAdvice = new EnumMap<>(GroupAdvice.class);
        atRisk.forEach(exposure -> byAdvice.computeIfAbsent(exposure.advice(), unused -> new TreeSet<>())
                .add(exposure.group().id()));
        byAdvice.forEach((advice, ids) -> steps.add(advice.stepFor(Formats.some(ids))));
        steps.replaceAll(EscapingWriter::oneLine);
        return steps;
    }

    private void show(List<Exposure> exposures) {
        if (!exposures.isEmpty()) {
            messages.line("These groups have not passed the offsets in question:");
        }
        for (Exposure exposure : exposures) {
            String accepted = option.accepts(exposure.group().id()) ? " (accepted)" : "";
            messages.line("    " + EscapingWriter.oneLine(exposure.describe()) + accepted);
        }
    }
}
