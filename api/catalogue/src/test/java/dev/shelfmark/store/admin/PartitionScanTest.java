package dev.shelfmark.store.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.memory.InMemoryCatalogueStore;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A scan holds one set at a time. The store in memory answers for one partition at a time. */
final class PartitionScanTest {

    private static final List<PartitionKey> KEYS = IntStream.range(0, 2 * CatalogueListing.MAX_PAGE + 1)
            .mapToObj(number -> new PartitionKey("c", new UUID(0, 1), number))
            .toList();

    private final AtomicInteger requests = new AtomicInteger();
    private final CatalogueListing listing = new InMemoryCatalogueStore(
            new InMemoryCatalogueStore.Database(Clock.systemUTC()), Retention.NONE, new StoreListener() {
                @Override
                public void requested(String operation, long rows, long nanos) {
                    requests.incrementAndGet();
                }

                @Override
                public void retried(String operation, String reason) {}
            });

    @Test
    void aSetIsReadWhenTheCallerReachesItAndNoneTwice() {
        List<PartitionKey> scanned = new ArrayList<>();

        new PartitionScan(listing, () -> {}).readLive(KEYS, partition -> {
            scanned.add(partition.key());
            assertThat(requests).hasValue(scanned.size());
        });

        assertThat(scanned).isEqualTo(KEYS);
    }

    @Test
    void aFailedReadEndsTheScan() {
        PartitionScan scan = new PartitionScan(listing, () -> {});

        assertThatThrownBy(() -> scan.readLive(KEYS, partition -> listing.close()))
                .isInstanceOf(StoreException.Unavailable.class);
    }
}
