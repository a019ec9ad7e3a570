package dev.shelfmark.tool.repair;

import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.check.CheckSession;
import dev.shelfmark.tool.check.run.ConsistencyChecker;
import dev.shelfmark.tool.support.cluster.ClusterIdentity;
import dev.shelfmark.tool.support.cluster.CutoverMarker;
import dev.shelfmark.tool.support.cluster.ExpectedPartitions;
import dev.shelfmark.tool.support.cluster.MarkerStatus;
import dev.shelfmark.tool.support.cluster.Statuses;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Acls;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;

/**
 * Writes the cutover marker again if it is missing from Kafka's metadata topic, for example because somebody has
 * deleted the topic. This is the last step of a repair.
 *
 * <p>The marker stops every broker that uses Kafka's own manager, so we first make sure that nobody needs the topic: its
 * metadata must have been imported, and every running broker must confirm that it uses the catalogue.
 */
final class MarkerRepair {

    /** Heartbeats are up to two minutes apart, so we multiply {@code --wait} (by default 30 seconds) by this. */
    private static final int HEARTBEAT_WAITS = 5;

    private final CheckSession session;
    private final ConsistencyChecker checker;
    private final BrokerWait brokerWait;

    MarkerRepair(CheckSession session, ConsistencyChecker checker, BrokerWait brokerWait) {
        this.session = session;
        this.checker = checker;
        this.brokerWait = brokerWait;
    }

    /** Says what {@link #apply} would do. Returns false if the marker could not be examined. */
    boolean preview() {
        // A rollback removes the marker on purpose.
        if (readCluster().filter(ClusterRecord::preparingRollback).isPresent()) {
            return true;
        }
        // Ignore the cluster's state, because with --yes a recovery would have made it ready by now.
        MarkerStatus status = MarkerStatus.readInAnyState(
                administration(), session.listing(), checker.clusterId(), session.brokers());
        print(status);
        if (status.kind() == MarkerStatus.Kind.MISSING) {
            requireOwnTopic(Objects.requireNonNull(session.brokers()));
            session.print("would put the cutover marker back; add --yes to do it");
        }
        return status.kind() != MarkerStatus.Kind.UNREADABLE;
    }

    /** Puts the marker back if it is missing. Returns false if it could not be examined. */
    boolean apply() {
        ClusterRecord cluster = readCluster().orElse(null);
        if (cluster == null) {
            return true;
        }
        MarkerStatus status = MarkerStatus.read(administration(), session.listing(), cluster, session.brokers());
        print(status);
        if (status.kind() == MarkerStatus.Kind.MISSING) {
            putBack(cluster, Objects.requireNonNull(session.brokers()));
        }
        return status.kind() != MarkerStatus.Kind.UNREADABLE;
    }

    private void print(MarkerStatus status) {
        switch (status.kind()) {
            case MISSING -> {
                session.progress().warning(status.text());
                CutoverMarker.expiryWarning(Objects.requireNonNull(session.brokers()))
                        .ifPresent(session.progress()::warning);
            }
            case UNREADABLE -> session.progress().warning(status.text());
            case NOT_CONFIGURED -> session.progress().note(status.text());
            // Print nothing, because the advice to run 'init' would be wrong if the catalogue has yet to be recovered.
            case FINE, NEVER_WRITTEN -> {}
        }
    }

    private void putBack(ClusterRecord cluster, Brokers brokers) {
        requireOwnTopic(brokers);
        requireImported(cluster, brokers);
        requireAllBrokersOnCatalogue(cluster, brokers);
        Optional<Integer> newTopic =
                brokers.metadataTopic().exists() ? Optional.empty() : Optional.of(partitionsOfNewTopic(brokers));
        try {
            newTopic.ifPresent(partitions -> CutoverMarker.createTopic(brokers, partitions, checker::requireRunning));
            write(cluster, brokers);
        } catch (CommandException e) {
            throw CommandException.as(
                    e,
                    "the cutover marker is still missing: " + e.getMessage()
                            + ". Remove the cause, and run 'shelfmark repair --yes' again");
        }
        session.print("put the cutover marker back: " + CutoverMarker.IN_PLACE);
    }

    private void requireOwnTopic(Brokers brokers) {
        new ClusterIdentity(session.store().store(), brokers)
                .whyOtherMetadataTopic()
                .ifPresent(why -> {
                    throw CommandException.refused(
                            "the cutover marker cannot be written, because " + why + ". " + ClusterIdentity.ADVICE);
                });
    }

    /**
     * Fails if {@code init} seems to have been run by mistake on a cluster with tiered data. The topic then holds the
     * only copy of the metadata, and a marker would prevent its import.
     */
    private void requireImported(ClusterRecord cluster, Brokers brokers) {
        if (cluster.registeredAsNew()
                && checker.topics().listed().isEmpty()
                && CutoverMarker.topicMayBeInUse(brokers)) {
            throw CommandException.refused("the cutover marker was not written, because cluster " + checker.clusterId()
                    + " was registered as new and " + MetadataTopic.NAME
                    + " was never imported. Run 'shelfmark migrate'");
        }
    }

    /**
     * Waits until every broker has confirmed in a new heartbeat that it uses the catalogue. Earlier heartbeats prove
     * nothing, because this database may be a copy from just before a rollback. Raising the revision would get a
     * quicker answer, but would also make such a copy look up to date.
     */
    private void requireAllBrokersOnCatalogue(ClusterRecord cluster, Brokers brokers) {
        Set<BrokerHeartbeat> earlier = Set.copyOf(administration().heartbeats(checker.clusterId()));
        session.print("waiting for the next heartbeat of each broker, which can take a minute or two");
        BrokerWait forHeartbeats = brokerWait.times(HEARTBEAT_WAITS);
        if (!forHeartbeats.until(
                () -> unconfirmedBrokers(cluster, brokers, earlier).isEmpty())) {
            throw CommandException.refused("the cutover marker is still missing, because the brokers "
                    + unconfirmedBrokers(cluster, brokers, earlier)
                    + " have not confirmed that they use the catalogue. If one of them runs Kafka's own manager, it can delete"
                    + " tiered data, so stop it now. Otherwise, run this command again with a longer --wait");
        }
    }

    private Set<Integer> unconfirmedBrokers(ClusterRecord cluster, Brokers brokers, Set<BrokerHeartbeat> earlier) {
        return Statuses.brokersWithout(
                brokers.activeBrokers(),
                session.store().status(checker.clusterId()).runningBrokers(),
                beat -> !earlier.contains(beat)
                        && beat.acknowledged() == ClusterState.READY
                        && beat.acknowledgedRevision() == cluster.revision());
    }

    private void write(ClusterRecord cluster, Brokers brokers) {
        if (brokers.layout()
                .metadataTopic()
                .filter(topic -> !topic.allowed().contains(AclOperation.WRITE))
                .isPresent()) {
            throw CommandException.refused(
                    "this login lacks Write on the topic " + MetadataTopic.NAME + ". " + Acls.ADVICE);
        }
        MetadataTopic topic = brokers.metadataTopic()
                .describe()
                .orElseThrow(() -> CommandException.refused("the brokers do not know the topic yet"));
        // A rollback may still be running if a failover has lost its note in the cluster's record. Moving from ready to
        // ready raises the revision, which makes that rollback stop.
        ClusterRecord raised = session.store()
                .clusters()
                .move(cluster, ClusterState.READY, "shelfmark repair: marking the topic as out of date");
        CutoverMarker.put(brokers, topic, () -> {
            if (!readCluster().equals(Optional.of(raised))) {
                throw CommandException.refused("someone else changed the cluster's record meanwhile");
            }
        });
    }

    /** A cutover leaves a position for each partition of the topic. Without one, we ask the brokers. */
    private int partitionsOfNewTopic(Brokers brokers) {
        return administration().importPositions(checker.clusterId()).keySet().stream()
                .max(Integer::compare)
                .map(last -> last + 1)
                .or(() -> ExpectedPartitions.of(brokers))
                .orElseThrow(
                        () -> CommandException.refused(
                                "the cutover marker is still missing, because the brokers do not reveal their "
                                        + MetadataTopic.PARTITIONS_SETTING
                                        + " (50 by default). Run 'shelfmark init --metadata-topic-partitions N' with that value"));
    }

    private Optional<ClusterRecord> readCluster() {
        return administration().cluster(checker.clusterId());
    }

    private StoreAdministration administration() {
        return session.store().administration();
    }
}
