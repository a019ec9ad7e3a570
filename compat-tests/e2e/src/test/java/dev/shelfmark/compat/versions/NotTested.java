package dev.shelfmark.compat.versions;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.awaitility.core.ThrowingRunnable;

/**
 * A test of an assumption has failed before it could look at the assumption, for example because no broker starts. The
 * build counts that as a failure like any other, but {@code bin/test-kafka} does not blame the assumption.
 */
public final class NotTested extends RuntimeException {
    public NotTested(String reason, Throwable cause) {
        super(reason, cause);
    }

    /**
     * Runs a step that only prepares the test.
     *
     * @param what completes the sentence "The test could not ..."
     */
    public static void prepare(String what, ThrowingRunnable step) {
        try {
            step.run();
        } catch (NotTested e) {
            throw e;
        } catch (Throwable e) {
            throw new NotTested("the test could not " + what + ": " + Reasons.of(e), e);
        }
    }

    /** Like {@link #prepare}, for a step that has a result. */
    public static <T> T prepared(String what, Callable<T> step) {
        List<T> result = new ArrayList<>();
        prepare(what, () -> result.add(step.call()));
        return result.get(0);
    }
}
