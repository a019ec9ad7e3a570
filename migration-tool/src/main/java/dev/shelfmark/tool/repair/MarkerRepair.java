package dev.shelfmark.tool.repair;

import dev.shelfmark.store.admin.StoreAdministration;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.tool.check.CheckSession;
import dev.shelfmark.tool.check.ConsistencyChecker;
import dev.shelfmark.tool.support.cluster.CutoverMarker;
import dev.shelfmark.tool.support.cluster.Heartbeats;
import dev.shelfmark.tool.support.cluster.MarkerStatus;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.MetadataTopic;
import java.util.Collections;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;

/**
 * Puts a missing cutover marker back. This is the last step of a repair, because the marker stops every broker that uses
 * Kafka's own manager: it is written only when all running brokers have confirmed that they use the catalogue.
 */
record MarkerRepair(CheckSession session, ConsistencyChecker checker, BrokerWait brokerWait) {

    void preview() {
        // A recovery makes the cluster ready first, whatever its state is now.
        boolean isRollingBack =
                record().filter(ClusterRecord::preparingRollback).isPresent();
        if (!isRollingBack
                && isMissing(MarkerStatus.readInAnyState(
                        administration(), clusterId(), checker.sources().brokers()))) {
            session.print("would put the cutover marker back; --yes does it");
        }
    }

    void apply() {
        ClusterRecord cluster = record().orElse(null);
        if (cluster == null
                || !isMissing(MarkerStatus.read(
                        administration(), cluster, checker.sources().brokers()))) {
            return;
        }
        Brokers brokers = Objects.requireNonNull(checker.sources().brokers());
        requireImported(cluster, brokers);
        requireAllBrokersOnCatalogue(cluster, brokers);
        boolean hasTopic = brokers.hasMetadataTopic();
        try {
            if (!hasTopic) {
                CutoverMarker.createTopic(brokers, importedPartitions(), checker::requireRunning);
            }
            write(cluster, brokers);
        } catch (CommandException e) {
            String create = hasTopic ? "" : " --create-topic " + importedPartitions();
            throw CommandException.as(
                    e,
                    "the cutover marker is still missing: " + e.getMessage()
                            + ". To put it back, run 'shelfmark migrate --yes"
                            + create + "' with a login that may " + (hasTopic ? "" : "create, ") + "read and write "
                            + MetadataTopic.NAME);
        }
        session.print("put the cutover marker back: " + CutoverMarker.IN_PLACE);
    }

    /** Prints whatever is wrong with the marker. */
    private boolean isMissing(MarkerStatus status) {
        if (status.kind() != MarkerStatus.Kind.FINE) {
            session.print((status.kind() == MarkerStatus.Kind.NOT_CONFIGURED ? "note: " : "warning: ") + status.text());
        }
        return status.kind() == MarkerStatus.Kind.MISSING;
    }

    /** After an {@code init} by mistake the topic still has the only metadata, and a marker would prevent its import. */
    private void requireImported(ClusterRecord cluster, Brokers brokers) {
        if (cluster.registeredAsNew()
                && brokers.metadataTopic().filter(topic -> topic.records() > 0).isPresent()
                && checker.topics().listed().isEmpty()) {
            throw CommandException.refused(
                    "the cutover marker was not written, because cluster " + clusterId() + " was registered as new and "
                            + MetadataTopic.NAME + " was never imported. Run 'shelfmark migrate'");
        }
    }

    private void requireAllBrokersOnCatalogue(ClusterRecord cluster, Brokers brokers) {
        if (!brokerWait.until(() -> brokersOffCatalogue(cluster, brokers).isEmpty())) {
            throw CommandException.refused(
                    "the cutover marker is still missing, because the brokers "
                            + brokersOffCatalogue(cluster, brokers)
                            + " have not confirmed that they use the catalogue. A broker"
                            + " that runs Kafka's own manager can delete tiered data: stop it now, and then run this command again");
        }
    }

    private Set<Integer> brokersOffCatalogue(ClusterRecord cluster, Brokers brokers) {
        return Heartbeats.brokersWithout(
                brokers.registeredBrokers(),
                Heartbeats.ofRunningBrokers(administration(), clusterId(), checker.now()),
                beat -> beat.acknowledged() == ClusterState.READY && beat.acknowledgedRevision() == cluster.revision());
    }

    private void write(ClusterRecord cluster, Brokers brokers) {
        if (brokers.layout()
                .metadataTopic()
                .filter(topic -> !topic.allowed().contains(AclOperation.WRITE))
                .isPresent()) {
            throw CommandException.refused("this login lacks Write on the topic");
        }
        MetadataTopic topic = brokers.metadataTopic()
                .orElseThrow(() -> CommandException.refused("the brokers do not know the topic yet"));
        // The new revision ends a rollback that is still running although a failover has lost its record.
        ClusterRecord own = session.store()
                .clusters()
                .move(cluster, ClusterState.READY, "shelfmark repair: marking the topic as out of date");
        CutoverMarker.put(brokers, topic, () -> {
            if (!record().equals(Optional.of(own))) {
                throw CommandException.refused("someone else changed the cluster's record meanwhile");
            }
        });
    }

    /** The number of partitions that the topic had: a cutover leaves a checkpoint for each. */
    private int importedPartitions() {
        return Collections.max(administration().checkpoints(clusterId()).keySet()) + 1;
    }

    private Optional<ClusterRecord> record() {
        return administration().cluster(clusterId());
    }

    private StoreAdministration administration() {
        return checker.sources().administration();
    }

    private String clusterId() {
        return checker.sources().clusterId();
    }
}
