package dev.shelfmark.tool.explain;

import dev.shelfmark.tool.check.finding.FindingType;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * One answer of {@code explain}.
 *
 * @param situation null if the statement reports a finding
 * @param kind the kind of that finding; null otherwise
 * @param next the next step; empty if there is none
 * @param partitions the partitions that it is about; empty if it is about the whole topic
 */
record Statement(
        Subject subject,
        @Nullable Situation situation,
        @Nullable FindingType kind,
        String text,
        String next,
        List<Integer> partitions) {

    static Statement of(Situation situation, String text) {
        return of(situation, text, "");
    }

    static Statement of(Situation situation, String text, String next) {
        return new Statement(situation.subject, situation, null, text, next, List.of());
    }

    /** Reports a fault under the name that {@code check} gives it. */
    static Statement ofFinding(Subject subject, FindingType kind, String text, String next) {
        return new Statement(subject, null, kind, kind + ": " + text, next, List.of());
    }

    /** Returns this statement for some partitions, with a text that names them. */
    Statement about(List<Integer> numbers, String newText) {
        return new Statement(subject, situation, kind, newText, next, numbers);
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

    /** What a statement says if it is not a finding, as a code for scripts. */
    enum Situation {
        NOT_SOURCE_OF_TRUTH(Subject.SOURCE),
        METADATA_TOPIC(Subject.SOURCE),
        IDENTITY(Subject.TOPIC),
        DELETED(Subject.TOPIC),

        ENABLED(Subject.TIERING),
        DISABLED(Subject.TIERING),
        PAUSED(Subject.TIERING),
        UNCLEAN_ELECTION_ENABLED(Subject.TIERING),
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
        DELETION_DUE(Subject.RETENTION),
        NEXT_DELETION(Subject.RETENTION),
        REMOTE_FUTURE_TIMESTAMP(Subject.RETENTION),
        PREVIEW(Subject.PREVIEW),
        BROKERS_NOT_ASKED(Subject.UNKNOWN);

        private final Subject subject;

        Situation(Subject subject) {
            this.subject = subject;
        }
    }
}
