package dev.shelfmark.catalogue;

import static dev.shelfmark.catalogue.Segments.PARTITION;
import static dev.shelfmark.catalogue.Segments.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.catalogue.ReadCircuitBreaker.ReadPolicy;
import dev.shelfmark.catalogue.rules.MetadataEvent;
import dev.shelfmark.retry.Deadline;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.PartitionSummary;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.StoreException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The rules that hold for every question, whether the broker leads the partition or not, and whatever it has in memory.
 * Each question has a path of its own through the catalogue, and any of them could forget a rule.
 */
@ParameterizedClass
@MethodSource("situations")
final class EveryAnswerTest {

    private static final Duration LONG = Duration.ofHours(1);

    /** A broker reads several partitions together only if it has more than one. */
    private static final PartitionKey NEIGHBOUR = new PartitionKey(PARTITION.clusterId(), PARTITION.topicId(), 0);

    enum Question {
        LOOKUP,
        LOOKUP_BEYOND_THE_END,
        NEXT_TRANSACTION_INDEX,
        LIST,
        LIST_OF_EPOCH,
        SIZE,
        HIGHEST_OFFSETS,
        POLL
    }

    enum Role {
        LEADER,
        FOLLOWER
    }

    enum Memory {
        EMPTY,
        /** What was read on the way to an answer about another partition. */
        PREFETCHED,
        /** What was read for the same question before. */
        EARLIER_ANSWER,
        WHOLE_PARTITION
    }

    private final Question question;
    private final Role role;
    private final WatchedStore store = new WatchedStore.OfSets(WatchedStore.database(), LONG);
    private final CheckedServer server = CheckedServer.unconditional();
    private final SegmentCatalogue broker;
    private final Set<PartitionKey> marked = new HashSet<>();
    private boolean isLocked;
    private boolean lacksCommits;

    static Stream<Arguments> situations() {
        return Stream.of(Question.values())
                .flatMap(question -> Stream.of(Role.values())
                        .flatMap(role ->
                                Stream.of(Memory.values()).map(memory -> Arguments.of(question, role, memory))));
    }

    EveryAnswerTest(Question question, Role role, Memory memory) {
        this.question = question;
        this.role = role;
        broker = new SegmentCatalogue(
                new BoundedReads(store, server, Runnable::run, () -> new ReadPolicy(LONG, Duration.ZERO, true)),
                new Guard(),
                new CatalogueSettings(1_000, LONG, Duration.ZERO, LONG, LONG),
                CatalogueListener.NONE,
                Runnable::run);
        uploadElsewhere(1, 9);
        announce(role);
        switch (memory) {
            case EMPTY -> {}
            case PREFETCHED -> broker.pollHighestOffsets(NEIGHBOUR);
            // A follower repeats an answer only once it has seen that the partition is idle.
            case EARLIER_ANSWER -> assertThat(ask(broker)).isEqualTo(ask(broker));
            case WHOLE_PARTITION -> broker.sizeInBytes(PARTITION, 0);
        }
    }

    private final class Guard implements PartitionGuard, PartitionGuard.Check {
        @Override
        public Check beforeRead(PartitionKey key) {
            return this;
        }

        @Override
        public void onDeletionMark(PartitionKey key) {
            marked.add(key);
        }

        @Override
        public void requireUnlocked(PartitionSummary summary) {
            if (isLocked) {
                throw new StoreException.Unavailable("locked", null);
            }
        }

        @Override
        public void requireComplete(PartitionSummary summary) {
            requireUnlocked(summary);
            if (lacksCommits) {
                throw new StoreException.Unavailable("lacks commits", null);
            }
        }
    }

    private Object ask(SegmentCatalogue catalogue) {
        return switch (question) {
            case LOOKUP -> catalogue.lookupOr(PARTITION, 0, 5, Optional::empty).map(SegmentRecord::segmentId);
            case LOOKUP_BEYOND_THE_END ->
                catalogue.lookupOr(PARTITION, 0, 15, Optional::empty).map(SegmentRecord::segmentId);
            case NEXT_TRANSACTION_INDEX -> catalogue.nextWithTxnIndex(PARTITION, 0, 15, SegmentRecord::segmentId);
            case LIST -> Utils.toList(catalogue.list(PARTITION, SegmentRecord::segmentId));
            case LIST_OF_EPOCH -> Utils.toList(catalogue.list(PARTITION, 0, SegmentRecord::segmentId));
            case SIZE -> catalogue.sizeInBytes(PARTITION, 0);
            case HIGHEST_OFFSETS -> catalogue.highestOffsets(PARTITION);
            case POLL -> catalogue.pollHighestOffsets(PARTITION);
        };
    }

    private void announce(Role next) {
        Consumer<Set<PartitionKey>> call = next == Role.LEADER ? broker::onBecomeLeader : broker::onBecomeFollower;
        call.accept(Set.of(PARTITION, NEIGHBOUR));
    }

    private SegmentCatalogue newCatalogue() {
        return new SegmentCatalogue(
                store.reference, CatalogueSettings.defaults(), CatalogueListener.NONE, Runnable::run);
    }

    /** Lets another broker upload the offsets from 0. A longer segment with a new number changes every answer. */
    private void uploadElsewhere(int number, long endOffset) {
        newCatalogue()
                .writer()
                .write(
                        PARTITION,
                        TOPIC,
                        List.of(Segments.add(number, 0, endOffset), Segments.finish(number)),
                        Deadline.in(LONG));
    }

    private void assertCurrent() {
        assertThat(ask(broker)).isEqualTo(ask(newCatalogue()));
    }

    @Test
    void aLockedPartitionGetsNoAnswer() {
        isLocked = true;

        assertThatThrownBy(() -> ask(broker)).hasMessage("locked");
    }

    @Test
    void aPartitionThatLacksCommitsGetsOnlyTheAnswersThatAreSafeAnyway() {
        boolean asksForOffsets = question == Question.HIGHEST_OFFSETS || question == Question.POLL;
        lacksCommits = true;

        if (question == Question.LOOKUP || (asksForOffsets && role == Role.FOLLOWER)) {
            assertCurrent();
        } else {
            assertThatThrownBy(() -> ask(broker)).hasMessage("lacks commits");
        }
    }

    @Test
    void aPartitionThatHasLostItsSummaryAndItsRowsIsNotTakenForAnEmptyOne() {
        store.hasLostSummaries = true;
        store.lost = Set.of(Segments.id(1));

        broker.invalidateCache();

        assertThatThrownBy(() -> ask(broker)).isInstanceOf(StoreException.Corrupt.class);
    }

    /** The guard lifts the mark, so without its knowledge the refusal would never end. */
    @Test
    void aPartitionWithTheDeletionMarkGetsNoAnswerAndIsReportedToTheGuard() {
        MetadataEvent mark = new MetadataEvent.MarkSegments(List.of(Segments.id(1)), 7_000);
        newCatalogue().writer().write(PARTITION, TOPIC, List.of(mark), Deadline.in(LONG));
        broker.invalidateCache();

        assertThatThrownBy(() -> ask(broker)).isInstanceOf(StoreException.Unavailable.class);

        assertThat(marked).containsExactly(PARTITION);
    }

    @Test
    void theAnswerIsCurrentAfterARepairOrAReplay() {
        uploadElsewhere(2, 19);

        broker.invalidate(PARTITION);

        assertCurrent();
    }

    @Test
    void theAnswerIsCurrentAfterAFailover() {
        store.reference = new WatchedStore(WatchedStore.database(), LONG).reference;
        uploadElsewhere(2, 19);

        broker.invalidateCache();

        assertCurrent();
    }

    @Test
    void theAnswerIsCurrentAfterATurnInTheOtherRole() {
        announce(role == Role.LEADER ? Role.FOLLOWER : Role.LEADER);
        uploadElsewhere(2, 19);
        announce(role);

        assertCurrent();
    }

    @Test
    void theAnswerStaysCurrentOnceThePartitionHasMovedAway() {
        broker.onStopPartitions(Set.of(PARTITION));
        assertThat(broker.cachedSegments()).isZero();

        uploadElsewhere(2, 19);
        assertCurrent();
        uploadElsewhere(3, 29);
        assertCurrent();
    }

    @Test
    void nothingIsWrittenToAServerThatHasNotBeenChecked() {
        server.revoke();

        assertThatThrownBy(() -> broker.writer()
                        .write(PARTITION, TOPIC, List.of(Segments.add(2, 10, 19)), Deadline.in(Duration.ZERO)))
                .isInstanceOf(StoreException.Unavailable.class);

        assertThat(newCatalogue().list(PARTITION, SegmentRecord::segmentId))
                .toIterable()
                .containsExactly(Segments.id(1));
    }
}
