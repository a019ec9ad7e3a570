package dev.shelfmark.catalogue.rules;

import static dev.shelfmark.catalogue.Segments.segment;
import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.store.Generations;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which records a reader shows as being deleted, after it has seen the mark in an earlier read. */
final class DeletionMarkTest {

    private static final long MARKED_AT_SECONDS = 1_798_300_000;
    private static final long MARKED = Generations.firstVersion(MARKED_AT_SECONDS);

    private static SegmentRecord row(SegmentState state, long version) {
        return segment(1, 0, 9, Map.of(0, 0L)).toBuilder()
                .state(state)
                .version(version)
                .build();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 0})
    void aRecordUpToTheMarkedVersionIsBeingDeletedSinceTheMarkWasSet(long versionsEarlier) {
        SegmentRecord shown =
                DeletionMark.covered(row(SegmentState.COPY_SEGMENT_STARTED, MARKED - versionsEarlier), MARKED);

        assertThat(shown.state()).isEqualTo(SegmentState.DELETE_SEGMENT_STARTED);
        assertThat(shown.eventTimestampMs()).isEqualTo(MARKED_AT_SECONDS * 1_000);
    }

    @Test
    void aLaterUploadIsShownAsItIs() {
        SegmentRecord upload = row(SegmentState.COPY_SEGMENT_STARTED, MARKED + 1);

        assertThat(DeletionMark.covered(upload, MARKED)).isEqualTo(upload);
    }

    @ParameterizedTest
    @EnumSource(names = {"DELETE_SEGMENT_STARTED", "DELETE_SEGMENT_FINISHED"})
    void anEarlierDeletionKeepsItsStateAndTime(SegmentState state) {
        SegmentRecord deletion = row(state, MARKED - 1);

        assertThat(DeletionMark.covered(deletion, MARKED)).isEqualTo(deletion);
    }
}
