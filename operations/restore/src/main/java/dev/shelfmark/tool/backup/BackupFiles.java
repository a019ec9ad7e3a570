package dev.shelfmark.tool.backup;

import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.failure.CommandException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;

/** The file of {@code --file}, and the files that {@code backup-settings} writes beside it. */
final class BackupFiles {
    private static final DateTimeFormatter STAMP =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final ResultFile result;

    /** Fails if the file cannot be written. */
    BackupFiles(Path file) {
        result = new ResultFile("--file", file);
    }

    /** Returns the saved backup, or {@link SettingsBackup#NONE}. Fails if it is the backup of another cluster. */
    SettingsBackup saved(String clusterId) {
        return read(result.file(), clusterId);
    }

    private static SettingsBackup read(Path file, String clusterId) {
        if (file.toFile().length() == 0) {
            return SettingsBackup.NONE;
        }
        SettingsBackup saved = JsonFile.read(file, SettingsBackup.class, "backup-settings");
        if (!saved.clusterId().equals(clusterId)) {
            throw CommandException.refused(file + " is the backup of cluster " + saved.clusterId()
                    + ", but the brokers belong to cluster " + clusterId
                    + ". Move the file away, together with any .incomplete file of that cluster, or choose another"
                    + " file name");
        }
        return saved;
    }

    void replace(SettingsBackup backup) {
        JsonFile.write(result, backup);
    }

    /** Copies the saved file to a name with its time, so that accepting a loss by mistake destroys nothing. */
    Path keep(SettingsBackup saved) {
        Path copy = beside(STAMP.format(Instant.ofEpochMilli(saved.takenAtMs())));
        new ResultFile("--file", copy).writePrivately(out -> Files.copy(result.file(), out));
        return copy;
    }

    Path incomplete() {
        return beside("incomplete");
    }

    /**
     * Writes {@link #incomplete}, and returns whether it did. After a long outage, that file is the newest record of the
     * cluster, so a backup that has lost something since then does not replace it either.
     */
    boolean saveAside(SettingsBackup saved, SettingsBackup backup, Function<SettingsBackup, List<String>> lossesSince) {
        ResultFile aside = new ResultFile("--file", incomplete());
        SettingsBackup earlier = read(aside.file(), backup.clusterId());
        if (earlier.takenAtMs() > saved.takenAtMs()
                && !lossesSince.apply(earlier).isEmpty()) {
            return false;
        }
        JsonFile.write(aside, backup);
        return true;
    }

    private Path beside(String suffix) {
        return Path.of(result.file() + "." + suffix);
    }
}
