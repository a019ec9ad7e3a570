package dev.shelfmark.audit.internal;

import java.util.Optional;

/**
 * Knows which records a partition's log has now. The catalogue keeps more, because the segments that an unclean election
 * has abandoned stay there until retention deletes them.
 */
@FunctionalInterface
public interface CurrentLog {

    /** Explains why the log lacks the record that was written at this offset in this leader epoch; empty if it has it. */
    Optional<String> whyAbsent(int epoch, long offset);
}
