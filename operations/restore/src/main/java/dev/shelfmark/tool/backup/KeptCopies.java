package dev.shelfmark.tool.backup;

import dev.shelfmark.tool.restore.files.BackupRuns;
import dev.shelfmark.tool.restore.files.BackupRuns.Run;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.console.Shell;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Saves the last run before a drop from being thinned out. Nothing tells which drop was a loss, so a copy never gives way
 * to a later one, and the operator is asked to step in when there are too many.
 */
final class KeptCopies {
    private static final int MAX_COPIES = 3;

    private final BackupRuns runs;
    private final Messages messages;

    KeptCopies(BackupRuns runs, Messages messages) {
        this.runs = runs;
        this.messages = messages;
    }

    /**
     * Warns of a drop, and keeps the run before it if there is room.
     *
     * @param drop completes "the cluster has"
     */
    void keep(SettingsBackup before, List<String> drop, long nowMs) {
        List<Run> ours = runs.datedOf(before.clusterId());
        String warning = "compared with " + before.describe() + ", the cluster has " + String.join(", ", drop)
                + ". If you did not expect that, ";
        Optional<Run> kept = ours.stream()
                .filter(run -> run.isKeptCopy() && run.takenAtMs() == before.takenAtMs())
                .findFirst();
        Run original = kept.or(() -> runs.find(before.takenAtMs()))
                .orElseGet(() -> new Run(runs.beside("incomplete"), Run.FIRST_SERIES, before.takenAtMs(), null));
        Path path = original.path();
        if (kept.isEmpty()) {
            if (ours.stream().filter(Run::isKeptCopy).count() >= MAX_COPIES) {
                messages.warning(warning + "a restore may need that run (docs/guides/backup.md#choose-a-backup). "
                        + MAX_COPIES + " copies are kept already, so copy it yourself now: cp -p "
                        + Shell.quote(path.toString()) + " " + Shell.quote(path + ".saved"));
                return;
            }
            path = BackupFiles.copy(path, runs.keptNameOf(original, nowMs));
        }
        messages.warning(warning + "you may need " + path + " for a restore (docs/guides/restore.md)");
    }
}
