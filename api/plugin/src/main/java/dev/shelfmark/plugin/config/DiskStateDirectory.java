package dev.shelfmark.plugin.config;

import java.io.BufferedWriter;
import java.io.File;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A state directory on the broker's disk. If the broker may not enter the directory, for example because a new volume
 * belongs to root, we treat it as empty so that tiering continues. However, the directory may contain a journal after
 * all. So if a file turns up once the permissions are corrected, we leave it for the next start to read rather than
 * overwrite it. Thread-safe.
 */
final class DiskStateDirectory implements StateDirectory {

    /** Enough for the largest journal of a broker with a million replicas. */
    private static final long MOST_MIB = 256;

    private final Path path;
    private final boolean isLogDirectory;

    /** The files for which {@link #read} could not tell whether they exist. */
    private final Set<String> unreachable = ConcurrentHashMap.newKeySet();

    DiskStateDirectory(Path path, Path logDirectory) {
        this.path = path;
        this.isLogDirectory = path.equals(logDirectory);
    }

    @Override
    public Path path() {
        return path;
    }

    @Override
    public Optional<List<String>> read(String name) throws IOException {
        Path file = path.resolve(name);
        if (!Files.exists(file)) {
            if (!Files.notExists(file)) {
                unreachable.add(name);
            }
            return Optional.empty();
        }
        if (Files.size(file) > MOST_MIB << 20) {
            throw new IOException(
                    "it is larger than the limit of " + MOST_MIB + " MiB, so this broker has not written it");
        }
        // Unlike Files.readAllLines, this tolerates the invalid UTF-8 that a torn write can leave.
        return Optional.of(new String(Files.readAllBytes(file), StandardCharsets.UTF_8)
                .lines()
                .toList());
    }

    @Override
    public void write(String name, List<String> lines) throws IOException {
        // Kafka creates its log directories itself. If one is missing, its disk has failed, so we do not create it.
        if (!isLogDirectory) {
            create(path.toAbsolutePath());
        }
        requireNoUnreadFile(name);
        Path next = path.resolve(name + ".tmp");
        try {
            writeAndSync(
                    next,
                    lines,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.TRUNCATE_EXISTING,
                    StandardOpenOption.WRITE);
        } catch (IOException e) {
            // Remove the partial file, because on a full disk it would use up space that Kafka needs.
            Files.deleteIfExists(next);
            throw e;
        }
        Files.move(next, path.resolve(name), StandardCopyOption.ATOMIC_MOVE);
        syncDirectory(path);
    }

    @Override
    public void append(String name, List<String> lines) throws IOException {
        writeAndSync(path.resolve(name), lines, StandardOpenOption.APPEND);
    }

    private void requireNoUnreadFile(String name) throws IOException {
        if (!unreachable.contains(name)) {
            return;
        }
        Path file = path.resolve(name);
        if (Files.exists(file)) {
            throw new IOException(
                    "the file could not be reached when the broker started; restart the broker to read it");
        }
        if (!Files.notExists(file)) {
            throw new IOException("the broker cannot enter " + path);
        }
        unreachable.remove(name);
    }

    private static void create(Path directory) throws IOException {
        Path parent = directory.getParent();
        if (parent != null && !Files.isDirectory(directory)) {
            create(parent);
            Files.createDirectories(directory);
            syncDirectory(parent);
        }
    }

    /** Makes a move or a creation survive a power failure. Skipped on Windows, which cannot open a directory. */
    private static void syncDirectory(Path directory) throws IOException {
        if (File.separatorChar == '/') {
            try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
                channel.force(true);
            }
        }
    }

    private static void writeAndSync(Path file, List<String> lines, OpenOption... options) throws IOException {
        try (FileChannel channel = FileChannel.open(file, options);
                Writer writer = new BufferedWriter(
                        new OutputStreamWriter(Channels.newOutputStream(channel), StandardCharsets.UTF_8))) {
            for (String line : lines) {
                writer.append(line).append('\n');
            }
            writer.flush();
            channel.force(false);
        }
    }
}
