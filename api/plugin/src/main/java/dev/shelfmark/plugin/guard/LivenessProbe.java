package dev.shelfmark.plugin.guard;

import dev.shelfmark.retry.Deadline;
import dev.shelfmark.retry.Ticker;
import java.time.Duration;

/**
 * Tracks this process's attempts to find out whether another process is still running. The two cannot reach each other
 * directly, so this process writes a <em>question</em> into the other's registration, and the other answers at its next
 * poll by removing the question. Not thread-safe.
 */
final class LivenessProbe {

    /** We need two answers, because a question can also vanish in a failover that the store does not detect. */
    private static final int ANSWERS_THAT_PROVE_LIFE = 2;

    private final Duration patience;
    private final Ticker ticker;

    private boolean isWaiting;
    private Deadline answerDeadline;
    private int answers;

    /** The server on which we last asked. On another server, a missing question may have been lost, not answered. */
    private String askedServerId = "";

    /** @param patience how long a question must stay unanswered before the other process counts as dead */
    LivenessProbe(Duration patience, Ticker ticker) {
        this.patience = patience;
        this.ticker = ticker;
        this.answerDeadline = Deadline.in(Duration.ZERO, ticker);
    }

    boolean hasBegun() {
        return isWaiting || answers > 0;
    }

    boolean isWaiting() {
        return isWaiting;
    }

    boolean isOverdue() {
        return answerDeadline.passed();
    }

    boolean provesLife() {
        return answers >= ANSWERS_THAT_PROVE_LIFE;
    }

    void onAsked(String serverId) {
        isWaiting = true;
        askedServerId = serverId;
        restartWait();
    }

    /** Records that a poll found no question. This counts as an answer if we asked on the same server. */
    void onNoQuestion(String serverId) {
        if (isWaiting && serverId.equals(askedServerId)) {
            answers++;
        }
        isWaiting = false;
    }

    void restartWait() {
        answerDeadline = Deadline.in(patience, ticker);
    }

    void reset() {
        isWaiting = false;
        answers = 0;
    }
}
