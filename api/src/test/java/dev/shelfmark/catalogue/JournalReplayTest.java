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
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.Quarantine;
import dev.shelfmark.store.cluster.QuarantinedPartition;
import java.time.Duration;
import java.util.ArrayList;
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
        PartitionCommit commit = commitOf(primary, event);
        primary.commit(PARTITION, commit);
        return RememberedCommit.of(PARTITION, commit).asAcknowledged();
    }

    private RememberedCommit replicated(MetadataEvent event) {
        standby.reference.commit(PARTITION, commitOf(primary, event));
        return lost(event);
    }

    private static PartitionCommit commitOf(WatchedStore store, MetadataEvent event) {
        Map<UUID, SegmentRecord> stored = new HashMap<>();
        PartitionUpdate update = new PartitionUpdate(read(store, stored), stored::get);
        update.apply(TOPIC, event);
        return update.commit().orElseThrow();
    }

    private static PartitionHead read(WatchedStore store, Map<UUID, SegmentRecord> into) {
        return store.reference.read(
                PARTITION, new Selection.ById(Set.of(id(1), id(2), id(3))), row -> into.put(row.segmentId(), row));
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
    @DisplayName("If the versions are high enough, one request checks many partitions, and no record is read")
    void nothingIsLost() {
        WatchedStore batching = new WatchedStore.OfVersions(WatchedStore.database(), LONG);
        PartitionCommit commit = commitOf(primary, add(1, 0, 9));
        List<RememberedCommit> beforeMark = new ArrayList<>();
        for (int partition = 0; partition < 300; partition++) {
            PartitionKey key = new PartitionKey(PARTITION.clusterId(), PARTITION.topicId(), partition);
            batching.reference.commit(key, commit);
            beforeMark.add(RememberedCommit.of(key, commit).asAcknowledged());
        }

        JournalReplay replay = new JournalReplay(batching, beforeMark, List.of());
        replay.advance(Deadline.in(LONG));

        assertThat(replay.pendingCommits()).isZero();
        assertThat(replay.foundLoss()).isFalse();
        assertThat(batching.asked).containsExactly("versions of 300");
    }

    @Test
    @DisplayName("A partition that a batch of versions leaves out is lost as a whole, and is written again")
    void wholePartitionIsLost() {
        WatchedStore batching = new WatchedStore.OfVersions(WatchedStore.database(), LONG);

        new JournalReplay(batching, List.of(lost(add(1, 0, 9))), List.of()).advance(Deadline.in(LONG));

        Map<UUID, SegmentRecord> stored = new HashMap<>();
        assertThat(read(batching, stored).version()).isOne();
        assertThat(stored).containsOnlyKeys(id(1));
    }

    @Test
    @DisplayName("A lost change is written again although a new leader has used its version")
    void versionIsUsedAgain() {
        List<RememberedCommit> beforeMark = List.of(replicated(add(1, 0, 9)), lost(finish(1)), lost(add(2, 10, 19)));
        standby.reference.commit(PARTITION, commitOf(standby, add(3, 0, 9)));

        JournalReplay replay = replay(beforeMark, List.of());

        Map<UUID, SegmentRecord> stored = new HashMap<>();
        read(standby, stored);
        assertThat(replay.pendingCommits()).isZero();
        assertThat(stored).containsOnlyKeys(id(1), id(2), id(3));
        assertThat(stored.get(id(1))).extracting(SegmentRecord::state).isEqualTo(SegmentState.COPY_SEGMENT_FINISHED);
    }

    @Test
    @DisplayName("A record that may have been purged does not come back, and its partition is given up")
    void recordIsGone() {
        RememberedCommit uploaded = replicated(add(1, 0, 9));
        Segments.deletion(1).forEach(this::replicated);
        standby.lost = Set.of(id(1));

        JournalReplay replay = replay(List.of(uploaded, lost(add(2, 10, 19))), List.of());

        assertThat(standby.asked).noneMatch(request -> request.startsWith("commit"));
        assertThat(replay.abandon())
                .containsExactly(new QuarantinedPartition(PARTITION, TOPIC, Quarantine.rolledBack(4, 3)));
    }

    @Test
    @DisplayName("A damaged head is no sign of a loss, and does not hold up the round")
    void damagedHead() {
        List<RememberedCommit> beforeMark = List.of(replicated(add(1, 0, 9)));
        standby.beforeRead = () -> {
            throw new StoreException.Corrupt("the head cannot be read", null);
        };

        JournalReplay replay = replay(beforeMark, List.of());

        assertThat(replay.pendingCommits()).isZero();
        assertThat(replay.foundLoss()).isFalse();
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
