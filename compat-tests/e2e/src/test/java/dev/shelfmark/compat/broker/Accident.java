package dev.shelfmark.compat.broker;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Set;

/**
 * One row of the drill's table. Each accident gets a topic of its own with its name, whose records are already tiered.
 *
 * @param alert the alert that must fire, followed by the kind of finding if the check reports the accident
 * @param words what the finding, or the error of a check that cannot run, must say about the cause
 * @param consequences further kinds of findings that the check may report for the topic
 */
record Accident(String name, Reach reach, String alert, String words, Set<String> consequences, Step cause, Step cure) {

    /** Which commands can see an accident. */
    enum Reach {
        /** The quick check, the full check, {@code explain} and {@code assess}. */
        ALL,
        /** All but the quick check. */
        NOT_QUICK,
        /** The full check, {@code explain} and {@code assess}, provided that they have the bucket. */
        BUCKET,
        /** Both checks, which report it for the whole cluster. */
        CLUSTER,
        /** None, because the commands need the database. */
        NONE
    }

    /** Something that happens to a topic or to its cluster. */
    interface Step {
        void on(WatchedCluster watched, TieredTopic topic) throws Exception;
    }

    Accident(String name, Reach reach, String alert, String words, Step cause, Step cure) {
        this(name, reach, alert, words, Set.of(), cause, cure);
    }

    /** Returns the kind of finding; empty for an alert of the brokers. */
    String kind() {
        return alert.replaceFirst("^\\w+ ?", "");
    }

    /** Whether a row of {@code check} is about this accident's topic, or about the cluster if the accident is. */
    boolean concerns(JsonNode finding) {
        return finding.path("topic").asText().equals(reach == Reach.CLUSTER ? "" : name);
    }

    /** Whether a row of {@code check} reports this accident and its cause. */
    boolean isReportedBy(JsonNode finding) {
        return concerns(finding)
                && finding.path("kind").asText().equals(kind())
                && finding.path("detail").asText().contains(words);
    }
}
