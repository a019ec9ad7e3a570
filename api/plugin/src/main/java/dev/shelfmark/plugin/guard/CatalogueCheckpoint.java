package dev.shelfmark.plugin.guard;

import dev.shelfmark.store.cluster.ClusterState.SourceOfTruth;
import dev.shelfmark.store.cluster.CoordinationState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * What a broker remembers about its cluster's catalogue, so that it can recognise a different or outdated database. It
 * is saved across restarts in a {@link CheckpointFile}:
 *
 * <pre>
 * catalogue xtzWWN4bTjitpL3kfd9s5g
 * source-of-truth yes
 * revision 3
 * address db-1:5432/shelfmark
 * replaced 3qPd4uKxSRSfVqfTVP6KrQ
 * counter 3 500
 * directory Yd1Zf0mYQ5y0n1yWq3Zb7A
 * server 7301846212345678901/2/16384
 * </pre>
 *
 * @param catalogueId the catalogue's id
 * @param replaced the ids of the catalogues that this one replaced
 * @param source the source of truth; the file says {@code yes} for the catalogue, {@code no} for Kafka's metadata
 *     topic, and {@code unknown} for neither
 * @param revision the revision of the cluster's record
 * @param address where the catalogue was, from {@link dev.shelfmark.store.CatalogueStore#address}
 * @param counter this broker's counter, which rises as the broker commits; used to detect an older copy of its disks
 * @param directoryId a random id for the directory that holds the file; empty if the file contains none
 * @param serverId the id of the database server that held the catalogue; empty if it is not known
 */
record CatalogueCheckpoint(
        String catalogueId,
        Set<String> replaced,
        SourceOfTruth source,
        long revision,
        String address,
        long counter,
        String directoryId,
        String serverId) {

    private static final Set<String> SINGLE_KEYS =
            Set.of("catalogue", "source-of-truth", "revision", "address", "directory", "server");

    /**
     * Keys from early releases. They can survive in the file of an idle broker, which has had no reason to rewrite it.
     */
    private static final Set<String> OBSOLETE_KEYS =
            Set.of("process", "synchronous", "joined-round", "concluded-round", "suspicion", "doubt", "missing");

    CatalogueCheckpoint {
        replaced = Set.copyOf(replaced);
    }

    static CatalogueCheckpoint parse(List<String> lines, int brokerId) throws IOException {
        try {
            return parseLines(lines, brokerId);
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            throw new IOException("it is damaged: " + e.getMessage(), e);
        }
    }

    private static CatalogueCheckpoint parseLines(List<String> lines, int brokerId) throws IOException {
        Map<String, String> values = new HashMap<>();
        Set<String> replaced = new TreeSet<>();
        Map<Integer, Long> counters = new HashMap<>();
        for (String line : lines) {
            int space = line.indexOf(' ');
            String key = space < 0 ? line : line.substring(0, space);
            String value = space < 0 ? "" : line.substring(space + 1);
            if (key.equals("replaced")) {
                replaced.add(value);
            } else if (key.equals("counter")) {
                String[] words = value.split(" ", -1);
                counters.put(Integer.parseInt(words[0]), Long.parseLong(words[1]));
            } else if (SINGLE_KEYS.contains(key)) {
                values.put(key, value);
            } else if (!OBSOLETE_KEYS.contains(key)) {
                throw new IOException("it has a line '" + key + "' that this build does not know");
            }
        }
        String catalogueId = values.getOrDefault("catalogue", "");
        if (catalogueId.isEmpty()) {
            throw new IOException("it names no catalogue");
        }
        return new CatalogueCheckpoint(
                catalogueId,
                replaced,
                parseSource(values.getOrDefault("source-of-truth", "no")),
                Long.parseLong(values.getOrDefault("revision", "0")),
                values.getOrDefault("address", ""),
                counters.getOrDefault(brokerId, 0L),
                values.getOrDefault("directory", ""),
                values.getOrDefault("server", ""));
    }

    private static SourceOfTruth parseSource(String word) {
        return switch (word) {
            case "yes" -> SourceOfTruth.CATALOGUE;
            case "no" -> SourceOfTruth.TOPIC;
            default -> SourceOfTruth.NOWHERE;
        };
    }

    private String sourceAsWord() {
        return switch (source) {
            case CATALOGUE -> "yes";
            case TOPIC -> "no";
            case NOWHERE -> "unknown";
        };
    }

    List<String> lines(int brokerId) {
        List<String> lines = new ArrayList<>();
        lines.add("catalogue " + catalogueId);
        lines.add("source-of-truth " + sourceAsWord());
        lines.add("revision " + revision);
        lines.add("address " + address);
        new TreeSet<>(replaced).forEach(id -> lines.add("replaced " + id));
        lines.add("counter " + brokerId + " " + counter);
        lines.add("directory " + directoryId);
        lines.add("server " + serverId);
        return lines;
    }

    /** Whether the catalogue was the source of truth. */
    boolean authoritative() {
        return source == SourceOfTruth.CATALOGUE;
    }

    /** Whether this checkpoint's catalogue was the source of truth, and is the one that the database now holds. */
    boolean isAbout(CoordinationState coordination) {
        return authoritative() && catalogueId.equals(coordination.catalogueId());
    }

    /** Returns the ids of this catalogue and of all catalogues that it has replaced. */
    Set<String> ids() {
        Set<String> ids = new TreeSet<>(replaced);
        ids.add(catalogueId);
        return ids;
    }

    CatalogueCheckpoint withCounter(long next) {
        return new CatalogueCheckpoint(catalogueId, replaced, source, revision, address, next, directoryId, serverId);
    }
}
