package dev.shelfmark.store.cluster;

import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * A counter that one broker raises as it commits changes to a catalogue. If a broker sees a lower value than before,
 * the database was restored to an earlier state. Each broker has one such record per cluster, and only that broker
 * writes it.
 *
 * @param brokerId Kafka's broker id
 * @param counter raised by the broker after it has committed something. It never falls unless the database was restored
 *     to an earlier state
 * @param regression why the broker refuses the catalogue, or {@link Regression#NONE}
 * @param presence the process that works as this broker, or {@link Presence#NONE}
 */
public record BrokerProgress(int brokerId, long counter, Regression regression, Presence presence) {

    public BrokerProgress {
        if (counter < 0) {
            throw new IllegalArgumentException("counter " + counter + " is below 0");
        }
    }

    /** Creates the progress of a broker whose process does not matter. */
    public BrokerProgress(int brokerId, long counter, Regression regression) {
        this(brokerId, counter, regression, Presence.NONE);
    }

    /**
     * The process that works as a broker. Whoever wants to know whether it lives writes a question, which the process
     * removes when it next reads it. No clock is needed.
     *
     * @param process names the process
     * @param askedBy the process that asks; empty if there is no question. Or, in the place of a question, why a process
     *     with this broker's id stays closed: see {@link #refusing}
     */
    public record Presence(String process, String askedBy) {

        /** The broker has never used the catalogue, or was removed for good. */
        public static final Presence NONE = new Presence("", "");

        /** The broker's last process has shut down. */
        public static final Presence STOPPED = new Presence("stopped", "");

        private static final Pattern REFUSAL = Pattern.compile("(?s)refused at (\\d{1,18}): (.*)");

        /** Returns a presence that says why a process stays closed. That process renews it every minute. */
        public static Presence refusing(String process, Instant now, String reason) {
            return new Presence(process, "refused at " + now.toEpochMilli() + ": " + reason);
        }

        /** Returns why a process stays closed, if it has said so since the given time, by its own clock. */
        public Optional<String> refusalSince(Instant since) {
            return Optional.of(REFUSAL.matcher(askedBy))
                    .filter(found -> found.matches() && Long.parseLong(found.group(1)) >= since.toEpochMilli())
                    .map(found -> found.group(2));
        }

        /** Whether a question is open. */
        public boolean asked() {
            return !askedBy.isEmpty() && !REFUSAL.matcher(askedBy).matches();
        }

        /** Whether it names a process that has not shut down. It may have been killed. */
        public boolean running() {
            return !process.isEmpty() && !process.equals(STOPPED.process());
        }
    }

    /**
     * A broker's notice that the catalogue lacks something that the broker has seen.
     *
     * @param catalogueId the catalogue that the broker refuses; empty for none. With " in part" after it, the
     *     broker refuses only the partitions that the reason lists
     * @param seenIds the catalogues that the broker has worked with before
     * @param reason what was expected and what was found, for display
     */
    public record Regression(String catalogueId, Set<String> seenIds, String reason) {

        /** The broker refuses nothing. */
        public static final Regression NONE = new Regression("", Set.of(), "");

        public Regression {
            seenIds = Set.copyOf(seenIds);
        }
    }
}
