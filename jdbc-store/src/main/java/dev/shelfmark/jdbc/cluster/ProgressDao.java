package dev.shelfmark.jdbc.cluster;

import dev.shelfmark.jdbc.connection.NamedStatement;
import dev.shelfmark.jdbc.connection.Replication;
import dev.shelfmark.jdbc.connection.SchemaName;
import dev.shelfmark.store.cluster.BrokerProgress;
import dev.shelfmark.store.cluster.BrokerProgress.Presence;
import dev.shelfmark.store.cluster.CatalogueProgress;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** The ids of catalogues, and brokers' progress. */
public final class ProgressDao {

    private static final String FIND = """
            select c.id, c.replaces, b.broker_id, b.counter, b.regressed_id, b.seen_ids, b.reason, b.process, b.asked_by
            from <schema>.catalogue_id c
            left join <schema>.broker_progress b on b.cluster_id = c.cluster_id
            where c.cluster_id = :clusterId
            order by b.broker_id
            """;

    private static final String BEGIN = """
            insert into <schema>.catalogue_id (cluster_id, id, replaces)
            values (:clusterId, :id, :replaces)
            on conflict (cluster_id) do nothing
            """;

    private static final String ACCEPT = """
            update <schema>.catalogue_id
            set id = :id, replaces = :replaces
            where cluster_id = :clusterId and id = :current
            """;

    private static final String PUT = """
            insert into <schema>.broker_progress as last (cluster_id, broker_id, counter, regressed_id, seen_ids, reason)
            values (:clusterId, :brokerId, :counter, :regressedId, :seenIds, :reason)
            on conflict (cluster_id, broker_id) do update
            set counter = excluded.counter, regressed_id = excluded.regressed_id, seen_ids = excluded.seen_ids,
                reason = excluded.reason
            where last.counter <= excluded.counter
            """;

    private static final String PUT_PRESENCE = """
            insert into <schema>.broker_progress (cluster_id, broker_id, process, asked_by)
            values (:clusterId, :brokerId, :process, :askedBy)
            on conflict (cluster_id, broker_id) do update
            set process = excluded.process, asked_by = excluded.asked_by
            """;

    private final NamedStatement find;
    private final NamedStatement begin;
    private final NamedStatement accept;
    private final NamedStatement put;
    private final NamedStatement putPresence;

    public ProgressDao(SchemaName schema) {
        find = NamedStatement.of(schema, FIND);
        begin = NamedStatement.of(schema, BEGIN);
        accept = NamedStatement.of(schema, ACCEPT);
        put = NamedStatement.of(schema, PUT);
        putPresence = NamedStatement.of(schema, PUT_PRESENCE);
    }

    public Optional<CatalogueProgress> find(Connection connection, String clusterId) throws SQLException {
        try (PreparedStatement statement = find.prepare(connection, Map.of("clusterId", clusterId));
                ResultSet row = statement.executeQuery()) {
            if (!row.next()) {
                return Optional.empty();
            }
            String id = row.getString("id");
            Set<String> replaces = ids(row.getString("replaces"));
            List<BrokerProgress> brokers = new ArrayList<>();
            do {
                int broker = row.getInt("broker_id");
                if (!row.wasNull()) {
                    brokers.add(new BrokerProgress(
                            broker,
                            row.getLong("counter"),
                            new BrokerProgress.Regression(
                                    row.getString("regressed_id"),
                                    ids(row.getString("seen_ids")),
                                    row.getString("reason")),
                            new Presence(row.getString("process"), row.getString("asked_by"))));
                }
            } while (row.next());
            return Optional.of(new CatalogueProgress(id, replaces, brokers));
        }
    }

    /** Gives a cluster's catalogue an id. Returns the number of rows written: 0 if it already has one. */
    public int begin(Connection connection, String clusterId, String id, Set<String> replaces) throws SQLException {
        return update(begin, connection, Map.of("clusterId", clusterId, "id", id, "replaces", text(replaces)));
    }

    /** Changes the id of a catalogue. Returns the number of rows changed: 0 if the id is not {@code current}. */
    public int accept(Connection connection, String clusterId, String current, String id, Set<String> replaces)
            throws SQLException {
        return update(
                accept,
                connection,
                Map.of("clusterId", clusterId, "id", id, "replaces", text(replaces), "current", current));
    }

    /** Replaces a broker's progress. Returns the number of rows written: 0 if its counter is higher. */
    public int put(Connection connection, String clusterId, BrokerProgress progress) throws SQLException {
        BrokerProgress.Regression regression = progress.regression();
        return update(
                put,
                connection,
                Map.of(
                        "clusterId",
                        clusterId,
                        "brokerId",
                        progress.brokerId(),
                        "counter",
                        progress.counter(),
                        "regressedId",
                        regression.catalogueId(),
                        "seenIds",
                        text(regression.seenIds()),
                        "reason",
                        regression.reason()));
    }

    /** Replaces a broker's presence. Returns the number of rows written. */
    public int put(Connection connection, String clusterId, int brokerId, Presence presence) throws SQLException {
        return update(
                putPresence,
                connection,
                Map.of(
                        "clusterId",
                        clusterId,
                        "brokerId",
                        brokerId,
                        "process",
                        presence.process(),
                        "askedBy",
                        presence.askedBy()));
    }

    private static int update(NamedStatement named, Connection connection, Map<String, Object> values)
            throws SQLException {
        try (PreparedStatement statement = named.prepare(connection, values)) {
            int changed = statement.executeUpdate();
            Replication.check(statement);
            return changed;
        }
    }

    private static String text(Set<String> ids) {
        return String.join(" ", new TreeSet<>(ids));
    }

    private static Set<String> ids(String text) {
        return text.isEmpty() ? Set.of() : Set.of(text.split(" "));
    }
}
