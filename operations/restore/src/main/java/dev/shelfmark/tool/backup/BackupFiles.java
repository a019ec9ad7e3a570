package dev.shelfmark.tool.backup;

import dev.shelfmark.tool.restore.files.BackupRuns;
import dev.shelfmark.tool.restore.files.BackupRuns.Run;
import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.restore.files.Shrinkage;
import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.console.Messages;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/** The file of {@code --file}, and the files that {@code backup-settings} writes beside it. */
final class BackupFiles {
    private final ResultFile result;
    private final BackupRuns runs;
    private final Messages messages;
    private final List<Run> runsAtTheStart;

    /** Fails if the file cannot be written. */
    BackupFiles(Path file, Messages messages) {
        this.messages = messages;
        result = new ResultFile("--file", file);
        runs = new BackupRuns(file);
        runsAtTheStart = runs.dated();
    }

    /**
     * Lets {@code writing} change the files. Fails if another run is writing or has written meanwhile, because this run
     * has not compared its backup with that one. The lock covers only the writing, so that a run that hangs on the
     * brokers keeps out no other. The operating system releases it when a process dies, so its file means nothing.
     */
    void change(Runnable writing) {
        Path lock = runs.beside("lock");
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
            // Some mounted file systems have no locks. The files' names still reveal all but a simultaneous write.
            messages.warning("cannot lock " + lock + ": " + FileErrors.reason(e) + ". Start only one run at a time");
            if (!isLocked) {
                changeUnlessOvertaken(writing);
            }
        }
    }

    private void changeUnlessOvertaken(Runnable writing) {
        if (!runs.dated().equals(runsAtTheStart)) {
            throw overtaken();
        }
        writing.run();
    }

    private CommandException overtaken() {
        return CommandException.refused("nothing was saved, because another run has meanwhile changed " + result.file()
                + " or a file beside it. Run the command again, and start only one at a time");
    }

    /** Fails if the backups are those of another cluster, because this run would replace them and thin them out. */
    EarlierRuns read(String clusterId, long nowMs) {
        Path file = result.file();
        SettingsBackup saved = file.toFile().length() == 0 ? SettingsBackup.NONE : BackupRuns.tryToRead(file, messages);
        requireCluster(file, saved, clusterId);
        Supplier<Stream<SettingsBackup>> all = () -> runs.all()
                .map(path -> BackupRuns.tryToRead(path, messages))
                .filter(backup -> backup.clusterId().equals(clusterId));
        for (Run run : runsAtTheStart) {
            if (run.keptUntil() == null && run.takenAtMs() > saved.takenAtMs() && run.takenAtMs() <= nowMs) {
                SettingsBackup newer = BackupRuns.tryToRead(run.path(), messages);
                requireCluster(run.path(), newer, clusterId);
                return new EarlierRuns(saved, newer.equals(SettingsBackup.NONE) ? saved : newer, all);
            }
        }
        // The previous run may be that of an earlier release, whose name does not show its time.
        Stream<SettingsBackup> undated = runsAtTheStart.isEmpty() ? all.get() : Stream.empty();
        return new EarlierRuns(saved, undated.reduce(saved, (a, b) -> b.takenAtMs() > a.takenAtMs() ? b : a), all);
    }

    private void requireCluster(Path path, SettingsBackup backup, String clusterId) {
        if (!backup.equals(SettingsBackup.NONE) && !backup.clusterId().equals(clusterId)) {
            throw CommandException.refused(path + " is the backup of cluster " + backup.clusterId()
                    + ", but the brokers belong to cluster " + clusterId + ". Choose another file name, or move "
                    + result.file() + "* away");
        }
    }

    /** Saves a run, and returns its file. Nothing is replaced or deleted before all that must stay has been copied. */
    Path save(SettingsBackup backup, EarlierRuns earlier, boolean isWhole, boolean hasAllGroups) {
        long nowMs = backup.takenAtMs();
        SettingsBackup saved = earlier.saved();
        boolean isFirst = saved.equals(SettingsBackup.NONE);
        if (!isFirst && runs.find(saved.takenAtMs()).isEmpty()) {
            copy(result.file(), runs.permanentNameOf(saved.takenAtMs()));
        }
        // Earlier releases replaced their failed run each time, so it may no longer show the loss that made it fail.
        if (!isFirst && runsAtTheStart.isEmpty() && earlier.latest().takenAtMs() > saved.takenAtMs()) {
            keep(saved, List.of("had an outage or a loss before Shelfmark was upgraded"), nowMs);
        }
        earlier.predecessors().forEach(before -> keep(before, Shrinkage.of(backup, before, hasAllGroups), nowMs));
        Path run = runs.nameOf(nowMs);
        JsonFile.write(new ResultFile("--file", run), backup);
        // The run in --file stays even during a long outage, because a restore may have to name it.
        thinOut(backup, runs.nameOf(saved.takenAtMs()));
        if (isFirst && result.file().toFile().length() > 0) {
            setAside(backup.clusterId(), run);
        }
        return isWhole || isFirst ? copy(run, result.file()) : run;
    }

    private void thinOut(SettingsBackup backup, Path spared) {
        long nowMs = backup.takenAtMs();
        ToIntFunction<Run> shorterLogs = run -> Shrinkage.lostLogs(backup, BackupRuns.tryToRead(run.path(), messages));
        Stream.concat(
                        Thinning.surplus(runs.dated(), nowMs, shorterLogs).stream()
                                .map(Run::path),
                        result.leftovers(nowMs))
                .filter(path -> !path.equals(spared) && !path.toFile().delete())
                .forEach(path -> messages.warning("cannot delete the old backup " + path));
    }

    /** Copies an unreadable file, or fails unless it begins like our backups, because it may be named by mistake. */
    private void setAside(String clusterId, Path run) {
        String ours = "{\"version\":0,\"clusterId\":\"" + clusterId + "\",\"bootstrapServers\":";
        try (InputStream in = Files.newInputStream(result.file())) {
            String start = new String(in.readNBytes(ours.length()), StandardCharsets.UTF_8);
            if (!ours.startsWith(start.replaceFirst("\\d", "0"))) {
                throw CommandException.refused("the backup was saved in " + run + ", but not in " + result.file()
                        + ", which may be something else. Correct --file, or if it is a damaged backup, move it away");
            }
        } catch (IOException e) {
            throw CommandException.usage("--file: cannot read " + result.file() + ": " + FileErrors.reason(e), e);
        }
        messages.line("kept the damaged backup in " + copy(result.file(), Path.of(run + ".damaged")));
    }

    private void keep(SettingsBackup before, List<String> less, long nowMs) {
        long timeMs = before.takenAtMs();
        if (less.isEmpty()) {
            return;
        }
        Path kept = runsAtTheStart.stream()
                .filter(run -> run.takenAtMs() == timeMs && run.isKeptAt(nowMs))
                .map(Run::path)
                .findFirst()
                .orElseGet(() -> copy(
                        runs.find(timeMs).orElse(runs.beside("incomplete")),
                        runs.keptNameOf(timeMs, nowMs + BackupRuns.KEPT_FOR_MS)));
        messages.warning("compared with " + before.describe() + ", the cluster has " + String.join(", ", less)
                + ". If you did not expect that, you may need " + kept + " for a restore (docs/guides/restore.md)");
    }

    private static Path copy(Path from, Path to) {
        new ResultFile("--file", to).writePrivately(out -> Files.copy(from, out));
        return to;
    }
}
