package dev.shelfmark.plugin.cluster;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Saves {@link SeenProgress} across restarts, in a {@link CheckpointFile} with this content:
 *
 * <pre>
 * catalogue xtzWWN4bTjitpL3kfd9s5g
 * source-of-truth yes
 * revision 3
 * address db-1:5432/shelfmark
 * replaced 3qPd4uKxSRSfVqfTVP6KrQ
 * counter 1 470
 * counter 3 500
 * </pre>
 */
final class ProgressFile {

    private final CheckpointFile file;

    ProgressFile(Path directory, String clusterId, int brokerId) {
        this.file = new CheckpointFile(directory, "shelfmark-catalogue-checkpoint", clusterId, brokerId);
    }

    Path path() {
        return file.path();
    }

    /** Reads the file. See {@link CheckpointFile#read}. */
    Optional<SeenProgress> read() throws IOException {
        Optional<List<String>> lines = file.read();
        return lines.isEmpty() ? Optional.empty() : Optional.of(parse(lines.get()));
    }

    private static SeenProgress parse(List<String> lines) throws IOException {
        String catalogue = "";
        boolean authoritative = false;
        long revision = 0;
        String address = "";
        Set<String> replaced = new TreeSet<>();
        NavigableMap<Integer, Long> counters = new TreeMap<>();
        for (String line : lines) {
            int space = line.indexOf(' ');
            String key = space < 0 ? line : line.substring(0, space);
            String value = space < 0 ? "" : line.substring(space + 1);
            switch (key) {
                case "catalogue" -> catalogue = value;
                case "source-of-truth" -> authoritative = value.equals("yes");
                case "revision" -> revision = Long.parseLong(value);
                case "address" -> address = value;
                case "replaced" -> replaced.add(value);
                case "counter" -> counter(value, counters);
                default -> throw new IOException("it has a line '" + key + "' that this build does not know");
            }
        }
        if (catalogue.isEmpty()) {
            throw new IOException("it names no catalogue");
        }
        return new SeenProgress(catalogue, replaced, authoritative, revision, address, counters);
    }

    private static void counter(String value, NavigableMap<Integer, Long> counters) throws IOException {
        int space = value.indexOf(' ');
        try {
            counters.put(Integer.parseInt(value.substring(0, space)), Long.parseLong(value.substring(space + 1)));
        } catch (NumberFormatException | IndexOutOfBoundsException e) {
            throw new IOException("it is damaged: its line 'counter " + value + "' holds no counter", e);
        }
    }

    /** Replaces the file. See {@link CheckpointFile#write}. */
    void write(SeenProgress seen) throws IOException {
        List<String> lines = new ArrayList<>();
        lines.add("catalogue " + seen.catalogueId());
        lines.add("source-of-truth " + (seen.authoritative() ? "yes" : "no"));
        lines.add("revision " + seen.revision());
        lines.add("address " + seen.address());
        new TreeSet<>(seen.replaced()).forEach(id -> lines.add("replaced " + id));
        seen.counters().forEach((broker, counter) -> lines.add("counter " + broker + " " + counter));
        file.write(lines);
    }
}
