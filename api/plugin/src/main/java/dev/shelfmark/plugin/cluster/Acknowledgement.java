package dev.shelfmark.plugin.cluster;

import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import org.jspecify.annotations.Nullable;

/**
 * The revision of the cluster's record that this broker follows, as reported in its heartbeat.
 *
 * @param state the cluster's state at that revision, or null if nothing is acknowledged
 * @param revision the revision, or 0 if nothing is acknowledged
 * @param waitingFor what keeps the broker from acknowledging a later revision, for display; may be empty
 * @param topicManager the status of Kafka's own manager
 */
public record Acknowledgement(
        @Nullable ClusterState state, long revision, String waitingFor, TopicManagerStatus topicManager) {

    public static final Acknowledgement NOTHING = new Acknowledgement(null, 0, "");

    public Acknowledgement(@Nullable ClusterState state, long revision, String waitingFor) {
        this(state, revision, waitingFor, TopicManagerStatus.NOT_REPORTED);
    }

    public Acknowledgement withWaitingFor(String obstacle) {
        return new Acknowledgement(state, revision, obstacle, topicManager);
    }

    public Acknowledgement withTopicManager(TopicManagerStatus status) {
        return new Acknowledgement(state, revision, waitingFor, status);
    }
}
