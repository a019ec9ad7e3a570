package dev.shelfmark.tool.backup;

import dev.shelfmark.tool.backup.EarlierRuns.Refusal;
import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** The file of {@code --file}, and the files that {@code backup-settings} writes beside it. */
final class BackupFiles {
    private static final DateTimeFormatter STAMP =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final ResultFile result;
    private final List<Long> timesAtTheStart;

    /** Fails if the file cannot be written. */
    BackupFiles(Path file) {
        result = new ResultFile("--file", file);
        timesAtTheStart = modificationTimes();
    }

    /**
     * Fails if another run has written meanwhile, because this run has not compared its backup with that one. We take no
     * lock, since a mounted bucket may offer none, and a run that hangs would keep out all later ones.
     */
    void requireUnchanged() {
        if (!modificationTimes().equals(timesAtTheStart)) {
            throw CommandException.refused("nothing was saved, because another run has meanwhile changed "
                    + result.file() + " or a file beside it. Run the command again, and start only one at a time");
        }
    }

    /** A missing file has the time 0. */
    private List<Long> modificationTimes() {
        return Stream.of(result.file(), incomplete(), refused())
                .map(file -> file.toFile().lastModified())
                .toList();
    }

    /** Fails if the saved backup is that of another cluster. */
    EarlierRuns read(String clusterId) {
        SettingsBackup saved = readOwn(result.file(), clusterId);
        SettingsBackup aside = readBackup(incomplete());
        boolean isNewer = aside.clusterId().equals(clusterId) && aside.takenAtMs() > saved.takenAtMs();
        // A refusal protects the backups beside it, so it means nothing once they have been moved away.
        boolean isRefused = Files.exists(refused()) && (isNewer || !saved.equals(SettingsBackup.NONE));
        return new EarlierRuns(
                saved,
                isNewer ? aside : SettingsBackup.NONE,
                isRefused ? Optional.of(JsonFile.read(refused(), Refusal.class, "backup-settings")) : Optional.empty());
    }

    private static SettingsBackup readBackup(Path file) {
        return file.toFile().length() == 0
                ? SettingsBackup.NONE
                : JsonFile.read(file, SettingsBackup.class, "backup-settings");
    }

    private static SettingsBackup readOwn(Path file, String clusterId) {
        SettingsBackup saved = readBackup(file);
        if (!saved.equals(SettingsBackup.NONE) && !saved.clusterId().equals(clusterId)) {
            throw CommandException.refused(file + " is the backup of cluster " + saved.clusterId()
                    + ", but the brokers belong to cluster " + clusterId
                    + ". Move the file away, together with any .incomplete file of that cluster, or choose another"
                    + " file name");
        }
        return saved;
    }

    /** Replaces the file, which ends a refusal. */
    void replace(SettingsBackup backup) {
        JsonFile.write(result, backup);
        try {
            Files.deleteIfExists(refused());
        } catch (IOException e) {
            throw CommandException.usage("--file: cannot delete " + refused() + ": " + FileErrors.reason(e), e);
        }
    }

    /** Copies a backup's file to a name with its time, so that accepting a loss by mistake destroys nothing. */
    Path keep(Path file, SettingsBackup content) {
        Path copy = beside(STAMP.format(Instant.ofEpochMilli(content.takenAtMs())));
        new ResultFile("--file", copy).writePrivately(out -> Files.copy(file, out));
        return copy;
    }

    Path incomplete() {
        return beside("incomplete");
    }

    /** Replaces {@link #incomplete}, unless it is the backup of another cluster. */
    void saveAside(SettingsBackup backup) {
        readOwn(incomplete(), backup.clusterId());
        JsonFile.write(new ResultFile("--file", incomplete()), backup);
    }

    void remember(Refusal refusal) {
        JsonFile.write(new ResultFile("--file", refused()), refusal);
    }

    private Path refused() {
        return beside("refused");
    }

    private Path beside(String suffix) {
        return Path.of(result.file() + "." + suffix);
    }
}
