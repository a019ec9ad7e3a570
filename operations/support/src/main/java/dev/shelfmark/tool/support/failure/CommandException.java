package dev.shelfmark.tool.support.failure;

import dev.shelfmark.store.StoreException;
import dev.shelfmark.text.NearestName;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;

/** A failure of the command. The message is one line for the operator: what failed, why, and the next step. */
public final class CommandException extends RuntimeException {

    private static final String OUTPUT_LOST = "the results could not be written in full to the standard output; check"
            + " whether the disk is full, and do not use the partial output";

    private final ExitCode exitCode;
    private final List<String> steps;

    private CommandException(ExitCode exitCode, String message, @Nullable Throwable cause) {
        this(exitCode, message, cause, List.of());
    }

    private CommandException(ExitCode exitCode, String message, @Nullable Throwable cause, List<String> steps) {
        super(message, cause);
        this.exitCode = exitCode;
        this.steps = List.copyOf(steps);
    }

    /**
     * Adds the way out, which is printed below the message, with numbers if there are several steps. A step may end in
     * a line break and a command, which then gets a line of its own.
     */
    public CommandException withSteps(List<String> steps) {
        return new CommandException(exitCode, String.valueOf(getMessage()), getCause(), steps);
    }

    public List<String> steps() {
        return steps;
    }

    /** The command refuses to continue, and an operator has to decide what to do. */
    public static CommandException refused(String message) {
        return new CommandException(ExitCode.REFUSED, message, null);
    }

    /** The command line or a configuration file is wrong. */
    public static CommandException usage(String message) {
        return new CommandException(ExitCode.USAGE, message, null);
    }

    /** The command line or a configuration file is wrong. */
    public static CommandException usage(String message, Throwable cause) {
        return new CommandException(ExitCode.USAGE, message, cause);
    }

    /** The store failed. */
    public static CommandException store(String message, @Nullable Throwable cause) {
        return new CommandException(ExitCode.STORE, message, cause);
    }

    /** The remote storage failed. */
    public static CommandException storage(String message, Throwable cause) {
        return new CommandException(ExitCode.STORAGE, message, cause);
    }

    /** The Kafka cluster failed, or has data that cannot be read. */
    public static CommandException kafka(String message, @Nullable Throwable cause) {
        return new CommandException(ExitCode.KAFKA, message, cause);
    }

    /** The fault is in the command itself or in the machine that it runs on. */
    public static CommandException internal(String message, Throwable cause) {
        return new CommandException(ExitCode.INTERNAL, message, cause);
    }

    /** Wraps a failure in a more detailed message, keeping its exit code. */
    public static CommandException as(Exception failure, String message) {
        List<String> steps = failure instanceof CommandException known ? known.steps : List.of();
        return new CommandException(ExitCode.of(failure), message, failure, steps);
    }

    /** Writing to the standard output failed. */
    public static CommandException outputLost() {
        return usage(OUTPUT_LOST);
    }

    /**
     * Returns the end of a message about an unknown name, which suggests a similar known name if there is one, and is
     * {@code otherwise} if not.
     */
    public static String didYouMean(String name, Collection<String> known, String otherwise) {
        return NearestName.of(name, known)
                .map(nearest -> "; did you mean '" + nearest + "'?")
                .orElse(otherwise);
    }

    /** Returns whether the command failed because its output could not be written. */
    public boolean isOutputLost() {
        return OUTPUT_LOST.equals(getMessage());
    }

    public ExitCode exitCode() {
        return exitCode;
    }

    /** Whether a failure of the store or of Kafka may be temporary. */
    public static boolean isRetriable(RuntimeException failure) {
        return failure instanceof StoreException.Unavailable
                || failure instanceof StoreException.OutcomeUnknown
                || failure.getCause() instanceof RetriableException;
    }

    /** Throws this exception again, unless its cause is of one of the types that the caller expects. */
    public void rethrowUnlessCausedBy(Class<?>... expected) {
        if (Stream.of(expected).noneMatch(type -> type.isInstance(getCause()))) {
            throw this;
        }
    }
}
