package dev.shelfmark.tool.audit;

import dev.shelfmark.tool.check.FindingType;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * One answer of {@code explain}.
 *
 * @param next the next step; empty if there is none
 * @param partitions the partitions that it is about; empty if it is about the whole topic
 * @param kind what {@code check} reports for it; null if it is not a finding
 */
record Statement(
        Situation situation,
        String text,
        String next,
        List<Integer> partitions,
        @Nullable FindingType kind) {

    Statement(Situation situation, String text, String next, List<Integer> partitions) {
        this(situation, text, next, partitions, situation.kind);
    }

    static Statement of(Situation situation, String text) {
        return of(situation, text, "");
    }

    static Statement of(Situation situation, String text, String next) {
        return new Statement(situation, text, next, List.of());
    }

    Subject subject() {
        return situation.subject;
    }

    /** Returns whether it names something to act on, in this partition or in the whole topic. */
    boolean warnsAbout(int partition) {
        return !next.isEmpty() && (partitions.isEmpty() || partitions.contains(partition));
    }

    /** What a statement is about, in the order of the output. */
    enum Subject {
        CATALOGUE,
        SOURCE,
        TOPIC,
        TIERING,
        REMOTE,
        LOCAL,
        RETENTION,
        PREVIEW,
        UNKNOWN;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** What a statement says, as a code for scripts. */
    enum Situation {
        NOT_SOURCE_OF_TRUTH(Subject.SOURCE),
        METADATA_TOPIC(Subject.SOURCE),
        METADATA_TOPIC_FAULTY(Subject.SOURCE),
        IDENTITY(Subject.TOPIC),
        DELETED(Subject.TOPIC),
        REFUSED(Subject.CATALOGUE, FindingType.CLOSED),
        CUTTING_OVER(Subject.CATALOGUE),
        ROLLING_BACK(Subject.CATALOGUE),
        LEADER_UNAVAILABLE(Subject.CATALOGUE, FindingType.BROKER_NOT_TIERING),

        QUARANTINED(Subject.CATALOGUE, FindingType.QUARANTINED),
        CLUSTER_PROBLEM(Subject.CATALOGUE),
        DAMAGED(Subject.CATALOGUE),
        ENABLED(Subject.TIERING),
        DISABLED(Subject.TIERING),
        PAUSED(Subject.TIERING),
        UNCLEAN_ELECTION_ENABLED(Subject.TIERING),
        ONLY_LOCAL(Subject.TIERING),
        NOT_COVERED(Subject.TIERING),
        STALLED(Subject.TIERING, FindingType.STALLED_UPLOAD),
        FINDING(Subject.TIERING),
        NO_LEADER(Subject.TIERING),
        UPLOADING(Subject.TIERING),
        UPLOAD_FAILED(Subject.TIERING),
        UP_TO_DATE(Subject.TIERING),
        OPEN_TRANSACTION(Subject.TIERING),
        BACKLOG(Subject.TIERING),
        ACTIVE_SEGMENT(Subject.TIERING),
        LOCAL_FUTURE_TIMESTAMP(Subject.TIERING),
        REMOTE_SIZE(Subject.REMOTE),
        LOCAL_SIZE(Subject.LOCAL),
        LOCAL_SIZE_UNKNOWN(Subject.LOCAL),
        LOCAL_COPY_KEPT(Subject.LOCAL),
        LOCAL_DELETION_DUE(Subject.LOCAL),
        LARGER_REPLICA(Subject.LOCAL),
        RETENTION_SETTINGS(Subject.RETENTION),
        DELETION_UNFINISHED(Subject.RETENTION),
        LEFT_BEHIND(Subject.RETENTION),
        DELETION_DUE(Subject.RETENTION),
        NEXT_DELETION(Subject.RETENTION),
        REMOTE_FUTURE_TIMESTAMP(Subject.RETENTION),
        PREVIEW(Subject.PREVIEW),
        BROKERS_NOT_ASKED(Subject.UNKNOWN),
        NOT_EXAMINED(Subject.UNKNOWN, FindingType.NOT_EXAMINED);

        private final Subject subject;

        final @Nullable FindingType kind;

        Situation(Subject subject) {
            this(subject, null);
        }

        Situation(Subject subject, @Nullable FindingType kind) {
            this.subject = subject;
            this.kind = kind;
        }
    }
}
