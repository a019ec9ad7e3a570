package dev.shelfmark.plugin.cluster;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A small text file in a broker's state directory. Its first lines say whose it is, so that one that was copied from
 * another broker is refused:
 *
 * <pre>
 * version 1
 * cluster lkc-1
 * broker 3
 * (lines of the content)
 * end
 * </pre>
 */
final class CheckpointFile {

    private static final String END = "end";

    private final Path path;
    private final boolean kept;
    private final List<String> header;

    /** @param directory if it does not exist, nothing is read or written */
    CheckpointFile(Path directory, String name, String clusterId, int brokerId) {
        this.path = directory.resolve(name);
        this.kept = Files.isDirectory(directory);
        this.header = List.of("version 1", "cluster " + clusterId, "broker " + brokerId);
    }

    Path path() {
        return path;
    }

    /**
     * Returns the lines of the content, or empty if there is no file.
     *
     * @throws IOException if the file cannot be read, is damaged, or belongs to another broker; the message says which
     */
    Optional<List<String>> read() throws IOException {
        if (!kept || Files.notExists(path)) {
            return Optional.empty();
        }
        List<String> lines = Files.readAllLines(path);
        if (lines.size() <= header.size()
                || !lines.get(0).equals(header.get(0))
                || !lines.get(lines.size() - 1).equals(END)) {
            throw new IOException("it is damaged or of another version");
        }
        for (int i = 1; i < header.size(); i++) {
            if (!lines.get(i).equals(header.get(i))) {
                throw new IOException(
                        "it is of " + lines.get(i) + ", not of " + header.get(i) + ": it was copied from elsewhere");
            }
        }
        return Optional.of(lines.subList(header.size(), lines.size() - 1));
    }

    /** Replaces the file atomically, so a crash leaves the old or the new one. */
    void write(List<String> content) throws IOException {
        if (!kept) {
            return;
        }
        List<String> lines = new ArrayList<>(header);
        lines.addAll(content);
        lines.add(END);
        Path next = path.resolveSibling(path.getFileName() + ".tmp");
        Files.write(next, lines);
        try (FileChannel channel = FileChannel.open(next, StandardOpenOption.WRITE)) {
            channel.force(true);
        }
        Files.move(next, path, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }
}
