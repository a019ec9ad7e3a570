package dev.shelfmark.compat.memory;

import dev.shelfmark.compat.harness.FaultyStore;
import dev.shelfmark.compat.harness.StoreBackEnd;
import dev.shelfmark.compat.harness.StoreHarness;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.admin.CatalogueListing;
import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.memory.InMemoryAdministration;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/** Runs the suite on the reference store. */
public final class InMemoryBackEnd implements StoreBackEnd {

    @Override
    public String name() {
        return "in-memory";
    }

    @Override
    public StoreHarness start() {
        return new Harness();
    }

    private static final class Harness implements StoreHarness {

        private static final Duration CALL_LIMIT = Duration.ofMillis(200);

        private final AtomicReference<Instant> time = new AtomicReference<>(Instant.EPOCH);

        /** Never returns the same instant twice, as on a server, where time passes between two requests. */
        private final InstantSource clock =
                () -> time.updateAndGet(last -> Collections.max(List.of(Instant.now(), last.plusNanos(1))));

        private final InMemoryCatalogueStore.Database database =
                new InMemoryCatalogueStore.Database(clock.withZone(ZoneOffset.UTC));

        @Override
        public CatalogueStore open(Retention retention, StoreListener listener) {
            return new InMemoryCatalogueStore(database, retention, listener);
        }

        @Override
        public FaultyStore openFaulty(StoreListener listener) {
            InMemoryFaults faulty = new InMemoryFaults(open(A_DAY, listener), CALL_LIMIT);
            return new FaultyStore(faulty.store(), faulty);
        }

        @Override
        public Duration callLimit() {
            return CALL_LIMIT;
        }

        @Override
        public StoreAdministration administration() {
            return new InMemoryAdministration(database);
        }

        @Override
        public CatalogueListing listing(StoreListener listener) {
            return new InMemoryCatalogueStore(database, Retention.NONE, listener);
        }

        @Override
        public boolean recordsExpireByThemselves() {
            return false;
        }

        @Override
        public void loseSummary(PartitionKey key) {
            database.loseSummary(key);
        }

        @Override
        public void close() {
            // There is nothing to release.
        }
    }
}
