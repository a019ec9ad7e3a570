package dev.shelfmark.catalogue.rules;

import static dev.shelfmark.catalogue.Segments.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.catalogue.Segments;
import dev.shelfmark.catalogue.rules.MetadataEvent.AddSegment;
import dev.shelfmark.catalogue.rules.MetadataEvent.UpdateSegment;
import dev.shelfmark.catalogue.rules.SegmentLifecycle.Decision;
import dev.shelfmark.kafka.KafkaMapping;
import dev.shelfmark.store.CustomMetadata;
import dev.shelfmark.store.PartitionDeletion;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemotePartitionDeleteState;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

class SegmentLifecycleTest {

    @ParameterizedTest
    @EnumSource(SegmentState.class)
    void segmentTransitionsMatchKafka(SegmentState to) {
        assertThat(SegmentLifecycle.isValidTransition(null, to))
                .isEqualTo(RemoteLogSegmentState.isValidTransition(null, KafkaMapping.state(to)));
        for (SegmentState from : SegmentState.values()) {
            assertThat(SegmentLifecycle.isValidTransition(from, to))
                    .as("%s to %s", from, to)
                    .isEqualTo(
                            RemoteLogSegmentState.isValidTransition(KafkaMapping.state(from), KafkaMapping.state(to)));
        }
    }

    @ParameterizedTest
    @EnumSource(RemotePartitionDeleteState.class)
    void partitionDeletionTransitionsMatchKafka(RemotePartitionDeleteState to) {
        PartitionDeletion ours = KafkaMapping.state(to);
        assertThat(SegmentLifecycle.isValidTransition(PartitionDeletion.NONE, ours))
                .isEqualTo(RemotePartitionDeleteState.isValidTransition(null, to));
        for (RemotePartitionDeleteState from : RemotePartitionDeleteState.values()) {
            assertThat(SegmentLifecycle.isValidTransition(KafkaMapping.state(from), ours))
                    .as("%s to %s", from, to)
                    .isEqualTo(RemotePartitionDeleteState.isValidTransition(from, to));
        }
    }

    @Test
    void stateCodesMatchKafka() {
        for (SegmentState state : SegmentState.values()) {
            assertThat(state.code()).isEqualTo(KafkaMapping.state(state).id());
            assertThat(SegmentState.ofCode(state.code())).isEqualTo(state);
        }
    }

    /** What is reported when nothing changes, from the class's table. */
    static Stream<Object[]> unappliedUpdates() {
        Class<?> refused = WriteOutcome.Refused.class;
        Class<?> ignored = WriteOutcome.Ignored.class;
        Class<?> done = WriteOutcome.Done.class;
        return Stream.of(
                new Object[] {null, SegmentState.COPY_SEGMENT_FINISHED, refused},
                new Object[] {SegmentState.DELETE_SEGMENT_STARTED, SegmentState.COPY_SEGMENT_FINISHED, refused},
                new Object[] {SegmentState.DELETE_SEGMENT_FINISHED, SegmentState.COPY_SEGMENT_FINISHED, refused},
                new Object[] {null, SegmentState.DELETE_SEGMENT_STARTED, ignored},
                new Object[] {null, SegmentState.DELETE_SEGMENT_FINISHED, ignored},
                new Object[] {SegmentState.DELETE_SEGMENT_FINISHED, SegmentState.DELETE_SEGMENT_STARTED, ignored},
                new Object[] {SegmentState.DELETE_SEGMENT_FINISHED, SegmentState.DELETE_SEGMENT_FINISHED, done},
                new Object[] {SegmentState.COPY_SEGMENT_STARTED, SegmentState.DELETE_SEGMENT_FINISHED, refused},
                new Object[] {SegmentState.COPY_SEGMENT_FINISHED, SegmentState.DELETE_SEGMENT_FINISHED, refused});
    }

    @ParameterizedTest
    @MethodSource("unappliedUpdates")
    void anInapplicableUpdateIsIgnoredOrRefusedWithAReason(
            @Nullable SegmentState from, SegmentState to, Class<?> outcome) {
        Decision decision = SegmentLifecycle.decide(
                from == null ? null : in(from), new UpdateSegment(id(1), to, null, 9, 9_999), 7);

        assertThat(decision.next()).isEmpty();
        assertThat(decision.outcome()).isInstanceOf(outcome);
        if (decision.outcome() instanceof WriteOutcome.Refused refusal) {
            assertThat(refusal.missing()).isEqualTo(from == null);
            assertThat(refusal.reason()).contains(to.name()).contains(from == null ? "unknown" : from.name());
        }
    }

    @Test
    void anUpdateReplacesFourFieldsAndKeepsTheRest() {
        SegmentRecord started = withCustom(in(SegmentState.COPY_SEGMENT_STARTED), new byte[] {1, 2});

        SegmentRecord finished = put(SegmentLifecycle.decide(
                started,
                new UpdateSegment(id(1), SegmentState.COPY_SEGMENT_FINISHED, CustomMetadata.of(new byte[] {3}), 9, 77),
                7));

        assertThat(finished)
                .isEqualTo(started.toBuilder()
                        .state(SegmentState.COPY_SEGMENT_FINISHED)
                        .customMetadata(CustomMetadata.of(new byte[] {3}))
                        .brokerId(9)
                        .eventTimestampMs(77)
                        .version(7)
                        .finishedVersion(7)
                        .build());
    }

    @Test
    void anUpdateWithoutCustomMetadataClearsIt() {
        SegmentRecord started = withCustom(in(SegmentState.COPY_SEGMENT_STARTED), new byte[] {1});

        assertThat(put(SegmentLifecycle.decide(
                                started, new UpdateSegment(id(1), SegmentState.COPY_SEGMENT_FINISHED, null, 9, 77), 7))
                        .customMetadata())
                .isNull();
    }

    @Test
    void aRepeatedFinishUpdatesTheFieldsButKeepsTheFinishedVersion() {
        SegmentRecord finished = put(SegmentLifecycle.decide(
                in(SegmentState.COPY_SEGMENT_STARTED),
                new UpdateSegment(id(1), SegmentState.COPY_SEGMENT_FINISHED, null, 1, 10),
                7));

        SegmentRecord repeated = put(SegmentLifecycle.decide(
                finished, new UpdateSegment(id(1), SegmentState.COPY_SEGMENT_FINISHED, null, 2, 20), 9));

        assertThat(repeated.brokerId()).isEqualTo(2);
        assertThat(repeated.eventTimestampMs()).isEqualTo(20);
        assertThat(repeated.version()).isEqualTo(9);
        assertThat(repeated.finishedVersion()).isEqualTo(7);
    }

    @Test
    void anIdenticalRepeatChangesNothing() {
        UpdateSegment update = new UpdateSegment(id(1), SegmentState.COPY_SEGMENT_FINISHED, null, 1, 10);
        SegmentRecord finished = put(SegmentLifecycle.decide(in(SegmentState.COPY_SEGMENT_STARTED), update, 7));

        Decision repeated = SegmentLifecycle.decide(finished, update, 9);

        assertThat(repeated.next()).isEmpty();
        assertThat(repeated.outcome()).isEqualTo(new WriteOutcome.Done(false));
    }

    @Test
    void aSegmentCanBeAddedAgainOnlyWhileItsCopyIsUnfinished() {
        AddSegment again = new AddSegment(Segments.segment(1, 0, 20, Map.of(0, 0L)));

        assertThat(put(SegmentLifecycle.decide(in(SegmentState.COPY_SEGMENT_STARTED), again, 7))
                        .endOffset())
                .isEqualTo(20);
        for (SegmentState later : SegmentState.values()) {
            if (later != SegmentState.COPY_SEGMENT_STARTED) {
                Decision decision = SegmentLifecycle.decide(in(later), again, 7);
                assertThat(decision.next()).isEmpty();
                assertThat(decision.outcome())
                        .isInstanceOfSatisfying(
                                WriteOutcome.Refused.class,
                                refused -> assertThat(refused.missing()).isFalse());
            }
        }
    }

    private static SegmentRecord put(Decision decision) {
        assertThat(decision.outcome()).isEqualTo(new WriteOutcome.Done(true));
        return decision.next().orElseThrow();
    }

    private static SegmentRecord in(SegmentState state) {
        SegmentRecord s = Segments.segment(1, 0, 10, Map.of(0, 0L));
        return s.toBuilder()
                .state(state)
                .version(3)
                .finishedVersion(state == SegmentState.COPY_SEGMENT_STARTED ? 0 : 3)
                .build();
    }

    private static SegmentRecord withCustom(SegmentRecord s, byte[] custom) {
        return s.toBuilder()
                .customMetadata(Optional.of(custom).map(CustomMetadata::of).orElse(null))
                .build();
    }
}
