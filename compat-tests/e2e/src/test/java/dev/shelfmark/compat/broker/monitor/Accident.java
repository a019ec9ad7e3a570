package dev.shelfmark.compat.broker.monitor;

import com.fasterxml.jackson.databind.JsonNode;
import dev.shelfmark.compat.broker.TieredTopic;
import java.util.Set;

/**
 * One row of the drill's table. Each accident gets a topic of its own with its name, whose records are already tiered.
 *
 * @param alert the alert that must fire, followed by the kind of finding if the check reports the accident
 * @param words what the finding, or the error of a check that cannot run, must say about the cause
 * @param consequences further kinds of findings that may be reported for the topic, or for any topic if the accident befalls the
 *     whole cluster
 */
record Accident(String name, Reach reach, String alert, String words, Set<String> consequences, Step cause, Step cure) {

    /** Which commands can see an accident, besides the monitor. */
    enum Reach {
        /** The quick check, the full check, {@code explain} and {@code assess}. */
        ALL,
        /** All but the quick check. */
        NOT_QUICK,
        /** The full check and {@code explain}, which ask the leader to read a record. */
        PROBE,
        /** Only the monitor, because a single run cannot tell how long something has been waiting. */
        MONITOR,
        /** The full check, which reports it for the whole cluster, provided that it has the bucket. */
        CLUSTERS_BUCKET,
        /** The full check, {@code explain} and {@code assess}, provided that they have the bucket. */
        BUCKET,
        /** Both checks, which report it for the whole cluster. */
        CLUSTER,
        /** None, and not the monitor either. Only Kafka counts the fetches of a consumer. */
        CONSUMER,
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

    /** Returns the alert that must fire. */
    Prometheus.Signal signal() {
        String alertName = alert.replaceFirst(" .*", "");
        boolean hasKind = alertName.startsWith("ShelfmarkCheck") || alertName.equals("ShelfmarkTopicBehind");
        boolean hasTopic = !befallsCluster() && !alertName.equals("ShelfmarkRemoteFetchesExpire");
        return new Prometheus.Signal(alertName, hasKind ? kind() : "", hasTopic ? name : "");
    }

    boolean befallsCluster() {
        return reach == Reach.CLUSTER || reach == Reach.CLUSTERS_BUCKET || reach == Reach.NONE;
    }

    /** Whether this accident explains a finding. */
    boolean explains(String kind, String topic) {
        boolean isOwnPlace = topic.equals(signal().topic());
        return (isOwnPlace && kind.equals(kind())) || ((isOwnPlace || befallsCluster()) && consequences.contains(kind));
    }

    /** Whether a row of {@code check} reports this accident and its cause. */
    boolean isReportedBy(JsonNode finding) {
        return finding.path("topic").asText().equals(signal().topic())
                && finding.path("kind").asText().equals(kind())
                && finding.path("detail").asText().contains(words);
    }
}
