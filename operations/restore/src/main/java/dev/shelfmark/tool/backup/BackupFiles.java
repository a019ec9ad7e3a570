package dev.shelfmark.tool.backup;

import dev.shelfmark.tool.backup.EarlierRuns.Refusal;
import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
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
    private final Messages messages;
    private final List<Long> timesAtTheStart;
    private boolean isIncompleteUnreadable;

    /** Fails if the file cannot be written. */
    BackupFiles(Path file, Messages messages) {
        this.messages = messages;
        result = new ResultFile("--file", file);
        timesAtTheStart = modificationTimes();
    }

    /**
     * Lets {@code writing} change the files. Fails if another run is writing or has written meanwhile, because this run
     * has not compared its backup with that one. The lock covers only the writing, so that a run that hangs on the
     * brokers keeps out no other. The operating system releases it when a process dies, so its file means nothing.
     */
    void change(Runnable writing) {
        Path lock = beside("lock");
        boolean isLocked = false;
        try (FileChannel channel = FileChannel.open(
                lock, StandardOpenOption.CREATE, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)) {
            if (channel.tryLock() == null) {
                throw overtaken();
            }
            isLocked = true;
            changeUnlessOvertaken(writing);
        } catch (OverlappingFileLockException e) {
            throw overtaken();
        } catch (IOException e) {
            // Some mounted file systems have no locks. The files' times still reveal all but a simultaneous write.
            messages.warning("cannot lock " + lock + ": " + FileErrors.reason(e) + ". Start only one run at a time");
            if (!isLocked) {
                changeUnlessOvertaken(writing);
            }
        }
    }

    private void changeUnlessOvertaken(Runnable writing) {
        if (!modificationTimes().equals(timesAtTheStart)) {
            throw overtaken();
        }
        writing.run();
    }

    private CommandException overtaken() {
        return CommandException.refused("nothing was saved, because another run has meanwhile changed " + result.file()
                + " or a file beside it. Run the command again, and start only one at a time");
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
        SettingsBackup aside = readIncomplete();
        boolean isNewer = aside.clusterId().equals(clusterId) && aside.takenAtMs() > saved.takenAtMs();
        // A refusal protects the backups beside it, so it means nothing once they have been moved away.
        boolean isRefused = Files.exists(refused()) && (isNewer || !saved.equals(SettingsBackup.NONE));
        return new EarlierRuns(
                saved,
                isNewer ? aside : SettingsBackup.NONE,
                isRefused ? Optional.of(JsonFile.read(refused(), Refusal.class, "backup-settings")) : Optional.empty());
    }

    /** The file may be left over from long ago, so it must not stop the backups of a healthy cluster. */
    private SettingsBackup readIncomplete() {
        try {
            return readBackup(incomplete());
        } catch (CommandException e) {
            messages.warning("ignoring the incomplete backup: " + e.getMessage());
            isIncompleteUnreadable = true;
            return SettingsBackup.NONE;
        }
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
        if (isIncompleteUnreadable) {
            moveIncompleteAway();
        }
        readOwn(incomplete(), backup.clusterId());
        JsonFile.write(new ResultFile("--file", incomplete()), backup);
    }

    /** Another user or another release may still be able to read it. */
    private void moveIncompleteAway() {
        try {
            Instant written = Files.getLastModifiedTime(incomplete()).toInstant();
            Path kept = Files.move(incomplete(), beside("incomplete." + STAMP.format(written)));
            messages.line("kept the unreadable backup in " + kept);
        } catch (IOException e) {
            throw CommandException.usage("--file: cannot rename " + incomplete() + ": " + FileErrors.reason(e), e);
        }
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
