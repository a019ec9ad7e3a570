package dev.shelfmark.quickstart;

import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.servers.MissingPrerequisite;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;

/**
 * The directory of a user's quickstart, locked by one run at a time. Closing it or exiting the JVM stops every process
 * that uses it and removes it, unless {@link #keep} was called.
 */
final class Workspace implements AutoCloseable {

    private static final Duration GRACE = Duration.ofSeconds(10);
    private static final List<String> OURS = List.of("java", "postgres", "dynoxide");

    private final Path directory;
    private final Path lockFile;
    private final FileChannel lockChannel;
    private final Thread onExit = new Thread(this::removeAtExit, "remove-workspace");
    private boolean ours;
    private volatile boolean exiting;

    private Workspace(Path directory, Path lockFile, FileChannel lockChannel) {
        this.directory = directory;
        this.lockFile = lockFile;
        this.lockChannel = lockChannel;
    }

    /** Locks the directory for this run. */
    static Workspace claim() throws IOException {
        Path directory = Path.of(
                        System.getProperty("java.io.tmpdir"), "shelfmark-quickstart-" + System.getProperty("user.name"))
                .toAbsolutePath();
        Path lockFile = directory.resolveSibling(directory.getFileName() + ".lock");
        FileChannel channel = FileChannel.open(lockFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        if (channel.tryLock() == null) {
            channel.close();
            throw new MissingPrerequisite("another quickstart holds " + lockFile + "; wait until it has finished");
        }
        return new Workspace(directory, lockFile, channel);
    }

    Path directory() {
        return directory;
    }

    /** Whether the JVM is shutting down, which explains any failure from now on. */
    boolean exiting() {
        return exiting;
    }

    /** Creates the directory. Cleans up after a killed run, but fails if a run with {@code --keep} is still up. */
    void begin() throws IOException {
        if (Files.exists(keptMarker()) && !processes().isEmpty()) {
            throw new MissingPrerequisite("an earlier run with --keep is still running in " + directory
                    + "; stop it with: bin/quickstart --stop");
        }
        remove();
        // Properties files in it hold the database's password.
        Files.createDirectory(
                directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        ours = true;
        Runtime.getRuntime().addShutdownHook(onExit);
    }

    /** Stops and removes what an earlier run left. Returns whether there was anything. */
    boolean removeKept() {
        boolean found = Files.exists(directory);
        remove();
        return found;
    }

    /** Leaves the directory and its processes in place after this run. */
    void keep() throws IOException {
        Files.createFile(keptMarker());
        ours = false;
        Runtime.getRuntime().removeShutdownHook(onExit);
    }

    private Path keptMarker() {
        return directory.resolve("kept");
    }

    /** Brokers and database servers that name the directory in their arguments; no other process. */
    private List<ProcessHandle> processes() {
        return ProcessHandle.allProcesses()
                .filter(process -> process.pid() != ProcessHandle.current().pid())
                .filter(process -> usesDirectory(process.info()))
                .toList();
    }

    private boolean usesDirectory(ProcessHandle.Info process) {
        return OURS.stream().anyMatch(Path.of(process.command().orElse(""))::endsWith)
                && process.commandLine().orElse("").contains(directory + "/");
    }

    private void remove() {
        processes().forEach(ProcessHandle::destroyForcibly);
        // Not onExit(), which waits until a process is reaped. The first process of a container may never reap orphans.
        Deadline.in(GRACE).await(() -> processes().isEmpty());
        if (!processes().isEmpty()) {
            throw new IllegalStateException("the processes " + processes() + " survive SIGKILL");
        }
        FileTrees.delete(directory);
    }

    private void removeAtExit() {
        exiting = true;
        System.err.println();
        System.err.println("quickstart: interrupted; ending and removing everything");
        remove();
        unlock();
    }

    @Override
    public void close() {
        if (exiting) {
            return;
        }
        if (ours) {
            Runtime.getRuntime().removeShutdownHook(onExit);
            remove();
        }
        unlock();
    }

    private void unlock() {
        try {
            Files.deleteIfExists(lockFile);
            lockChannel.close();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot give up " + lockFile, e);
        }
    }
}
