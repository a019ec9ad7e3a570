package dev.shelfmark.compat.versions;

import java.util.Objects;
import java.util.concurrent.TimeoutException;
import org.junit.platform.engine.TestExecutionResult;

/**
 * What a test has shown about an assumption.
 *
 * @param reason one line, which is empty if the assumption holds
 */
record Outcome(Verdict verdict, String reason) {
    static final Outcome HOLDS = new Outcome(Verdict.HOLDS, "");

    private static final int LONGEST_REASON = 500;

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
            return new Outcome(Verdict.DOES_NOT_APPLY, describe(cause));
        }
        boolean isOpen = cause instanceof NotTested || result.getStatus() == TestExecutionResult.Status.ABORTED;
        return new Outcome(isOpen ? Verdict.NOT_TESTED : Verdict.FAILS, describe(cause));
    }

    /** Returns the beginning of a failure's message as one line, without the words that Awaitility puts around it. */
    static String describe(Throwable failure) {
        String message = failure instanceof LinkageError
                ? failure.toString()
                : Objects.requireNonNullElse(failure.getMessage(), failure.toString());
        String line = message.replaceAll("[\\s\\p{Cntrl}]+", " ")
                .replaceAll("Condition with alias '(.*?)' didn't complete within (.*?) because", "waited $2 for $1:")
                .replaceAll("(assertion condition defined as a )?[Ll]ambda expression in [\\w.$]+:? ?", "")
                .strip();
        return line.length() > LONGEST_REASON ? line.substring(0, LONGEST_REASON) + " ..." : line;
    }
}
