package dev.shelfmark.plugin.cluster;

import dev.shelfmark.store.cluster.CatalogueProgress;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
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
 * </pre>
 *
 * @param catalogueId the catalogue's id
 * @param replaced the ids of the catalogues that it replaced
 * @param authoritative whether the catalogue was the source of truth, and not Kafka's metadata topic
 * @param revision the revision of the cluster's record
 * @param address where the catalogue was, as {@link dev.shelfmark.store.CatalogueStore#address} says
 * @param counters each broker's counter, by broker id
 */
record CatalogueCheckpoint(
        String catalogueId,
        Set<String> replaced,
        boolean authoritative,
        long revision,
        String address,
        NavigableMap<Integer, Long> counters) {

    CatalogueCheckpoint {
        replaced = Set.copyOf(replaced);
        counters = Collections.unmodifiableNavigableMap(new TreeMap<>(counters));
    }

    /** Reads the content of the file. */
    static CatalogueCheckpoint parse(List<String> lines) throws IOException {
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
        return new CatalogueCheckpoint(catalogue, replaced, authoritative, revision, address, counters);
    }

    private static void counter(String value, NavigableMap<Integer, Long> counters) throws IOException {
        int space = value.indexOf(' ');
        try {
            counters.put(Integer.parseInt(value.substring(0, space)), Long.parseLong(value.substring(space + 1)));
        } catch (NumberFormatException | IndexOutOfBoundsException e) {
            throw new IOException("it is damaged: its line 'counter " + value + "' holds no counter", e);
        }
    }

    /** Returns the content of the file. */
    List<String> lines() {
        List<String> lines = new ArrayList<>();
        lines.add("catalogue " + catalogueId);
        lines.add("source-of-truth " + (authoritative ? "yes" : "no"));
        lines.add("revision " + revision);
        lines.add("address " + address);
        new TreeSet<>(replaced).forEach(id -> lines.add("replaced " + id));
        counters.forEach((broker, counter) -> lines.add("counter " + broker + " " + counter));
        return lines;
    }

    /** Returns what a broker has seen after a poll, given the ids of the catalogues that it had seen before. */
    static CatalogueCheckpoint of(
            CatalogueProgress store, Set<String> earlier, boolean authoritative, long revision, String address) {
        Set<String> replaced = new TreeSet<>(store.replaces());
        replaced.addAll(earlier);
        replaced.remove(store.catalogueId());
        NavigableMap<Integer, Long> counters = new TreeMap<>();
        store.brokers().forEach(broker -> counters.put(broker.brokerId(), broker.counter()));
        return new CatalogueCheckpoint(store.catalogueId(), replaced, authoritative, revision, address, counters);
    }

    /** Returns the ids of all catalogues that were seen. */
    Set<String> ids() {
        Set<String> ids = new TreeSet<>(replaced);
        ids.add(catalogueId);
        return ids;
    }

    /** Returns the same with a new counter for this broker. */
    CatalogueCheckpoint counted(int brokerId, long counter) {
        NavigableMap<Integer, Long> next = new TreeMap<>(counters);
        next.put(brokerId, counter);
        return new CatalogueCheckpoint(catalogueId, replaced, authoritative, revision, address, next);
    }

    /** Returns why the store's catalogue is an earlier state or another catalogue, or empty if it is neither. */
    Optional<String> contradicts(CatalogueProgress store) {
        if (!store.catalogueId().equals(catalogueId)) {
            return store.replaces().contains(catalogueId)
                    ? Optional.empty()
                    : Optional.of("the database holds the catalogue " + store.catalogueId()
                            + ", but this broker has worked with " + catalogueId);
        }
        return counters.entrySet().stream()
                .filter(seen -> store.broker(seen.getKey()).counter() < seen.getValue())
                .findFirst()
                .map(seen -> "the database went back: broker " + seen.getKey() + "'s counter of changes is "
                        + store.broker(seen.getKey()).counter() + ", and this broker has seen it at "
                        + seen.getValue());
    }

    /**
     * Returns why the cluster's record is older than one that was seen, or empty if it is not. Such a record may name
     * the wrong source of truth. Revisions begin anew in an accepted catalogue, and in one that is imported anew.
     */
    Optional<String> fellBack(CatalogueProgress store, ClusterRecord cluster) {
        boolean anew = !store.catalogueId().equals(catalogueId)
                && (store.replaces().contains(catalogueId) || cluster.state() == ClusterState.IMPORTING);
        return anew || cluster.revision() >= revision
                ? Optional.empty()
                : Optional.of("the database went back: the cluster is " + cluster.state() + " at revision "
                        + cluster.revision() + ", and this broker has seen revision " + revision);
    }
}
