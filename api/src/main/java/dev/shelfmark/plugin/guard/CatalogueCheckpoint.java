package dev.shelfmark.plugin.guard;

import dev.shelfmark.plugin.healing.RoundHistory;
import dev.shelfmark.store.cluster.CatalogueProgress;
import dev.shelfmark.store.cluster.DatabaseServer;
import dev.shelfmark.store.cluster.Doubt;
import dev.shelfmark.store.cluster.RoundReport.Suspicion;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What a broker has seen of its cluster's catalogue. It is saved across restarts in a {@link CheckpointFile}:
 *
 * <pre>
 * catalogue xtzWWN4bTjitpL3kfd9s5g
 * source-of-truth yes
 * revision 3
 * address db-1:5432/shelfmark
 * replaced 3qPd4uKxSRSfVqfTVP6KrQ
 * counter 1 470
 * counter 3 500
 * directory Yd1Zf0mYQ5y0n1yWq3Zb7A
 * process 4711@broker-3/0b6f2c3e-5d7a-4c1b-9e8f-2a4d6c8e0f13
 * server 7301846212345678901/2/16384
 * synchronous no
 * joined-round 4
 * concluded-round 4
 * suspicion NONE
 * doubt 2
 * missing 3
 * </pre>
 *
 * <p>A file that was last written before schema version 2 ends after the counters.
 *
 * @param catalogueId the catalogue's id
 * @param replaced the ids of the catalogues that it replaced
 * @param authoritative whether the catalogue was the source of truth, and not Kafka's metadata topic
 * @param revision the revision of the cluster's record
 * @param address where the catalogue was, as {@link dev.shelfmark.store.CatalogueStore#address} says
 * @param counters each broker's counter, by broker id
 * @param directoryId a random id of the directory that holds the file; empty if the file does not say
 * @param process the process that has written the file; empty if the file does not say
 * @param server the server that had the catalogue
 * @param rounds the healing rounds that the broker knows
 */
record CatalogueCheckpoint(
        String catalogueId,
        Set<String> replaced,
        boolean authoritative,
        long revision,
        String address,
        NavigableMap<Integer, Long> counters,
        String directoryId,
        String process,
        DatabaseServer server,
        RoundHistory rounds) {

    private static final Set<String> SINGLE_KEYS = Set.of(
            "catalogue",
            "source-of-truth",
            "revision",
            "address",
            "directory",
            "process",
            "server",
            "synchronous",
            "joined-round",
            "concluded-round",
            "suspicion",
            "doubt");

    CatalogueCheckpoint {
        replaced = Set.copyOf(replaced);
        counters = Collections.unmodifiableNavigableMap(new TreeMap<>(counters));
    }

    /** Reads the content of the file. */
    static CatalogueCheckpoint parse(List<String> lines) throws IOException {
        try {
            return parseLines(lines);
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            throw new IOException("it is damaged: " + e.getMessage(), e);
        }
    }

    private static CatalogueCheckpoint parseLines(List<String> lines) throws IOException {
        Map<String, String> values = new HashMap<>();
        Set<String> replaced = new TreeSet<>();
        Set<Integer> missing = new TreeSet<>();
        NavigableMap<Integer, Long> counters = new TreeMap<>();
        for (String line : lines) {
            int space = line.indexOf(' ');
            String key = space < 0 ? line : line.substring(0, space);
            String value = space < 0 ? "" : line.substring(space + 1);
            if (key.equals("replaced")) {
                replaced.add(value);
            } else if (key.equals("missing")) {
                missing.add(Integer.parseInt(value));
            } else if (key.equals("counter")) {
                String[] words = value.split(" ", -1);
                counters.put(Integer.parseInt(words[0]), Long.parseLong(words[1]));
            } else if (SINGLE_KEYS.contains(key)) {
                values.put(key, value);
            } else {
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
                values.getOrDefault("source-of-truth", "no").equals("yes"),
                Long.parseLong(values.getOrDefault("revision", "0")),
                values.getOrDefault("address", ""),
                counters,
                values.getOrDefault("directory", ""),
                values.getOrDefault("process", ""),
                new DatabaseServer(
                        values.getOrDefault("server", ""),
                        values.getOrDefault("synchronous", "yes").equals("yes")),
                new RoundHistory(
                        Long.parseLong(values.getOrDefault("joined-round", "0")),
                        Long.parseLong(values.getOrDefault("concluded-round", "0")),
                        Suspicion.valueOf(values.getOrDefault("suspicion", Suspicion.NONE.name())),
                        new Doubt(Long.parseLong(values.getOrDefault("doubt", "0")), missing)));
    }

    /** Returns the content of the file. */
    List<String> lines() {
        List<String> lines = new ArrayList<>();
        lines.add("catalogue " + catalogueId);
        lines.add("source-of-truth " + yesOrNo(authoritative));
        lines.add("revision " + revision);
        lines.add("address " + address);
        new TreeSet<>(replaced).forEach(id -> lines.add("replaced " + id));
        counters.forEach((broker, counter) -> lines.add("counter " + broker + " " + counter));
        lines.add("directory " + directoryId);
        lines.add("process " + process);
        lines.add("server " + server.id());
        lines.add("synchronous " + yesOrNo(server.synchronous()));
        lines.add("joined-round " + rounds.joined());
        lines.add("concluded-round " + rounds.concluded());
        lines.add("suspicion " + rounds.suspicion().name());
        lines.add("doubt " + rounds.doubt().round());
        new TreeSet<>(rounds.doubt().missingBrokers()).forEach(broker -> lines.add("missing " + broker));
        return lines;
    }

    private static String yesOrNo(boolean value) {
        return value ? "yes" : "no";
    }

    /** Whether this catalogue was the source of truth, and is the one that the store has. */
    boolean isAbout(CatalogueProgress progress) {
        return authoritative && catalogueId.equals(progress.catalogueId());
    }

    /** Returns the counter that was seen of a broker; 0 for none. */
    long counterOf(int brokerId) {
        return counters.getOrDefault(brokerId, 0L);
    }

    /** Returns the ids of all catalogues that were seen. */
    Set<String> ids() {
        Set<String> ids = new TreeSet<>(replaced);
        ids.add(catalogueId);
        return ids;
    }

    /** Returns this checkpoint during a round at that address. Counters and server stay, as they are the evidence. */
    CatalogueCheckpoint inRound(String newAddress, RoundHistory history) {
        return new CatalogueCheckpoint(
                catalogueId,
                replaced,
                authoritative,
                revision,
                newAddress,
                counters,
                directoryId,
                process,
                server,
                history);
    }
}
