package dev.shelfmark.audit;

/**
 * A row that was left out of an answer, because the row is damaged or a newer release of Shelfmark wrote it. An
 * operator should run {@code shelfmark check}. Both strings are meant for people, and their wording may change.
 *
 * @param row names the row and its partition or cluster
 * @param reason why the row cannot be read
 * @see Catalogue#onUnreadable
 */
public record UnreadableRow(String row, String reason) {

    /** Returns the row and the reason as one sentence. */
    @Override
    public String toString() {
        return row + " cannot be read: " + reason;
    }
}
