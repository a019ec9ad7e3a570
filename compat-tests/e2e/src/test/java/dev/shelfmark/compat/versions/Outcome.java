package dev.shelfmark.compat.versions;

import java.util.concurrent.TimeoutException;
import org.junit.platform.engine.TestExecutionResult;

/**
 * What a test has shown about an assumption.
 *
 * @param reason one line, which is empty if the assumption holds
 */
record Outcome(Verdict verdict, String reason) {
    static final Outcome HOLDS = new Outcome(Verdict.HOLDS, "");

    /** If an assumption has several tests, the verdict that comes first here wins. */
    enum Verdict {
        FAILS("FAILS"),
        NOT_TESTED("NOT TESTED"),
        HOLDS("holds"),
        DOES_NOT_APPLY("does not apply");

        final String words;

        Verdict(String words) {
            this.words = words;
        }

        boolean passes() {
            return this == HOLDS || this == DOES_NOT_APPLY;
        }
    }

    static Outcome of(TestExecutionResult result) {
        if (result.getStatus() == TestExecutionResult.Status.SUCCESSFUL) {
            return HOLDS;
        }
        Throwable thrown = result.getThrowable().orElseThrow();
        // When a test runs out of time, JUnit attaches what the interrupted step has thrown.
        Throwable cause = thrown instanceof TimeoutException && thrown.getSuppressed().length > 0
                ? thrown.getSuppressed()[0]
                : thrown;
        if (cause instanceof DoesNotApply) {
            return new Outcome(Verdict.DOES_NOT_APPLY, Reasons.of(cause));
        }
        boolean isOpen = cause instanceof NotTested || result.getStatus() == TestExecutionResult.Status.ABORTED;
        return new Outcome(isOpen ? Verdict.NOT_TESTED : Verdict.FAILS, Reasons.of(cause));
    }
}
