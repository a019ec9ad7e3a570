package dev.shelfmark.catalogue.rules;

/** The outcome of a {@link MetadataEvent}. */
public sealed interface WriteOutcome {

    /**
     * The catalogue durably has what was reported.
     *
     * @param changed false if an earlier identical update had already changed it
     */
    record Done(boolean changed) implements WriteOutcome {}

    /**
     * Nothing changed, and nothing needs to: the segment of a late update is already deleted or unknown. The broker may
     * continue.
     *
     * @param reason names both states, for the log
     */
    record Ignored(String reason) implements WriteOutcome {}

    /**
     * Nothing changed, and the broker must not continue as if it had.
     *
     * @param missing true if the segment is unknown, false if its state forbids the change
     * @param reason names both states, for the log and the exception
     */
    record Refused(boolean missing, String reason) implements WriteOutcome {}
}
