package dev.shelfmark.catalogue.rules;

/** The outcome of a {@link MetadataEvent}. */
public sealed interface WriteOutcome {

    /**
     * The change is durable in the catalogue.
     *
     * @param changed false if an earlier identical update had already made the change
     */
    record Done(boolean changed) implements WriteOutcome {}

    /**
     * The update came late, for a segment that is already deleted or unknown, so there was nothing to do. The broker
     * may continue.
     *
     * @param reason names the current and the requested state, for the log
     */
    record Ignored(String reason) implements WriteOutcome {}

    /**
     * Nothing changed, and the broker must not continue as if it had.
     *
     * @param missing true if the segment is unknown, false if the state of the segment or the partition forbids the
     *     change
     * @param reason why the change was refused, for the log and the exception
     */
    record Refused(boolean missing, String reason) implements WriteOutcome {}
}
