package dev.shelfmark.errors;

import java.io.IOException;
import java.nio.file.FileSystemException;
import org.jspecify.annotations.Nullable;

/** Searches an exception's chain of causes. */
public final class Causes {

    /** Deeper than any real chain. We need a limit because a chain may contain a cycle. */
    private static final int DEPTH = 20;

    private Causes() {}

    /** Returns the first exception of the given type in the chain, or null if there is none. */
    public static <T extends Throwable> @Nullable T first(Throwable failure, Class<T> type) {
        int depth = 0;
        for (Throwable at = failure; at != null && depth < DEPTH; at = at.getCause(), depth++) {
            if (type.isInstance(at)) {
                return type.cast(at);
            }
        }
        return null;
    }

    /**
     * Describes the innermost cause for an error message, for example as {@code UnknownHostException: db-1}. When we do
     * not recognise a failure, the error shows this description and the address instead of guessing at a cure.
     */
    public static String describeRoot(Throwable thrown) {
        Throwable root = root(thrown);
        String type = root.getClass().getSimpleName();
        return root.getMessage() == null
                ? type
                : type + ": " + withReason(root.getMessage()).replaceFirst("\\.$", "");
    }

    /** AWS's SDK gives no reason if it aborts a request while it reads the answer, but still appends its count. */
    private static String withReason(String message) {
        return message.replaceAll("null \\(SDK Attempt Count: \\d+\\)", "the request timed out or was interrupted");
    }

    /** Describes why AWS's SDK could not log in. We quote each cause, because the useful one may be at any depth. */
    public static String describeLogin(Throwable failure) {
        String text = quotable(failure);
        int depth = 0;
        for (Throwable at = failure.getCause(); at != null && depth < DEPTH; at = at.getCause(), depth++) {
            text = text.contains(quotable(at)) ? text : text + ": " + quotable(at);
        }
        return text;
    }

    /**
     * Returns a message without its list of all profiles, and without the parts that may be secret: a server may quote
     * the request after its first line, and a JSON parser quotes its input.
     */
    private static String quotable(Throwable thrown) {
        // The message of an IOException is often only the name of a file or a host.
        String message =
                thrown instanceof IOException || thrown.getMessage() == null ? thrown.toString() : thrown.getMessage();
        return withReason(message)
                .replaceFirst("(?s)(\\R|: ProfileFile\\().*", "")
                .replaceFirst("[\\w.]*JsonParseException.*", "invalid JSON")
                .replaceFirst("[.:]? *$", "");
    }

    /** Returns the last exception in the chain. */
    public static Throwable root(Throwable thrown) {
        Throwable root = thrown;
        for (int depth = 0; root.getCause() != null && depth < DEPTH; depth++) {
            root = root.getCause();
        }
        return root;
    }

    /** Returns what another thread has thrown, for the thread that waited for it to throw. An error is thrown here. */
    public static RuntimeException unwrap(Exception wrapper) {
        if (wrapper.getCause() instanceof Error error) {
            throw error;
        }
        return wrapper.getCause() instanceof RuntimeException failure ? failure : new IllegalStateException(wrapper);
    }

    /** Says why a file could not be used. The message of Java's most common file exceptions is just the file's name. */
    public static String ofFile(IOException e) {
        boolean nameOnly = e instanceof FileSystemException problem && problem.getReason() == null;
        return nameOnly || e.getMessage() == null ? e.toString() : e.getMessage();
    }
}
