package dev.shelfmark.plugin.config;

import java.io.BufferedWriter;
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

/** A state directory on the broker's disk. */
final class DiskStateDirectory implements StateDirectory {

    private final Path path;
    private final boolean exists;

    DiskStateDirectory(Path path) {
        this.path = path;
        this.exists = Files.isDirectory(path);
    }

    @Override
    public Path path() {
        return path;
    }

    @Override
    public boolean exists() {
        return exists;
    }

    @Override
    public Optional<List<String>> read(String name) throws IOException {
        Path file = path.resolve(name);
        if (!exists || Files.notExists(file)) {
            return Optional.empty();
        }
        // Unlike Files.readAllLines, this tolerates the bytes that a torn write leaves.
        return Optional.of(new String(Files.readAllBytes(file), StandardCharsets.UTF_8)
                .lines()
                .toList());
    }

    @Override
    public void write(String name, List<String> lines) throws IOException {
        if (!exists) {
            return;
        }
        Path next = path.resolve(name + ".tmp");
        try {
            writeAndSync(
                    next,
                    lines,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.TRUNCATE_EXISTING,
                    StandardOpenOption.WRITE);
        } catch (IOException e) {
            // On a full disk, the part that was written would take the last space from Kafka.
            Files.deleteIfExists(next);
            throw e;
        }
        Files.move(next, path.resolve(name), StandardCopyOption.ATOMIC_MOVE);
        // Without this, a power failure could undo the move.
        try (FileChannel directory = FileChannel.open(path, StandardOpenOption.READ)) {
            directory.force(true);
        }
    }

    @Override
    public void append(String name, List<String> lines) throws IOException {
        if (exists) {
            writeAndSync(path.resolve(name), lines, StandardOpenOption.APPEND);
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
