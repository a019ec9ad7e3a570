package dev.shelfmark.jdbc.cluster;

import dev.shelfmark.jdbc.connection.Database;
import dev.shelfmark.jdbc.connection.Request;
import dev.shelfmark.jdbc.partition.Rows;
import dev.shelfmark.jdbc.partition.StateCodes;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.store.cluster.BrokerHeartbeat;
import dev.shelfmark.store.cluster.CatalogueCondition;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import dev.shelfmark.store.cluster.Safeguard;
import dev.shelfmark.store.cluster.TopicManagerStatus;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.LongConsumer;
import org.jdbi.v3.core.statement.Update;

/**
 * Reads and writes the clusters' records and the brokers' heartbeats. It also deletes heartbeats, partition summaries
 * and whole clusters.
 */
public final class ClusterDao {

    private static final String SELECT =
            "select cluster_id, state, revision, changed_at, changed_by, note, condition, clock_timestamp() as read_at"
                    + " from <schema>.cluster";

    public static final String FIND = SELECT + " where cluster_id = :clusterId";
    private static final String ALL = SELECT + " order by cluster_id";

    private static final String CREATE = """
            insert into <schema>.cluster (cluster_id, state, revision, changed_at, changed_by, note, condition)
            values (:clusterId, :state, 1, :changedAt, :changedBy, :note, :condition)
            on conflict (cluster_id) do nothing
            """;

    private static final String UPDATE = """
            update <schema>.cluster
            set state = :state, revision = :revision, changed_at = :changedAt, changed_by = :changedBy, note = :note,
                condition = :condition
            where cluster_id = :clusterId and revision = :revision - 1
            """;

    private static final String PUT_HEARTBEAT = """
            insert into <schema>.broker_heartbeat
              (cluster_id, broker_id, process, beats, mode, plugin_version, acknowledged_state, acknowledged_revision, lease_ms,
               written_at, waiting_for, topic_manager)
            values
              (:clusterId, :brokerId, :process, :beats, :mode, :version, :acknowledged, :acknowledgedRevision, :leaseMs,
               :at, :waitingFor, :topicManager)
            on conflict (cluster_id, broker_id) do update
            set process = excluded.process, beats = excluded.beats, mode = excluded.mode, plugin_version = excluded.plugin_version,
                acknowledged_state = excluded.acknowledged_state, acknowledged_revision = excluded.acknowledged_revision,
                lease_ms = excluded.lease_ms, written_at = excluded.written_at, waiting_for = excluded.waiting_for,
                topic_manager = excluded.topic_manager
            """;

    private static final String HEARTBEATS = """
            select cluster_id, broker_id, process, beats, mode, plugin_version, acknowledged_state, acknowledged_revision, lease_ms,
                   written_at, waiting_for, topic_manager
            from <schema>.broker_heartbeat
            where cluster_id = :clusterId
            order by broker_id
            """;

    private static final String DELETE_HEARTBEAT =
            "delete from <schema>.broker_heartbeat where cluster_id = :clusterId and broker_id = :brokerId";

    /** Deletes just one of a cluster's partitions, which keeps each transaction short. */
    private static final String DELETE_PARTITION = """
            with one as (select partition_id from <schema>.topic_partition where cluster_id = :clusterId limit 1),
              segments as (delete from <schema>.segment where partition_id = (table one)),
              highest as (delete from <schema>.epoch_highest_offset where partition_id = (table one)),
              changes as (delete from <schema>.state_change where partition_id = (table one)),
              change_groups as (delete from <schema>.state_change_group where partition_id = (table one))
            delete from <schema>.topic_partition where partition_id = (table one)
            """;

    /**
     * Deletes a partition that is at the given version and has no segment rows. If a commit is in progress,
     * {@code for update} waits for it and then checks the version again, so the partition is kept.
     */
    private static final String REMOVE_SUMMARY = """
            with one as (
              select partition_id from <schema>.topic_partition p
              where cluster_id = :clusterId and topic_id = :topicId and partition = :partition and version = :version
                and not exists (select from <schema>.segment s where s.partition_id = p.partition_id)
              for update),
            highest as (delete from <schema>.epoch_highest_offset where partition_id = (table one)),
            changes as (delete from <schema>.state_change where partition_id = (table one)),
            change_groups as (delete from <schema>.state_change_group where partition_id = (table one))
            delete from <schema>.topic_partition where partition_id = (table one)
            """;

    /** Deletes a cluster's remaining rows once its partitions have been deleted. */
    private static final String DELETE_CLUSTER = """
            with claims as (delete from <schema>.import_claim where cluster_id = :clusterId),
              positions as (delete from <schema>.import_position where cluster_id = :clusterId),
              imported as (delete from <schema>.import_progress where cluster_id = :clusterId),
              heartbeats as (delete from <schema>.broker_heartbeat where cluster_id = :clusterId),
              coordination as (delete from <schema>.broker_coordination where cluster_id = :clusterId),
              ids as (delete from <schema>.catalogue_id where cluster_id = :clusterId)
            delete from <schema>.cluster where cluster_id = :clusterId
            """;

    private final Database database;
    private final Clock clock;
    private volatile Duration clockOffset = Duration.ZERO;

    public ClusterDao(Database database) {
        this(database, Clock.systemUTC());
    }

    ClusterDao(Database database, Clock clock) {
        this.database = database;
        this.clock = clock;
    }

    /** Returns how far the server's clock was ahead of this machine's when a cluster's record was last read. */
    public Duration clockOffset() {
        return clockOffset;
    }

    /** Reads a cluster's record; empty if the cluster is not registered. */
    public Optional<ClusterRecord> find(String clusterId) {
        return database.run(
                Request.read("cluster", clusterId).ofPoll(),
                session -> session.query(FIND)
                        .bind("clusterId", clusterId)
                        .map(session.counting(this::cluster))
                        .findFirst());
    }

    public List<ClusterRecord> all() {
        return database.run(
                Request.read("clusters", ""),
                session ->
                        session.query(ALL).map(session.counting(this::cluster)).list());
    }

    /**
     * Writes the record if the stored record is exactly one revision behind, and returns whether the write succeeded.
     */
    public boolean put(ClusterRecord next) {
        boolean creates = next.revision() == 1;
        int written = database.update(
                Request.ownersChange("cluster.put", next.clusterId()),
                session -> bind(session.update(creates ? CREATE : UPDATE), next));
        return written == 1;
    }

    private static Update bind(Update statement, ClusterRecord record) {
        return statement
                .bind("clusterId", record.clusterId())
                .bind("state", StateCodes.word(record.state()))
                .bind("revision", record.revision())
                .bind("changedAt", record.changedAt().atOffset(ZoneOffset.UTC))
                .bind("changedBy", record.changedBy())
                .bind("note", record.note())
                .bind("condition", StateCodes.word(record.condition()));
    }

    /** Replaces the broker's previous heartbeat. */
    public void put(BrokerHeartbeat beat) {
        database.update(
                Request.change("heartbeat", "broker " + beat.brokerId() + " of cluster " + beat.clusterId())
                        .ofPoll(),
                session -> bind(session.update(PUT_HEARTBEAT), beat));
    }

    private static Update bind(Update statement, BrokerHeartbeat beat) {
        ClusterState acknowledged = beat.acknowledged();
        return statement
                .bind("clusterId", beat.clusterId())
                .bind("brokerId", beat.brokerId())
                .bind("process", beat.process())
                .bind("beats", beat.beats())
                .bind("mode", StateCodes.word(beat.mode()))
                .bind("version", beat.version())
                .bind("acknowledged", acknowledged == null ? null : StateCodes.word(acknowledged))
                .bind("acknowledgedRevision", beat.acknowledgedRevision())
                .bind("leaseMs", beat.lease().toMillis())
                .bind("at", beat.at().atOffset(ZoneOffset.UTC))
                .bind("waitingFor", waitingForColumn(beat))
                .bind("topicManager", StateCodes.word(beat.topicManager()));
    }

    /**
     * Encodes the column {@code waiting_for}. Its first line says what the broker is waiting for, and each further line
     * describes a safeguard that is off.
     */
    private static String waitingForColumn(BrokerHeartbeat beat) {
        StringJoiner lines = new StringJoiner("\n").add(beat.waitingFor().replace('\n', ' '));
        Safeguard.toLines(beat.safeguardsOff()).forEach(lines::add);
        return lines.toString();
    }

    /** Reads the last heartbeat of each broker of a cluster. */
    public List<BrokerHeartbeat> heartbeats(String clusterId) {
        return database.run(
                Request.read("heartbeats", clusterId).ofPoll(),
                session -> session.query(HEARTBEATS)
                        .bind("clusterId", clusterId)
                        .map(session.counting(ClusterDao::heartbeat))
                        .list());
    }

    public void deleteHeartbeat(String clusterId, int brokerId) {
        database.update(
                Request.ownersChange("forget.broker", clusterId),
                session -> session.update(DELETE_HEARTBEAT)
                        .bind("clusterId", clusterId)
                        .bind("brokerId", brokerId));
    }

    /** Deletes a cluster, one partition at a time. After each partition, {@code deleted} receives the count so far. */
    public void delete(String clusterId, LongConsumer deleted) {
        database.run(Request.ownersChange("delete.cluster", clusterId), session -> {
            long partitions = 0;
            while (session.update(DELETE_PARTITION).bind("clusterId", clusterId).execute() > 0) {
                session.countRows(1);
                deleted.accept(++partitions);
            }
            return session.update(DELETE_CLUSTER).bind("clusterId", clusterId).execute();
        });
    }

    /**
     * Removes a partition if it is still at the given version and has no segment rows, and returns whether it was
     * removed.
     */
    public boolean removeSummary(PartitionKey key, long version) {
        return database.update(
                        Request.ownersChange("remove.summary", key),
                        session -> session.update(REMOVE_SUMMARY, key).bind("version", version))
                > 0;
    }

    private ClusterRecord cluster(ResultSet row) throws SQLException {
        clockOffset = Duration.between(clock.instant(), Rows.instant(row, "read_at"));
        ClusterState state = StateCodes.clusterState(row.getString("state"));
        return new ClusterRecord(
                row.getString("cluster_id"),
                state,
                row.getLong("revision"),
                Rows.instant(row, "changed_at"),
                row.getString("changed_by"),
                row.getString("note"),
                StateCodes.constant(CatalogueCondition.class, "condition of a catalogue", row.getString("condition")));
    }

    private static BrokerHeartbeat heartbeat(ResultSet row) throws SQLException {
        try {
            return parseHeartbeat(row);
        } catch (StoreException.Corrupt e) {
            throw new StoreException.Corrupt(
                    "the row of broker " + row.getInt("broker_id") + " of cluster " + row.getString("cluster_id")
                            + " in table broker_heartbeat cannot be read (" + e.getMessage()
                            + "). The broker's next heartbeat replaces it; if the broker is gone, delete the row",
                    e);
        }
    }

    private static BrokerHeartbeat parseHeartbeat(ResultSet row) throws SQLException {
        String acknowledged = row.getString("acknowledged_state");
        List<String> waitingFor = List.of(row.getString("waiting_for").split("\n", -1));
        return new BrokerHeartbeat(
                row.getString("cluster_id"),
                row.getInt("broker_id"),
                row.getString("process"),
                row.getLong("beats"),
                StateCodes.constant(BrokerHeartbeat.Mode.class, "broker's mode", row.getString("mode")),
                row.getString("plugin_version"),
                acknowledged == null ? null : StateCodes.clusterState(acknowledged),
                row.getLong("acknowledged_revision"),
                Duration.ofMillis(row.getLong("lease_ms")),
                Rows.instant(row, "written_at"),
                waitingFor.get(0),
                StateCodes.constant(
                        TopicManagerStatus.class, "status of Kafka's own manager", row.getString("topic_manager")),
                Safeguard.fromLines(waitingFor.subList(1, waitingFor.size())));
    }
}
