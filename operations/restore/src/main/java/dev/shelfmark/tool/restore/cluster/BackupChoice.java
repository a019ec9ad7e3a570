package dev.shelfmark.tool.restore.cluster;

import com.google.common.collect.Maps;
import dev.shelfmark.tool.restore.files.BackupRuns;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.restore.files.Shrinkage;
import dev.shelfmark.tool.support.cli.SameCommand;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Makes the operator choose if another run may be better than the named backup, because the timer also saves a cluster
 * that has lost its disks. A dated file has no runs beside it, so naming one chooses it.
 */
record BackupChoice(BackupRuns runs, CommandSpec command, Messages messages) {
    static final String OPTION = "--settings-backup";
    static final String TRUST = "--trust-backup";

    void requireNoBetterThan(SettingsBackup named) {
        Map<Path, BackupRuns.Run> dated = Maps.uniqueIndex(runs.dated(), BackupRuns.Run::path);
        Map<Long, String> candidates = new TreeMap<>();
        for (Path path : runs.all().toList()) {
            SettingsBackup other = BackupRuns.tryToRead(path, messages);
            List<String> less = Shrinkage.of(named, other, true);
            BackupRuns.Run run = dated.get(path);
            // Emptied logs grow again, and groups commit again, so only the timer may have seen the difference.
            boolean isKept = run != null && run.keptUntil() != null && run.takenAtMs() != named.takenAtMs();
            // The timer never deletes the files of earlier releases.
            boolean isOutdated = run == null && named.takenAtMs() - other.takenAtMs() > BackupRuns.KEPT_FOR_MS;
            if (other.clusterId().equals(named.clusterId()) && !isOutdated && (isKept || !less.isEmpty())) {
                String why = less.isEmpty()
                        ? "The cluster may have lost something after it"
                        : "Compared with it, " + runs.file() + " has " + String.join(", ", less);
                candidates.putIfAbsent(
                        other.takenAtMs(), "Or use " + other.describe() + ". " + why + ":\n" + naming(path));
            }
        }
        if (candidates.isEmpty()) {
            return;
        }
        List<String> steps = new ArrayList<>(candidates.values());
        steps.add(
                0,
                "If you know that nothing had been lost by then, use " + runs.file() + ", " + named.describe() + ":\n"
                        + runs.find(named.takenAtMs()).map(this::naming).orElse(SameCommand.with(command, TRUST)));
        // People paste the last line, and any of the candidates may date from after the loss.
        steps.add("Choose the last backup from before the loss (docs/guides/backup.md#choose-a-backup).");
        throw CommandException.refused("nothing was changed, because another backup may be better than " + runs.file())
                .withSteps(steps);
    }

    private String naming(Path path) {
        return SameCommand.replacing(command, OPTION, path.toString());
    }
}
