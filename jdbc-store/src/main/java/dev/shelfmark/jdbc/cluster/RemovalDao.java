package dev.shelfmark.jdbc.cluster;

import org.jdbi.v3.sqlobject.statement.SqlUpdate;

/** Removes brokers and clusters that are gone. */
public interface RemovalDao {

    @SqlUpdate("""
            with absent as (
              update <schema>.broker_progress set process = '', asked_by = ''
              where cluster_id = :clusterId and broker_id = :brokerId
            )
            delete from <schema>.broker_heartbeat where cluster_id = :clusterId and broker_id = :brokerId
            """)
    int forgetBroker(String clusterId, int brokerId);

    /** Deletes one of a cluster's partitions, so that no transaction is long. Returns false if none is left. */
    @SqlUpdate("""
            with one as (select partition_id from <schema>.topic_partition where cluster_id = :clusterId limit 1),
              segments as (delete from <schema>.segment where partition_id = (table one)),
              highest as (delete from <schema>.epoch_highest_offset where partition_id = (table one)),
              changes as (delete from <schema>.state_change where partition_id = (table one)),
              change_groups as (delete from <schema>.state_change_group where partition_id = (table one))
            delete from <schema>.topic_partition where partition_id = (table one)
            """)
    boolean deletePartition(String clusterId);

    /** Deletes everything of a cluster except its partitions. */
    @SqlUpdate("""
            with claims as (delete from <schema>.import_claim where cluster_id = :clusterId),
              checkpoints as (delete from <schema>.import_checkpoint where cluster_id = :clusterId),
              imported as (delete from <schema>.import_progress where cluster_id = :clusterId),
              heartbeats as (delete from <schema>.broker_heartbeat where cluster_id = :clusterId),
              progress as (delete from <schema>.broker_progress where cluster_id = :clusterId),
              ids as (delete from <schema>.catalogue_id where cluster_id = :clusterId)
            delete from <schema>.cluster where cluster_id = :clusterId
            """)
    int deleteCluster(String clusterId);
}
