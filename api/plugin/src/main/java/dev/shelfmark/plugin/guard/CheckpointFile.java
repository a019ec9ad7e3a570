package dev.shelfmark.plugin.guard;

import dev.shelfmark.plugin.config.StateDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A small text file in a broker's state directory. Its first lines name the cluster and the broker, so that a file that
 * was copied from another broker is refused:
 *
 * <pre>
 * version 2
 * cluster lkc-1
 * broker 3
 * (lines of the content)
 * end
 * </pre>
 */
final class CheckpointFile {

    private static final String END = "end";

    private final StateDirectory directory;
    private final String name;
    private final List<String> header;

    CheckpointFile(StateDirectory directory, String name, String clusterId, int brokerId) {
        this.directory = directory;
        this.name = name;
        this.header = List.of("version 2", "cluster " + clusterId, "broker " + brokerId);
    }

    Path path() {
        return directory.path().resolve(name);
    }

    /**
     * Returns the lines between the header and the end marker, or empty if there is no file.
     *
     * @throws IOException if the file cannot be read, is damaged, or belongs to another broker; the message says which
     */
    Optional<List<String>> read() throws IOException {
        Optional<List<String>> file = directory.read(name);
        if (file.isEmpty()) {
            return file;
        }
        List<String> lines = file.get();
        if (lines.size() <= header.size()
                || !lines.get(0).equals(header.get(0))
                || !lines.get(lines.size() - 1).equals(END)) {
            throw new IOException("it is damaged, or was written by another version of Shelfmark");
        }
        for (int i = 1; i < header.size(); i++) {
            if (!lines.get(i).equals(header.get(i))) {
                throw new IOException("it belongs to " + lines.get(i) + " rather than " + header.get(i)
                        + ", so it was copied from elsewhere");
            }
        }
        return Optional.of(lines.subList(header.size(), lines.size() - 1));
    }

    void write(List<String> content) throws IOException {
        List<String> lines = new ArrayList<>(header);
        lines.addAll(content);
        lines.add(END);
        directory.write(name, lines);
    }
}
