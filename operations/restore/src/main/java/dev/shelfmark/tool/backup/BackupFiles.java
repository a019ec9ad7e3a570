package dev.shelfmark.tool.backup;

import dev.shelfmark.tool.restore.files.BackupRuns;
import dev.shelfmark.tool.restore.files.BackupRuns.Run;
import dev.shelfmark.tool.restore.files.JsonFile;
import dev.shelfmark.tool.restore.files.SettingsBackup;
import dev.shelfmark.tool.restore.files.Shrinkage;
import dev.shelfmark.tool.support.cli.ResultFile;
import dev.shelfmark.tool.support.console.Formats;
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
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The file of {@code --file}, and the files that {@code backup-settings} writes beside it. */
final class BackupFiles {
    private static final String ROOM = "The directory must be writable, and have room for about 50 backups"
            + " (docs/guides/backup.md#which-runs-are-kept).";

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

    /** Fails if the backups are those of another cluster, because this run would take their place. */
    EarlierRuns read(String clusterId) {
        Path file = result.file();
        SettingsBackup saved = sizeOfFile() == 0 ? SettingsBackup.NONE : BackupRuns.tryToRead(file, messages);
        requireCluster(file, saved, clusterId);
        Supplier<Stream<SettingsBackup>> all = () -> runs.all()
                .map(path -> BackupRuns.tryToRead(path, messages))
                .filter(backup -> backup.clusterId().equals(clusterId));
        for (Run run : runsAtTheStart) {
            if (BackupRuns.clusterOf(run).isEmpty()) {
                messages.warning(run.path() + " is damaged or unreadable. It may be another cluster's backup, so it"
                        + " stays until you delete it");
            }
        }
        List<Run> ours = runs.datedOf(clusterId);
        if (!ours.isEmpty()) {
            return new EarlierRuns(saved, latest(saved, ours.get(0)), all);
        }
        if (saved.equals(SettingsBackup.NONE) && !runsAtTheStart.isEmpty()) {
            Path newest = runsAtTheStart.get(0).path();
            requireCluster(newest, BackupRuns.tryToRead(newest, messages), clusterId);
        }
        // The previous run may be that of an earlier release, whose name does not show its time.
        return new EarlierRuns(saved, all.get().reduce(saved, (a, b) -> b.takenAtMs() > a.takenAtMs() ? b : a), all);
    }

    private SettingsBackup latest(SettingsBackup saved, Run newest) {
        if (!newest.isAfter(runs.find(saved.takenAtMs()).orElse(runs.run(newest.series(), saved.takenAtMs())))) {
            return saved;
        }
        SettingsBackup newer = BackupRuns.tryToRead(newest.path(), messages);
        return newer.equals(SettingsBackup.NONE) ? saved : newer;
    }

    private long sizeOfFile() {
        try {
            return Files.exists(result.file()) ? Files.size(result.file()) : 0;
        } catch (IOException e) {
            throw cannotRead(e);
        }
    }

    private CommandException cannotRead(IOException e) {
        return CommandException.usage("--file: cannot read " + result.file() + ": " + FileErrors.reason(e), e);
    }

    private void requireCluster(Path path, SettingsBackup backup, String clusterId) {
        if (!backup.equals(SettingsBackup.NONE) && !backup.clusterId().equals(clusterId)) {
            throw CommandException.refused(path + " is the backup of cluster " + backup.clusterId()
                    + ", but the brokers belong to cluster " + clusterId + ". Choose another file name, or move "
                    + result.file() + "* away");
        }
    }

    /**
     * Saves a run, and returns its file. What this run makes surplus goes first, so that a full disk has room for it. If
     * the run fails nevertheless, the next one finds the same files surplus, so failures do not eat up the earlier runs.
     */
    Path save(SettingsBackup backup, EarlierRuns earlier, boolean isWhole, boolean hasAllGroups) {
        List<Run> ours = runs.datedOf(backup.clusterId());
        Run run = runs.after(ours, backup.takenAtMs());
        if (!ours.isEmpty() && run.series() != ours.get(0).series()) {
            messages.warning("the previous run is dated " + time(ours.get(0)) + ", but it is only " + time(run)
                    + ", so this machine's clock is or was wrong. The names of the runs now have the suffix .series-"
                    + run.series() + ", which keeps them in order");
        }
        thinOut(run, isWhole, ours, earlier.saved());
        try {
            preserve(backup, earlier, ours, hasAllGroups);
            return write(backup, run.path(), earlier.saved().equals(SettingsBackup.NONE), isWhole);
        } catch (CommandException e) {
            throw e.getCause() instanceof IOException ? e.withSteps(List.of(ROOM)) : e;
        }
    }

    private static String time(Run run) {
        return Formats.time(Instant.ofEpochMilli(run.takenAtMs()));
    }

    private void thinOut(Run next, boolean isWhole, List<Run> ours, SettingsBackup saved) {
        List<Run> all = Stream.concat(Stream.of(next), ours.stream()).toList();
        Set<Run> complete = all.stream()
                .filter(run -> run.equals(next) ? isWhole : BackupRuns.isComplete(run))
                .collect(Collectors.toSet());
        for (Run run : Thinning.surplus(all, complete::contains)) {
            // The run in --file stays even during a long outage, because a restore may have to name it.
            if (run.isKeptCopy() || run.takenAtMs() != saved.takenAtMs()) {
                try {
                    Files.deleteIfExists(run.path());
                } catch (IOException e) {
                    messages.warning("cannot delete the old backup " + run.path() + ": " + FileErrors.reason(e));
                }
            }
        }
        try {
            result.deleteLeftovers(Instant.ofEpochMilli(next.takenAtMs()));
        } catch (IOException e) {
            messages.warning("cannot delete what a killed run has left: " + FileErrors.reason(e));
        }
    }

    /** Copies whatever must outlast this run. */
    private void preserve(SettingsBackup backup, EarlierRuns earlier, List<Run> ours, boolean hasAllGroups) {
        KeptCopies copies = new KeptCopies(runs, messages);
        SettingsBackup saved = earlier.saved();
        if (!saved.equals(SettingsBackup.NONE)) {
            long savedMs = saved.takenAtMs();
            // The file is that of an earlier release, or of a run that ended before it had made its dated copy.
            if (runs.find(savedMs).isEmpty()) {
                copy(
                        result.file(),
                        ours.isEmpty()
                                ? runs.permanentNameOf(savedMs)
                                : runs.run(ours.get(0).series(), savedMs).path());
            }
            // Earlier releases replaced their failed run each time, so it may no longer show the loss that made it
            // fail.
            if (ours.isEmpty() && earlier.latest().takenAtMs() > savedMs) {
                copies.keep(
                        saved, List.of("had an outage or a loss before Shelfmark was upgraded"), backup.takenAtMs());
            }
        }
        earlier.predecessors().forEach(before -> {
            List<String> drop = Shrinkage.of(backup, before, hasAllGroups);
            if (!drop.isEmpty()) {
                copies.keep(before, drop, backup.takenAtMs());
            }
        });
    }

    private Path write(SettingsBackup backup, Path run, boolean isFirst, boolean isWhole) {
        if (isWhole && !isFirst) {
            // In this order, the replaced file makes room for the dated copy.
            JsonFile.write(result, backup);
            copy(result.file(), run);
            return result.file();
        }
        JsonFile.write(new ResultFile("--file", run), backup);
        if (!isFirst) {
            return run;
        }
        if (sizeOfFile() > 0) {
            setAside(backup.clusterId(), run);
        }
        return copy(run, result.file());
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
            throw cannotRead(e);
        }
        messages.line("kept the damaged backup in " + copy(result.file(), Path.of(run + ".damaged")));
    }

    static Path copy(Path from, Path to) {
        new ResultFile("--file", to).writePrivately(out -> Files.copy(from, out));
        return to;
    }
}
