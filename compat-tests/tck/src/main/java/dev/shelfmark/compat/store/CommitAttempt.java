package dev.shelfmark.compat.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.store.TestPartition.Snapshot;
import dev.shelfmark.store.CommitResult;
import dev.shelfmark.store.PartitionCommit;
import dev.shelfmark.store.Selection;
import dev.shelfmark.store.StoreException;
import java.util.Set;
import java.util.stream.Collectors;

/** A commit and its reported outcome, to compare with what the store holds afterwards. */
record CommitAttempt(PartitionCommit commit, Outcome outcome) {

    /** The outcome that the store reported. */
    enum Outcome {
        COMMITTED,
        CONFLICT,
        UNAVAILABLE,
        UNKNOWN
    }

    static CommitAttempt of(TestPartition partition, PartitionCommit commit) {
        try {
            boolean committed = partition.commit(commit) instanceof CommitResult.Committed;
            return new CommitAttempt(commit, committed ? Outcome.COMMITTED : Outcome.CONFLICT);
        } catch (StoreException.Unavailable e) {
            return new CommitAttempt(commit, Outcome.UNAVAILABLE);
        } catch (StoreException.OutcomeUnknown e) {
            return new CommitAttempt(commit, Outcome.UNKNOWN);
        }
    }

    /** Reads through a healthy store whether it was applied. Fails if that is partial or contradicts the outcome. */
    boolean applied(TestPartition healthy) {
        Snapshot now = healthy.read(new Selection.ById(
                commit.segments().stream().map(segment -> segment.segmentId()).collect(Collectors.toSet())));
        boolean applied = now.summary().version() == commit.summary().version();
        assertThat(Set.copyOf(now.segments()))
                .as("after %s: all of the commit or nothing", outcome)
                .isEqualTo(applied ? Set.copyOf(commit.segments()) : Set.of());
        if (!applied) {
            assertThat(now.summary().version()).isEqualTo(commit.expectedVersion());
        }
        if (outcome != Outcome.UNKNOWN) {
            assertThat(applied).as("applied after %s", outcome).isEqualTo(outcome == Outcome.COMMITTED);
        }
        return applied;
    }
}
