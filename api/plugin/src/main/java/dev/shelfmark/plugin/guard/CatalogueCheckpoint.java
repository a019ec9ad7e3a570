package dev.shelfmark.plugin.guard;

import dev.shelfmark.store.cluster.ClusterState.SourceOfTruth;
import dev.shelfmark.store.cluster.CoordinationState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * What a broker remembers about its cluster's catalogue, so that it can recognise a different or outdated database. It
 * is saved across restarts in a {@link CheckpointFile}:
 *
 * <pre>
 * catalogue xtzWWN4bTjitpL3kfd9s5g
 * source-of-truth catalogue
 * revision 3
 * address db-1:5432/shelfmark
 * replaced 3qPd4uKxSRSfVqfTVP6KrQ
 * counter 500
 * directory Yd1Zf0mYQ5y0n1yWq3Zb7A
 * server 7301846212345678901/2/16384
 * </pre>
 *
 * @param catalogueId the catalogue's id
 * @param replaced the ids of the catalogues that this one replaced
 * @param source the source of truth: "catalogue", "topic" or "neither"
 * @param revision the revision of the cluster's record
 * @param address where the catalogue was, from {@link dev.shelfmark.store.CatalogueStore#address}
 * @param counter this broker's counter, which rises as the broker commits; used to detect an older copy of its disks
 * @param directoryId a random id for the directory that holds the file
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

    /** The keys that every file has exactly once. */
    private static final Set<String> KEYS =
            Set.of("catalogue", "source-of-truth", "revision", "address", "counter", "directory", "server");

    CatalogueCheckpoint {
        replaced = Set.copyOf(replaced);
    }

    static CatalogueCheckpoint parse(List<String> lines) throws IOException {
        try {
            return parseLines(lines);
        } catch (IllegalArgumentException e) {
            throw new IOException("it is damaged: " + e.getMessage(), e);
        }
    }

    private static CatalogueCheckpoint parseLines(List<String> lines) throws IOException {
        Map<String, String> values = new HashMap<>();
        Set<String> replaced = new TreeSet<>();
        for (String line : lines) {
            int space = line.indexOf(' ');
            String key = space < 0 ? line : line.substring(0, space);
            String value = space < 0 ? "" : line.substring(space + 1);
            if (key.equals("replaced")) {
                replaced.add(value);
            } else if (KEYS.contains(key)) {
                values.put(key, value);
            } else {
                throw new IOException("it has a line '" + key + "' that this build does not know");
            }
        }
        return new CatalogueCheckpoint(
                required(values, "catalogue"),
                replaced,
                SourceOfTruth.valueOf(required(values, "source-of-truth").toUpperCase(Locale.ROOT)),
                Long.parseLong(required(values, "revision")),
                values.getOrDefault("address", ""),
                Long.parseLong(required(values, "counter")),
                required(values, "directory"),
                values.getOrDefault("server", ""));
    }

    private static String required(Map<String, String> values, String key) throws IOException {
        String value = values.getOrDefault(key, "");
        if (value.isEmpty()) {
            throw new IOException("it names no " + key);
        }
        return value;
    }

    List<String> lines() {
        List<String> lines = new ArrayList<>();
        lines.add("catalogue " + catalogueId);
        lines.add("source-of-truth " + source.name().toLowerCase(Locale.ROOT));
        lines.add("revision " + revision);
        lines.add("address " + address);
        new TreeSet<>(replaced).forEach(id -> lines.add("replaced " + id));
        lines.add("counter " + counter);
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
