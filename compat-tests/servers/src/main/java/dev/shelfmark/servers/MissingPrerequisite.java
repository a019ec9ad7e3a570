package dev.shelfmark.servers;

/** This machine lacks something that a run needs. The message says what to do. */
public final class MissingPrerequisite extends RuntimeException {

    public MissingPrerequisite(String message) {
        super(message);
    }

    MissingPrerequisite(String message, Throwable cause) {
        super(message, cause);
    }
}
