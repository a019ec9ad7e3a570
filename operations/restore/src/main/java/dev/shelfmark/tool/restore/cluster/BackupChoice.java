package dev.shelfmark.tool.restore.cluster;

import dev.shelfmark.tool.restore.files.BackupRuns;
import dev.shelfmark.tool.restore.files.BackupRuns.Run;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.restore.files.Shrinkage;
import dev.shelfmark.tool.support.cli.SameCommand;
import dev.shelfmark.tool.support.cli.ToolContext;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Makes the operator choose if another run may be better than the named backup, because the timer also saves a cluster
 * that has lost its disks. A dated file has no runs beside it, so naming one chooses it.
 *
 * <p>We offer the last run before each drop. Since a cluster can also shrink or grow in small steps, we add the last run
 * that has markedly more than the named one. A run can be large, so only two are in memory besides the named one.
 */
final class BackupChoice {
    static final String OPTION = "--settings-backup";
    static final String TRUST = "--trust-backup";
    private static final String WRONG_CLOCK =
            "The timer's clock was wrong for a while, which can look like a loss, and a run's date may be wrong too. ";

    private final BackupRuns runs;
    private final SettingsBackup named;
    private final long nowMs;
    private final Messages messages;

    /** Where the named backup stands among the runs. */
    private final Run position;

    /** The sentence that offers each run. */
    private final NavigableMap<Run, String> offers = new TreeMap<>(Run.OLDEST_FIRST);

    private Map.@Nullable Entry<Run, String> lastWithMore;
    private @Nullable Run lastWithAllGroups;

    private record Read(Run run, SettingsBackup backup) {
        boolean hasAllGroups() {
            return !backup.mayLackGroups();
        }
    }

    private BackupChoice(BackupRuns runs, SettingsBackup named, long nowMs, Messages messages) {
        this.nowMs = nowMs;
        this.runs = runs;
        this.named = named;
        this.messages = messages;
        int series = runs.dated().stream().mapToInt(Run::series).max().orElse(Run.FIRST_SERIES);
        position = runs.find(named.takenAtMs()).orElse(new Run(runs.file(), series, named.takenAtMs(), null));
    }

    /** Fails with a command for each choice, unless {@code named}, which is the runs' own file, is the only one. */
    static void requireNoBetterThan(SettingsBackup named, BackupRuns runs, CommandSpec command, Messages messages) {
        BackupChoice choice =
                new BackupChoice(runs, named, ToolContext.of(command).clock().millis(), messages);
        choice.compareRuns();
        if (!choice.offers.isEmpty()) {
            throw CommandException.refused(
                            "nothing was changed, because another backup may be better than " + runs.file())
                    .withSteps(choice.steps(command));
        }
    }

    private void compareRuns() {
        Read previous = null;
        for (Run run : oldestFirst()) {
            // A run's second file is needed only if the first is damaged.
            if (previous != null && !run.isAfter(previous.run())) {
                continue;
            }
            Read current = read(run);
            if (current.backup().clusterId().equals(named.clusterId())) {
                boolean followsOutage = previous != null && !previous.hasAllGroups();
                if (previous != null) {
                    offerIfDropped(previous, current);
                }
                previous = current;
                examine(current, followsOutage);
            }
        }
        Optional.ofNullable(lastWithMore).ifPresent(last -> offers.putIfAbsent(last.getKey(), last.getValue()));
        offers.remove(position);
    }

    private List<Run> oldestFirst() {
        // The timer never deletes the files of earlier releases. One without a time is read for its warning.
        Stream<Run> undated = runs.undated().stream()
                .filter(run -> run.takenAtMs() == 0
                        || Math.min(named.takenAtMs(), nowMs) - run.takenAtMs() <= BackupRuns.KEPT_FOR_MS);
        return Stream.of(Stream.of(position), runs.dated().stream(), undated)
                .flatMap(some -> some)
                .sorted(Run.OLDEST_FIRST)
                .toList();
    }

    private Read read(Run run) {
        return new Read(run, run.equals(position) ? named : BackupRuns.tryToRead(run.path(), messages));
    }

    private void examine(Read current, boolean followsOutage) {
        Run run = current.run();
        if (current.hasAllGroups()) {
            // The runs of an outage may have lacked groups, which must neither count as a drop nor hide one.
            if (followsOutage && lastWithAllGroups != null) {
                offerIfDropped(read(lastWithAllGroups), current);
            }
            lastWithAllGroups = run;
        }
        if (run.isKeptCopy()) {
            // Emptied logs grow again, and groups commit again, so the runs that showed the drop may be gone.
            offers.put(run, offer(current, "The cluster may have lost something after it"));
        }
        // Logs grow all the time, so it means nothing that a later run has longer ones.
        List<String> less = run.isAfter(position)
                ? Shrinkage.ofCounts(named, current.backup(), true)
                : Shrinkage.of(named, current.backup(), true);
        if (!less.isEmpty()) {
            lastWithMore = Map.entry(
                    run, offer(current, "Compared with it, " + runs.file() + " has " + String.join(", ", less)));
        }
    }

    private void offerIfDropped(Read before, Read after) {
        List<String> less = Shrinkage.of(after.backup(), before.backup(), after.hasAllGroups());
        if (!less.isEmpty()) {
            offers.put(before.run(), offer(before, "After it, the cluster had " + String.join(", ", less)));
        }
    }

    private static String offer(Read read, String why) {
        return "Or use " + read.backup().describe() + ". " + why;
    }

    private List<String> steps(CommandSpec command) {
        List<String> steps = new ArrayList<>();
        steps.add("If you know that nothing had been lost by then, use " + runs.file() + ", " + named.describe() + ":\n"
                + (position.path().equals(runs.file()) ? SameCommand.with(command, TRUST) : naming(position, command)));
        offers.forEach((run, offer) -> steps.add(offer + ":\n" + naming(run, command)));
        boolean hadWrongClock =
                runs.dated().stream().anyMatch(run -> run.series() != position.series() || run.takenAtMs() > nowMs);
        // People paste the last line, and any of the candidates may date from after the loss.
        steps.add((hadWrongClock ? WRONG_CLOCK : "")
                + "Choose the last backup from before the loss (docs/guides/backup.md#choose-a-backup).");
        return steps;
    }

    private static String naming(Run run, CommandSpec command) {
        return SameCommand.replacing(command, OPTION, run.path().toString());
    }
}
