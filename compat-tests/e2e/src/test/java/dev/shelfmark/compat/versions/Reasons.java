package dev.shelfmark.compat.versions;

import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.awaitility.core.ThrowingRunnable;
import org.opentest4j.MultipleFailuresError;

/** Puts a test's failure into one line for an operator, who knows Kafka but not our tests. The log has the whole failure. */
public final class Reasons {
    private static final int LONGEST = 600;
    private static final Pattern ERROR = Pattern.compile("\\berror: |\\w(Exception|Error): ");

    private Reasons() {}

    /** Runs a check whose own message would mean little to an operator, and fails with this reason instead. */
    public static void explained(String reason, ThrowingRunnable check) {
        try {
            check.run();
        } catch (NotTested e) {
            throw e;
        } catch (Throwable e) {
            throw new AssertionError(reason, e);
        }
    }

    static String of(Throwable failure) {
        if (failure instanceof MultipleFailuresError several && several.hasFailures()) {
            return of(several.getFailures().get(0));
        }
        String message = failure instanceof LinkageError
                ? failure.toString()
                : Objects.requireNonNullElse(failure.getMessage(), failure.toString());
        String line = withoutOutput(message).replaceAll("[\\s\\p{Cntrl}]+", " ").strip();
        return shortened(rewordAssertion(rewordWait(line)));
    }

    /** When a broker or a command ends, its output follows the first line. The last error in there is the innermost cause. */
    private static String withoutOutput(String message) {
        List<String> lines = message.lines().toList();
        if (lines.size() < 2 || !lines.get(0).matches(".* ended.*:")) {
            return message;
        }
        return lines.get(0) + " "
                + lines.stream()
                        .filter(ERROR.asPredicate())
                        .reduce((earlier, later) -> later)
                        .orElse(lines.get(lines.size() - 1));
    }

    /** Replaces Awaitility's words. */
    private static String rewordWait(String line) {
        return line.replaceAll("Condition with alias '(.*?)' didn't complete within (.*?) because", "waited $2 for $1:")
                .replaceAll(
                        ": [^:]*(: )?expected the predicate to return <true> but it returned <false> for input of <(.*)>\\.?",
                        ", but found $2")
                .replaceAll(": condition .* was not fulfilled\\.?", ", in vain")
                .replaceAll("(assertion condition defined as a )?[Ll]ambda expression in [\\w.$]+:? ?", "");
    }

    /** Replaces AssertJ's words. */
    private static String rewordAssertion(String line) {
        return line.replaceAll("\\[([^\\[\\]]+)] (?=[Ee]xpect)", "$1: ")
                .replaceAll("\\b(\\d+)L\\b", "$1")
                .replaceAll("expected: (.*) but was: ", "expected $1, but found ")
                .replaceAll("Expecting empty but was: \\[(.*)]", "expected none, but found $1")
                .replace("Expecting actual not to be empty", "found none")
                .replaceAll("Expecting actual: (-?\\d+) to be ([a-z ]+): (-?\\d+)", "expected $2 $3, but found $1")
                .strip();
    }

    /** What makes a reason long is a list of values, which goes as a whole because half of it would help nobody. */
    private static String shortened(String line) {
        if (line.length() <= LONGEST) {
            return line;
        }
        String beginning = line.substring(0, LONGEST);
        return beginning.replaceFirst("(:? Expect|: expected (?!none)|,? \\S*$).*", "") + " (the log has the details)";
    }
}
