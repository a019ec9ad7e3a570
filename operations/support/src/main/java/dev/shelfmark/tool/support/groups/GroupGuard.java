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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/**
 * Makes sure that giving up offsets costs the groups only those offsets. When a leader tells a consumer that its offset
 * is out of range, the default {@code auto.offset.reset=latest} makes the consumer skip to the end of the log. If
 * offsets 100 to 199 are given up, a group therefore needs the following:
 *
 * <pre>
 * its offset    the group          what happens
 * 200 or more   has passed them    nothing
 * 100 to 199    is stopped         it is moved to 200
 * 100 to 199    is running         refused, until the operator has stopped it
 * below 100     is further back    refused, until it has read up to 100
 * </pre>
 *
 * <p>Most commands need only {@link #requireNoSkips} for their preview, and {@link #giveUp}.
 */
public final class GroupGuard {

    private final Groups groups;
    private final SkipOption option;
    private final Messages messages;

    /** Groups without members that have committed nevertheless, because their consumers assign themselves partitions. */
    private final Set<String> committing = new HashSet<>();

    public GroupGuard(Groups groups, SkipOption option, Messages messages) {
        this.groups = groups;
        this.option = option;
        this.messages = messages;
    }

    /**
     * Refuses as {@link #requireNoSkips} does, moves the stopped groups, makes the change, and looks at the groups again.
     *
     * @return the result of {@link #lookAgain}
     */
    public boolean giveUp(Collection<Loss> losses, Runnable change) {
        // A group that stands before two losses can reach the second only if we move it past the first.
        if (survey(losses).movable().stream().allMatch(Exposure::isCuredByMove)) {
            requireNoSkips(losses);
        }
        moveStoppedGroups(losses);
        requirePassed(losses);
        change.run();
        return lookAgain(losses);
    }

    /** Lists the groups that have not passed the losses, and fails if moving the stopped ones is not enough. */
    public void requireNoSkips(Collection<Loss> losses) {
        require(losses, Exposure::isCuredByMove, true);
    }

    /** Like {@link #requireNoSkips}, while tiered storage is paused, so that no group can read on. */
    public void requireNoSkipsWhilePaused(Collection<Loss> losses) {
        require(losses, Exposure::isCuredByMove, false);
    }

    /** Fails unless every group has passed the losses, or the operator has accepted it. */
    public void requirePassed(Collection<Loss> losses) {
        Survey survey = survey(losses);
        if (!atRisk(survey, exposure -> false).isEmpty()) {
            show(survey);
            throw refusal(survey, exposure -> false, true);
        }
    }

    /** Moves the groups that have reached a loss past it, provided that they are stopped and their offsets stay still. */
    public void moveStoppedGroups(Collection<Loss> losses) {
        List<Exposure> first = survey(losses).movable();
        if (first.isEmpty()) {
            return;
        }
        messages.line("waiting to see whether the stopped groups' offsets stay still");
        groups.awaitCommits();
        List<Exposure> second = survey(losses).movable();
        Set<Group> still = first.stream().map(Exposure::group).collect(Collectors.toSet());
        Set<String> moved = new HashSet<>();
        Multimaps.index(second, Exposure::group).asMap().forEach((group, exposures) -> {
            if (still.contains(group) && move(group, exposures)) {
                moved.add(group.id());
            } else {
                committing.add(group.id());
            }
        });
        if (!moved.isEmpty()) {
            // A consumer that waits at a lost segment commits the same offset again and again, which undoes the move.
            groups.awaitCommits();
            survey(losses).movable().stream()
                    .map(exposure -> exposure.group().id())
                    .filter(moved::contains)
                    .forEach(committing::add);
        }
    }

    private boolean move(Group group, Collection<Exposure> exposures) {
        Map<TopicPartition, Long> offsets =
                exposures.stream().collect(Collectors.toMap(Exposure::partition, Exposure::resumesAt));
        if (!groups.move(group, offsets)) {
            return false;
        }
        for (Exposure exposure : exposures) {
            messages.line(EscapingWriter.oneLine("moved the group " + group.id() + " from offset " + exposure.offset()
                    + " to " + exposure.resumesAt() + " in " + exposure.partition()));
        }
        return true;
    }

    /**
     * Looks at the groups after the change, because one may have started or been reset in the meantime. Names each such
     * group with its offset, and returns whether there is none.
     */
    public boolean lookAgain(Collection<Loss> losses) {
        List<Exposure> late = survey(losses).exposures().stream()
                .filter(exposure -> !option.accepts(exposure.group().id()))
                .toList();
        if (!late.isEmpty()) {
            messages.line("The offsets were given up, but these groups have come before them in the meantime:");
            late.forEach(this::show);
            messages.next(
                    "stop these groups at once, and restart them with auto.offset.reset=none, or they will skip to"
                            + " the end of the log (docs/guides/repair.md#move-consumers-past-a-gap)");
        }
        return late.isEmpty();
    }

    private record Survey(Listing listing, List<Exposure> exposures) {
        List<Exposure> movable() {
            return exposures.stream().filter(Exposure::isMovable).toList();
        }
    }

    private Survey survey(Collection<Loss> losses) {
        Listing listing = losses.isEmpty()
                ? Listing.NONE
                : groups.list(losses.stream().map(Loss::partition).collect(Collectors.toSet()));
        List<Group> all = listing.groups().stream()
                .map(group -> committing.contains(group.id())
                        ? new Group(group.id(), group.isShareGroup(), true, group.offsets())
                        : group)
                .toList();
        return new Survey(listing, Exposure.of(all, losses));
    }

    private void require(Collection<Loss> losses, Predicate<Exposure> isSafe, boolean canRead) {
        Survey survey = survey(losses);
        show(survey);
        if (!atRisk(survey, isSafe).isEmpty()) {
            throw refusal(survey, isSafe, canRead);
        }
    }

    /** Returns the values that {@link SkipOption} lacks. */
    private Set<String> atRisk(Survey survey, Predicate<Exposure> isSafe) {
        if (survey.listing().whyIncomplete().isPresent() && !option.acceptsAll()) {
            return Set.of(SkipOption.ALL);
        }
        return Stream.concat(
                        survey.listing().hidden().stream(),
                        survey.exposures().stream()
                                .filter(isSafe.negate())
                                .map(exposure -> exposure.group().id()))
                .filter(group -> !option.accepts(group))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private void show(Survey survey) {
        if (!survey.exposures().isEmpty()) {
            messages.line("These groups have not passed the offsets that would be given up:");
            survey.exposures().forEach(this::show);
        }
    }

    private void show(Exposure exposure) {
        String accepted = option.accepts(exposure.group().id()) ? " (" + SkipOption.NAME + ")" : "";
        messages.line("    " + EscapingWriter.oneLine(exposure.describe()) + accepted);
    }

    /** The safe way on comes last, because that is the line that people read. */
    private CommandException refusal(Survey survey, Predicate<Exposure> isSafe, boolean canRead) {
        Set<String> atRisk = atRisk(survey, isSafe);
        messages.line("If a group is no longer used, or has auto.offset.reset=none, accept it with this option:");
        messages.line("    " + SkipOption.accepting(atRisk));
        String message = "groups could skip intact records up to the end of the log, so no offsets were given up";
        return survey.listing()
                .whyIncomplete()
                .filter(why -> !option.acceptsAll())
                .map(why -> CommandException.refused(message + ". The command may not see every group, because " + why))
                .orElseGet(() -> CommandException.refused(message).withSteps(steps(survey, atRisk, canRead)));
    }

    private static List<String> steps(Survey survey, Set<String> atRisk, boolean canRead) {
        List<String> steps = new ArrayList<>();
        List<String> hidden =
                survey.listing().hidden().stream().filter(atRisk::contains).toList();
        if (!hidden.isEmpty()) {
            steps.add("Give this login Describe and Read on the groups " + Formats.some(hidden) + ". " + Acls.ADVICE);
        }
        Set<String> waiting = names(survey, atRisk, exposure -> exposure.hasReachedLoss() && !exposure.isMovable());
        if (!waiting.isEmpty()) {
            steps.add("Stop " + Formats.some(waiting) + " now. A consumer that waits for a lost segment also floods"
                    + " the leader's log");
        }
        Set<String> beforeTwo = names(survey, atRisk, exposure -> exposure.isMovable() && !exposure.isCuredByMove());
        if (!beforeTwo.isEmpty() && canRead) {
            steps.add("Run the command with --yes, which moves " + Formats.some(beforeTwo) + " past the first loss");
        }
        Set<String> behind =
                names(survey, atRisk, exposure -> exposure.nextLoss().isPresent());
        String again = "Run the same command again";
        if (!behind.isEmpty() && canRead) {
            steps.add("Let " + Formats.some(behind) + " read up to the offset shown above, and stop there");
        } else if (!behind.isEmpty()) {
            steps.add("Give " + Formats.some(behind) + " auto.offset.reset=none, because no group can read on while"
                    + " tiered storage is paused (docs/guides/repair.md#move-consumers-past-a-gap)");
            again += ", with the option above";
        }
        steps.add(again);
        return steps.stream().map(step -> EscapingWriter.oneLine(step) + ".").toList();
    }

    private static Set<String> names(Survey survey, Set<String> atRisk, Predicate<Exposure> wanted) {
        return survey.exposures().stream()
                .filter(wanted)
                .map(exposure -> exposure.group().id())
                .filter(atRisk::contains)
                .collect(Collectors.toCollection(TreeSet::new));
    }
}
