package dev.shelfmark.simulation;

import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.cluster.CoordinationState;
import dev.shelfmark.store.cluster.DatabaseServer;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/** A database server: the reference store, and a log of its writes, from which a standby can be made. */
final class Server {

    final DatabaseServer identity;

    /** It only has to advance, so that a purge takes every deleted row. */
    private final AtomicLong clockMs = new AtomicLong();

    private final InstantSource clock = () -> Instant.ofEpochMilli(clockMs.incrementAndGet());
    final CatalogueStore store = new InMemoryCatalogueStore(
            new InMemoryCatalogueStore.Database(clock.withZone(ZoneOffset.UTC)), Retention.NONE, StoreListener.NONE);

    private final List<Write> log = new ArrayList<>();

    private record Write(long atNanos, Function<CatalogueStore, ?> change) {}

    Server(DatabaseServer identity) {
        this.identity = identity;
    }

    <T> T write(long nowNanos, Function<CatalogueStore, T> change) {
        log.add(new Write(nowNanos, change));
        return change.apply(store);
    }

    Optional<CoordinationState> coordination(String clusterId) {
        return store.coordination(clusterId)
                .map(found -> new CoordinationState(
                        found.catalogueId(), found.replaces(), found.brokers(), found.repairLock(), identity));
    }

    /** Returns a server that has this one's writes up to a time. */
    Server copyAsOf(long nanos, DatabaseServer copyIdentity) {
        Server copy = new Server(copyIdentity);
        for (Write write : log) {
            if (write.atNanos() <= nanos) {
                copy.write(write.atNanos(), write.change());
            }
        }
        return copy;
    }
}
