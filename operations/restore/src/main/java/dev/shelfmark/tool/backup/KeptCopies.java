package dev.shelfmark.tool.backup;

import dev.shelfmark.tool.restore.files.BackupRuns;
import dev.shelfmark.tool.restore.files.BackupRuns.Run;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.console.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Saves the last run before a drop from being thinned out. Nothing tells which drop was a loss, so a copy never gives way
 * to a later one, and the operator is asked to step in when there are too many.
 */
final class KeptCopies {
    private static final int MAX_COPIES = 3;
    private static final int BLOCK_BYTES = 4096;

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
            if (!hasRoomForCopyAndRun(path)) {
                messages.warning(warning + "copy " + path + " to another disk now, because a restore may need it, and"
                        + " this disk has no room for a kept copy (docs/guides/backup.md#which-runs-are-kept)");
                return;
            }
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

    /** The new run matters more than the copy, which would otherwise take the room that thinning has just made. */
    private static boolean hasRoomForCopyAndRun(Path original) {
        try {
            return Files.getFileStore(original).getUsableSpace() >= 2 * (Files.size(original) + BLOCK_BYTES);
        } catch (IOException unknown) {
            // Some containers hide their mounts. The copy itself then tells what is wrong, if anything.
            return true;
        }
    }
}
