package dev.shelfmark.jdbc.schema;

import org.jdbi.v3.sqlobject.statement.SqlQuery;
import org.jspecify.annotations.Nullable;

/** Queries about the schema, the role and the server, for the checks of a store when it starts. */
public interface SchemaDao {

    String VERSION = """
            select coalesce(max(version::int), 0)
            from <schema>.schema_history
            where success and version is not null
            """;

    /** The tables in which row-level security may hide rows from this role; null for none. */
    String HIDDEN = """
            select string_agg(table_name, ', ' order by table_name)
            from unnest(array['cluster', 'topic_partition', 'segment', 'epoch_highest_offset']) as needed (table_name)
            where row_security_active(cast(format('%I.%I', cast(:schemaName as text), table_name) as regclass))
            """;

    String SERVER = """
            select pg_is_in_recovery() as in_recovery,
                   current_setting('transaction_read_only')::boolean as read_only,
                   current_setting('synchronous_commit') as synchronous_commit,
                   (1000 * extract(epoch from current_setting('statement_timeout')::interval))::bigint as statement_timeout_ms,
                   has_table_privilege(format('%I.cluster', cast(:schemaName as text)), 'update') as owner,
                   current_user as role,
                   (select string_agg(privilege || ' on ' || table_name, ', ' order by table_name, privilege)
                    from (values
                      ('cluster', 'select'),
                      ('topic_partition', 'select'), ('topic_partition', 'insert'), ('topic_partition', 'update'),
                      ('segment', 'select'), ('segment', 'insert'), ('segment', 'update'), ('segment', 'delete'),
                      ('epoch_highest_offset', 'select'), ('epoch_highest_offset', 'insert'),
                      ('epoch_highest_offset', 'update'),
                      ('state_change', 'select'), ('state_change', 'insert'), ('state_change', 'delete'),
                      ('state_change_group', 'select'), ('state_change_group', 'insert'), ('state_change_group', 'delete'),
                      ('state_change', 'update (expires_at)'), ('state_change_group', 'update (expires_at)'),
                      ('broker_heartbeat', 'select'), ('broker_heartbeat', 'insert'), ('broker_heartbeat', 'update'),
                      ('catalogue_id', 'select'), ('catalogue_id', 'insert'),
                      ('broker_progress', 'select'), ('broker_progress', 'insert'), ('broker_progress', 'update')
                    ) as needed (table_name, privilege)
                    cross join lateral format('%I.%I', cast(:schemaName as text), table_name) as qualified
                    where not case privilege
                                when 'update (expires_at)'
                                then has_column_privilege(cast(qualified as regclass), 'expires_at', 'update')
                                else has_table_privilege(cast(qualified as regclass), privilege)
                              end) as missing,
                   (""" + HIDDEN + ") as hidden";

    /** Returns the schema version, or 0 for none. Needs only the right to read the migration history. */
    @SqlQuery(VERSION)
    int version();

    @SqlQuery(HIDDEN)
    @Nullable
    String hidden(String schemaName);
}
