package dev.shelfmark.tool.mend.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.tool.bucket.LocalTieredStorageLayout;
import dev.shelfmark.tool.bucket.SegmentLayout;
import dev.shelfmark.tool.bucket.StoredObject;
import dev.shelfmark.tool.mend.rebuild.read.FoundObjects;
import dev.shelfmark.tool.mend.rebuild.read.SegmentListing;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class SegmentListingTest {

    private final SegmentLayout layout = new LocalTieredStorageLayout();
    private final List<FoundObjects> segments = new ArrayList<>();
    private final List<StoredObject> others = new ArrayList<>();

    private List<StoredObject> objects(long startOffset) {
        return new ArrayList<>(
                layout.keys("", "orders", new UUID(1, 2), 7, startOffset, new UUID(3, startOffset)).stream()
                        .map(key -> new StoredObject(key, 1, null))
                        .toList());
    }

    private void list(List<StoredObject> listed) {
        new SegmentListing(layout, listed::forEach, unused -> {}, segments::add).forEach(others::add);
    }

    @Test
    void aSegmentWhoseTransactionIndexMayStillComeIsNotTakenOut() {
        List<StoredObject> listed = objects(0);
        StoredObject log = listed.get(0);
        listed.addAll(objects(100));
        listed.add(new StoredObject(log.key().replace(".log", ".txnindex"), 1, null));
        list(listed);
        assertThat(segments).isEmpty();
        assertThat(others).containsExactlyElementsOf(listed);
    }

    @Test
    void aSegmentWithEveryFileIsTakenOut() {
        List<StoredObject> listed = objects(0);
        listed.add(new StoredObject(listed.get(0).key().replace(".log", ".txnindex"), 1, null));
        List<StoredObject> next = objects(100);
        listed.addAll(next);
        list(listed);
        assertThat(segments).hasSize(1);
        assertThat(others).containsExactlyElementsOf(next);
    }
}
