package dev.shelfmark.store.memory;

import dev.shelfmark.store.cluster.BrokerProgress;
import dev.shelfmark.store.cluster.BrokerProgress.Presence;
import dev.shelfmark.store.cluster.CatalogueProgress;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** One cluster's {@link CatalogueProgress}. */
final class InMemoryProgress {

    private String id = "";
    private Set<String> replaces = Set.of();
    private final NavigableMap<Integer, BrokerProgress> brokers = new TreeMap<>();

    synchronized Optional<CatalogueProgress> found() {
        return id.isEmpty()
                ? Optional.empty()
                : Optional.of(new CatalogueProgress(id, replaces, List.copyOf(brokers.values())));
    }

    synchronized void begin(String first) {
        if (id.isEmpty()) {
            id = first;
        }
    }

    synchronized boolean accept(Optional<String> current, String next, Set<String> accepted) {
        if (!id.equals(current.orElse(""))) {
            return false;
        }
        id = next;
        replaces = Set.copyOf(accepted);
        return true;
    }

    synchronized void put(BrokerProgress progress) {
        BrokerProgress last = of(progress.brokerId());
        if (progress.counter() >= last.counter()) {
            brokers.put(
                    progress.brokerId(),
                    new BrokerProgress(
                            progress.brokerId(), progress.counter(), progress.regression(), last.presence()));
        }
    }

    synchronized void put(int brokerId, Presence presence) {
        BrokerProgress last = of(brokerId);
        brokers.put(brokerId, new BrokerProgress(brokerId, last.counter(), last.regression(), presence));
    }

    private BrokerProgress of(int brokerId) {
        return brokers.getOrDefault(brokerId, new BrokerProgress(brokerId, 0, BrokerProgress.Regression.NONE));
    }

    synchronized void forget(int brokerId) {
        brokers.remove(brokerId);
    }
}
