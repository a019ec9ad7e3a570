package dev.shelfmark.catalogue;

import static dev.shelfmark.catalogue.Segments.PARTITION;
import static dev.shelfmark.catalogue.Segments.TOPIC;
import static dev.shelfmark.catalogue.Segments.add;
import static dev.shelfmark.catalogue.Segments.finish;
import static dev.shelfmark.catalogue.Segments.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.catalogue.rules.PartitionUpdate;
import dev.shelfmark.catalogue.rules.RememberedCommit;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.PartitionHead;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** What a replay does with the commits before the store's mark. The simulation has whole rounds. */
class JournalReplayTest {

    private static final Duration LONG = Duration.ofHours(1);

    private final WatchedStore primary = new WatchedStore(WatchedStore.database(), LONG);
    private final WatchedStore standby = new WatchedStore(WatchedStore.database(), LONG);

    /** Commits an event to the primary only. */
    private RememberedCommit lost(MetadataEvent event) {
        PartitionCommit commit = commitOf(event);
        primary.commit(PARTITION, commit);
        return RememberedCommit.of(PARTITION, commit).asAcknowledged();
    }

    private RememberedCommit replicated(MetadataEvent event) {
        standby.reference.commit(PARTITION, commitOf(event));
        return lost(event);
    }

    private PartitionCommit commitOf(MetadataEvent event) {
        Map<UUID, SegmentRecord> stored = new HashMap<>();
        PartitionUpdate update = new PartitionUpdate(read(primary, stored), stored::get);
        update.apply(TOPIC, event);
        return update.commit().orElseThrow();
    }

    private static PartitionHead read(WatchedStore store, Map<UUID, SegmentRecord> into) {
        return store.reference.read(
                PARTITION, new Selection.ById(Set.of(id(1), id(2))), row -> into.put(row.segmentId(), row));
    }

    private JournalReplay replay(List<RememberedCommit> beforeMark, List<RememberedCommit> sinceMark) {
        JournalReplay replay = new JournalReplay(standby, beforeMark, sinceMark);
        replay.advance(Deadline.in(LONG));
        return replay;
    }

    private void assertStandbyEqualsPrimary() {
        Map<UUID, SegmentRecord> expected = new HashMap<>();
        Map<UUID, SegmentRecord> actual = new HashMap<>();
        assertThat(read(standby, actual)).isEqualTo(read(primary, expected));
        assertThat(actual).isEqualTo(expected);
    }

    @Test
    @DisplayName("Lost commits before the mark are written again, ahead of those since the mark")
    void lossBeforeTheMark() {
        List<RememberedCommit> beforeMark = List.of(replicated(add(1, 0, 9)), lost(finish(1)), lost(add(2, 10, 19)));

        JournalReplay replay = replay(beforeMark, List.of(lost(finish(2))));

        assertThat(replay.pendingCommits()).isZero();
        assertThat(replay.foundLoss()).isTrue();
        assertStandbyEqualsPrimary();
    }

    @Test
    @DisplayName("Commits that the version has reached cost one read, and do not bring back a purged record")
    void nothingIsLost() {
        List<RememberedCommit> beforeMark = List.of(replicated(add(1, 0, 9)), replicated(finish(1)));
        Segments.deletion(1).forEach(this::replicated);
        standby.lost = Set.of(id(1));

        JournalReplay replay = replay(beforeMark, List.of());

        assertThat(replay.pendingCommits()).isZero();
        assertThat(replay.foundLoss()).isFalse();
        assertThat(standby.asked).containsExactly("HeadOnly");
    }

    @Test
    @DisplayName("An old commit that was never acknowledged is not written")
    void neverAcknowledged() {
        List<RememberedCommit> beforeMark =
                List.of(replicated(add(1, 0, 9)), RememberedCommit.of(PARTITION, commitOf(finish(1))));

        JournalReplay replay = replay(beforeMark, List.of());

        assertThat(replay.pendingCommits()).isZero();
        assertStandbyEqualsPrimary();
    }

    @Test
    @DisplayName("A partition whose version could not be read stays pending, and the next step continues")
    void storeFails() {
        JournalReplay replay = new JournalReplay(standby, List.of(lost(add(1, 0, 9))), List.of());
        standby.down = true;
        assertThatThrownBy(() -> replay.advance(Deadline.in(LONG))).isInstanceOf(StoreException.Unavailable.class);
        assertThat(replay.pendingCommits()).isOne();

        standby.down = false;
        replay.advance(Deadline.in(LONG));

        assertStandbyEqualsPrimary();
    }

    @Test
    @DisplayName("A hole that another broker would have to fill is not covered up")
    void anotherBrokersCommitIsMissing() {
        replicated(add(1, 0, 9));
        lost(finish(1));

        JournalReplay replay = replay(List.of(lost(add(2, 10, 19))), List.of());

        assertThat(replay.abandon())
                .containsExactly(new QuarantinedPartition(PARTITION, TOPIC, Quarantine.rolledBack(3, 1)));
    }
}
