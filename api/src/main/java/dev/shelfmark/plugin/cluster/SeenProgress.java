package dev.shelfmark.plugin.cluster;

import dev.shelfmark.store.cluster.BrokerProgress;
import dev.shelfmark.store.cluster.CatalogueProgress;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What a broker has seen of its cluster's catalogue.
 *
 * @param catalogueId the catalogue's id
 * @param replaced the ids of the catalogues that it replaced
 * @param authoritative whether the catalogue was the source of truth, and not Kafka's metadata topic
 * @param revision the revision of the cluster's record
 * @param address where the catalogue was, as {@link dev.shelfmark.store.CatalogueStore#address} says
 * @param counters each broker's counter, by broker id
 */
record SeenProgress(
        String catalogueId,
        Set<String> replaced,
        boolean authoritative,
        long revision,
        String address,
        NavigableMap<Integer, Long> counters) {

    SeenProgress {
        replaced = Set.copyOf(replaced);
        counters = Collections.unmodifiableNavigableMap(new TreeMap<>(counters));
    }

    /** Returns what a broker has seen after its first poll. */
    static SeenProgress of(CatalogueProgress store, boolean authoritative, long revision, String address) {
        return new SeenProgress(
                store.catalogueId(), store.replaces(), authoritative, revision, address, counters(store));
    }

    static NavigableMap<Integer, Long> counters(CatalogueProgress store) {
        NavigableMap<Integer, Long> counters = new TreeMap<>();
        store.brokers().forEach(broker -> counters.put(broker.brokerId(), broker.counter()));
        return counters;
    }

    /** Returns the ids of all catalogues that were seen. */
    Set<String> ids() {
        Set<String> ids = new TreeSet<>(replaced);
        ids.add(catalogueId);
        return ids;
    }

    /** Returns what a broker has seen after a further poll, which did not contradict this. */
    SeenProgress then(CatalogueProgress store, boolean nowAuthoritative, long nowRevision, String nowAt) {
        Set<String> before = new TreeSet<>(store.replaces());
        before.addAll(ids());
        before.remove(store.catalogueId());
        return new SeenProgress(store.catalogueId(), before, nowAuthoritative, nowRevision, nowAt, counters(store));
    }

    /** Returns the same with a new counter for this broker. */
    SeenProgress counted(int brokerId, long counter) {
        NavigableMap<Integer, Long> next = new TreeMap<>(counters);
        next.put(brokerId, counter);
        return new SeenProgress(catalogueId, replaced, authoritative, revision, address, next);
    }

    /** Returns why the store's catalogue is an earlier state or another catalogue, or empty if it is neither. */
    Optional<String> contradicts(CatalogueProgress store) {
        if (!store.catalogueId().equals(catalogueId)) {
            return store.replaces().contains(catalogueId)
                    ? Optional.empty()
                    : Optional.of("the database holds the catalogue " + store.catalogueId()
                            + ", but this broker has worked with " + catalogueId);
        }
        NavigableMap<Integer, Long> found = counters(store);
        return counters.entrySet().stream()
                .filter(seen -> found.getOrDefault(seen.getKey(), 0L) < seen.getValue())
                .findFirst()
                .map(seen -> "the database went back: broker " + seen.getKey() + "'s counter of changes is "
                        + found.getOrDefault(seen.getKey(), 0L) + ", and this broker has seen it at "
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

    /** Returns the notice with which a broker warns the others about the store's catalogue. */
    BrokerProgress notice(int brokerId, CatalogueProgress store, String reason) {
        long counter = counters(store).getOrDefault(brokerId, 0L);
        return new BrokerProgress(brokerId, counter, new BrokerProgress.Regression(store.catalogueId(), ids(), reason));
    }
}
