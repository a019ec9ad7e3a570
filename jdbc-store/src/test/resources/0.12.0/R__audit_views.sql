-- Views for auditing with SQL. They live in a separate schema, <this schema>_audit, so that access to them can be
-- granted separately. Their helpers stay in the catalogue's schema. The views are not materialized, so a query
-- sees one consistent snapshot of the current data. A query that filters by cluster and topic reads only that topic's
-- rows.
--
-- Flyway runs this file again whenever it changes. The views are replaced rather than dropped, which preserves their
-- grants. However, PostgreSQL then only accepts new columns at the end of a view.
--
-- PostgreSQL resolves the names in a function's body by the caller's search_path, so a function or an operator in
-- another schema could run with the caller's privileges. The SQL functions therefore qualify every function, operator
-- and type. Setting their search_path would be as safe, but that, like "strict", keeps PostgreSQL from inlining them,
-- which makes the views ten times slower. A view itself binds its names when it is created.

create or replace function textual_id(id uuid) returns text
  language sql immutable parallel safe
  as $$ select pg_catalog.translate(pg_catalog.encode(pg_catalog.uuid_send(id), 'base64'), '+/=', '-_') $$;
comment on function textual_id(uuid) is 'Formats a topic id or a segment id the way Kafka''s tools print it.';

create or replace function segment_state(code smallint) returns text
  language sql immutable parallel safe
  as $$ select case
          when code operator(pg_catalog.=) 0 then 'COPY_SEGMENT_STARTED'
          when code operator(pg_catalog.=) 1 then 'COPY_SEGMENT_FINISHED'
          when code operator(pg_catalog.=) 2 then 'DELETE_SEGMENT_STARTED'
          when code operator(pg_catalog.=) 3 then 'DELETE_SEGMENT_FINISHED'
        end $$;
comment on function segment_state(smallint) is 'Returns Kafka''s name for a segment state code, or null if the code is unknown.';

create or replace function deletion_state(code smallint) returns text
  language sql immutable parallel safe
  as $$ select case
          when code operator(pg_catalog.=) 0 then 'DELETE_PARTITION_MARKED'
          when code operator(pg_catalog.=) 1 then 'DELETE_PARTITION_STARTED'
          when code operator(pg_catalog.=) 2 then 'DELETE_PARTITION_FINISHED'
          when code operator(pg_catalog.=) 3 then 'ALL_SEGMENTS_IN_DELETION'
        end $$;
comment on function deletion_state(smallint) is 'Returns the name of a partition''s deletion state, or null if the code is unknown. The DELETE_PARTITION_* names are Kafka''s. ALL_SEGMENTS_IN_DELETION is Shelfmark''s deletion mark, which makes all live segments count as DELETE_SEGMENT_STARTED.';

create or replace function time_of(ms bigint) returns timestamptz
  language sql immutable parallel safe
  as $$ select pg_catalog.to_timestamp(case
          when ms operator(pg_catalog.>) 253402128000000 then 253402128000000
          when ms operator(pg_catalog.<) '-62135510400000' then '-62135510400000'
          else ms
        end::pg_catalog.float8 operator(pg_catalog./) 1000::pg_catalog.float8) $$;
comment on function time_of(bigint) is 'Converts milliseconds since 1970 to a timestamp. The result stays within the years 1 to 9999 in every time zone, because clients such as Python''s cannot read other timestamps.';

create or replace function epoch_ranges(leader_epochs integer[], epoch_start_offsets bigint[], segment_end_offset bigint)
  returns table (leader_epoch integer, start_offset bigint, end_offset bigint)
  language sql immutable parallel safe
  as $$ select e.leader_epoch, e.start_offset,
               coalesce(epoch_start_offsets[e.n operator(pg_catalog.+) 1] operator(pg_catalog.-) 1, segment_end_offset)
        from rows from (pg_catalog.unnest(leader_epochs), pg_catalog.unnest(epoch_start_offsets))
          with ordinality as e (leader_epoch, start_offset, n) $$;
-- epoch_ranges must compute the same end offsets as LeaderEpochs.endOffset.
comment on function epoch_ranges(integer[], bigint[], bigint) is 'Returns the first and last offset (inclusive) of each leader epoch in a segment. For an empty epoch, end_offset is less than start_offset.';

-- Leaving out an outdated cluster would read as "all erased", so the views fail instead. They call this function in a
-- condition on topic_partition. PostgreSQL tests the cheapest of a table's conditions first, so the high cost lets a
-- query's own conditions on the cluster, the topic or source_of_truth remove a partition before it gets here.
-- The hint says "set local", because behind a pooler a session's setting would turn the guard off for other clients.
create or replace function allow_outdated(cluster_id text) returns boolean
  language plpgsql stable parallel safe cost 100 set search_path = pg_catalog, pg_temp
  as $$
begin
  if coalesce(nullif(current_setting('shelfmark.show_outdated', true), ''), 'off')::boolean then
    return true;
  end if;
  raise exception 'the rows of cluster % may be out of date, because the catalogue is not its source of truth', cluster_id
    using errcode = 'object_not_in_prerequisite_state',
          detail = 'The view clusters has the state of each cluster.',
          hint = 'To ask about the other clusters, add "where source_of_truth", or name them by cluster_id.'
                 ' To see the old rows anyway, run "begin; set local shelfmark.show_outdated = on" before the query, and "commit" after it.';
end
$$;
comment on function allow_outdated(text) is 'Fails with a message that names the cluster, unless the setting shelfmark.show_outdated is on.';

-- The rule must agree with CoordinationState.quarantines and Quarantine.endsAt. A repair's lock does not count by itself.
-- However, brokers list a damaged partition as locked once its repair has begun, so we count the rows of a locked one.
-- The partition may have lost its summary too, so the topic's name can also come from the broker.
-- If a broker has more quarantines than it can list, any partition may be among them.
create or replace view quarantined_partition as
select b.cluster_id, q.topic collate "C" as topic, textual_id(q.topic_id) as topic_id, q.partition
from broker_coordination b
cross join lateral (
  select coalesce(p.topic_name, listed.topic_name) as topic, listed.topic_id, listed.partition
  from unnest(b.quarantine_topic_ids, b.quarantine_partitions, b.quarantine_topic_names, b.quarantine_causes, b.quarantine_required_versions)
    as listed (topic_id, partition, topic_name, cause, required_version)
  left join topic_partition p on (p.cluster_id, p.topic_id, p.partition) = (b.cluster_id, listed.topic_id, listed.partition)
  where (listed.cause = 'lost_commits' and coalesce(p.version, 0) < listed.required_version)
     or (listed.cause = 'damaged' and b.registration_state = 'running')
     or (listed.cause = 'under_repair' and coalesce(p.version, 0) < listed.required_version
         and coalesce(p.live_segments, 0) <> (select count(*) from segment locked
                                              where locked.partition_id = p.partition_id and locked.deleted_at is null))
  union all
  select p.topic_name, p.topic_id, p.partition
  from topic_partition p
  where p.cluster_id = b.cluster_id and b.quarantine_omitted > 0 and b.registration_state = 'running'
) q
where (b.quarantine_topic_ids is not null or b.quarantine_omitted > 0)
  and b.status_catalogue_id = (select c.id from catalogue_id c where c.cluster_id = b.cluster_id);
comment on view quarantined_partition is 'The partitions that brokers have quarantined for missing or unreadable rows, for which the views for audits fail.';

-- A missing row cannot fail a query, so each view begins with a branch that calls this function for every quarantined partition.
-- The function supplies all columns of that branch except those that name the partition. Only a query's conditions on the cluster,
-- the topic and the partition can therefore prevent the call, whereas PostgreSQL could skip a branch whose columns are null.
create or replace function refuse_quarantined(cluster_id text, topic text, partition integer) returns setof record
  language plpgsql stable parallel safe rows 1 set search_path = pg_catalog, pg_temp
  as $$
begin
  if coalesce(nullif(current_setting('shelfmark.show_outdated', true), ''), 'off')::boolean then
    return;
  end if;
  raise exception 'rows of %-% in cluster % may be missing, because of a broker''s quarantine', topic, partition, cluster_id
    using errcode = 'object_not_in_prerequisite_state',
          detail = '''shelfmark check'' lists the quarantined partitions, and says how to repair them.',
          hint = 'To ask about other topics, add a condition on topic.'
                 ' To see the remaining rows anyway, run "begin; set local shelfmark.show_outdated = on" before the query, and "commit" after it.';
end
$$;
comment on function refuse_quarantined(text, text, integer) is 'Fails with a message that names the partition, or returns no rows if the setting shelfmark.show_outdated is on.';

do $$
declare
  audit_schema text := current_schema() || '_audit';
begin
  if not exists (select from pg_catalog.pg_namespace where nspname = audit_schema) then
    begin
      execute format('create schema %I', audit_schema);
    exception when insufficient_privilege then
      raise exception using
        errcode = 'insufficient_privilege',
        message = format('the role %I may not create the schema of the audit''s views; an administrator must run once:'
                         ' create schema %I authorization %I', current_user, audit_schema, current_user);
    end;
  end if;
end
$$;

-- The rest of this transaction creates its objects in the audit schema.
select set_config('search_path', format('%I, %I', current_schema() || '_audit', current_schema()), true);

-- source_of_truth must agree with ClusterState.sourceOfTruth.
create or replace view clusters as
select cluster_id,
       state,
       state in ('ready', 'draining_to_bridged') as source_of_truth,
       changed_at
from cluster;
comment on view clusters is 'One row per Kafka cluster. Unless source_of_truth is true, the cluster''s brokers do not use the catalogue, so its rows may be out of date, and the other views fail for them. changed_at is the last change of this row.';

-- The other views compute source_of_truth from an array rather than by a join with clusters, so that it is a condition
-- on topic_partition alone, whatever the plan. They repeat the subquery p, because a view for it would be published too.
-- Its "order by" keeps PostgreSQL from merging it into the rest, so that a topic's id is formatted once for each
-- partition instead of once for each row. A query's conditions on its columns are still pushed into it.
--
-- While a partition has the deletion mark (deletion = 3), all its live segments count as DELETE_SEGMENT_STARTED. See
-- DeletionMark.
--
-- Each branch of the unions can read one partial index. The large branches have a constant state, so that PostgreSQL
-- skips those that a condition on the state excludes. Nearly all segments are in the first of those. It is an ordinary join,
-- so that a topic that fills much of the table is read in one pass, instead of one pass for each of its partitions.
create or replace view segments as
select q.cluster_id, q.topic, q.topic_id, q.partition, refused.*,
       q.cluster_id = any (array(select cluster_id from clusters where source_of_truth)) as source_of_truth
from quarantined_partition q
cross join refuse_quarantined(q.cluster_id, q.topic, q.partition)
  as refused (segment_id text, start_offset bigint, end_offset bigint, state text, size_in_bytes integer, max_timestamp timestamptz,
              leader_epochs integer[], epoch_start_offsets bigint[], txn_index_empty boolean, custom_metadata_bytes integer,
              broker_id integer, changed_at timestamptz, version bigint, finished_version bigint, deleted_at timestamptz)
union all
select s.cluster_id,
       s.topic_name as topic,
       s.topic_id_text as topic_id,
       s.partition,
       textual_id(s.segment_id) as segment_id,
       s.start_offset,
       s.end_offset,
       s.state_name as state,
       s.size_in_bytes,
       case when s.max_timestamp_ms >= 0 then time_of(s.max_timestamp_ms) end as max_timestamp,
       s.leader_epochs,
       s.epoch_start_offsets,
       s.txn_index_empty,
       octet_length(s.custom_metadata) as custom_metadata_bytes,
       s.broker_id,
       time_of(s.event_timestamp_ms) as changed_at,
       s.version,
       s.finished_version,
       s.deleted_at,
       s.source_of_truth
from (
  select p.cluster_id, p.topic_name, p.topic_id_text, p.partition, p.source_of_truth, f.*, 'COPY_SEGMENT_FINISHED' as state_name
  from (select *, textual_id(topic_id) as topic_id_text,
               cluster_id = any (array(select cluster_id from clusters where source_of_truth)) as source_of_truth
        from topic_partition
        where cluster_id = any (array(select cluster_id from clusters where source_of_truth)) or allow_outdated(cluster_id)
        order by partition_id) p
  join segment f on f.partition_id = p.partition_id
  where f.state = 1 and f.deleted_at is null and p.deletion is distinct from 3
  union all
  select p.cluster_id, p.topic_name, p.topic_id_text, p.partition, p.source_of_truth, other.*
  from (select *, textual_id(topic_id) as topic_id_text,
               cluster_id = any (array(select cluster_id from clusters where source_of_truth)) as source_of_truth
        from topic_partition
        where cluster_id = any (array(select cluster_id from clusters where source_of_truth)) or allow_outdated(cluster_id)
        order by partition_id) p
  cross join lateral (
    select *, 'DELETE_SEGMENT_STARTED'
    from segment
    where partition_id = p.partition_id and state = 1 and deleted_at is null and p.deletion = 3
    union all
    select *, segment_state(case when p.deletion = 3 and state = 0 then 2::smallint else state end)
    from segment
    where partition_id = p.partition_id and state <> 1 and deleted_at is null
    union all
    select *, 'DELETE_SEGMENT_FINISHED'
    from segment
    where partition_id = p.partition_id and deleted_at is not null
  ) other
) s;
comment on view segments is 'One row per segment, including deleted segments until they are purged. changed_at comes from the broker''s clock, and deleted_at from the database''s.';

create or replace view partitions as
select q.cluster_id, q.topic, q.topic_id, q.partition, refused.*,
       q.cluster_id = any (array(select cluster_id from clusters where source_of_truth)) as source_of_truth
from quarantined_partition q
cross join refuse_quarantined(q.cluster_id, q.topic, q.partition)
  as refused (version bigint, segments bigint, bytes bigint, start_offset bigint, end_offset bigint, copy_started bigint,
              copy_finished bigint, delete_started bigint, oldest timestamptz, newest timestamptz, changed_at timestamptz, deletion text)
union all
select p.cluster_id,
       p.topic_name as topic,
       textual_id(p.topic_id) as topic_id,
       p.partition,
       p.version,
       count(*) filter (where m.state = 1) as segments,
       coalesce(sum(s.size_in_bytes::bigint) filter (where m.state = 1), 0)::bigint as bytes,
       min(s.start_offset) filter (where m.state = 1) as start_offset,
       max(s.end_offset) filter (where m.state = 1) as end_offset,
       count(*) filter (where m.state = 0) as copy_started,
       count(*) filter (where m.state = 1) as copy_finished,
       count(*) filter (where m.state = 2) as delete_started,
       time_of(min(s.max_timestamp_ms) filter (where m.state = 1 and s.max_timestamp_ms >= 0)) as oldest,
       time_of(max(s.max_timestamp_ms) filter (where m.state = 1 and s.max_timestamp_ms >= 0)) as newest,
       time_of(max(s.event_timestamp_ms)) as changed_at,
       deletion_state(p.deletion) as deletion,
       p.cluster_id = any (array(select cluster_id from clusters where source_of_truth)) as source_of_truth
from topic_partition p
left join segment s on s.partition_id = p.partition_id and s.deleted_at is null
cross join lateral (select case when p.deletion = 3 and s.state in (0, 1) then 2::smallint else s.state end as state) m
where p.cluster_id = any (array(select cluster_id from clusters where source_of_truth)) or allow_outdated(p.cluster_id)
group by p.partition_id;
comment on view partitions is 'One row per partition, with totals for its finished segments and the number of live segments in each state.';

create or replace view topics as
select cluster_id,
       topic,
       topic_id,
       count(*) as partitions,
       sum(segments)::bigint as segments,
       sum(bytes)::bigint as bytes,
       sum(copy_started)::bigint as copy_started,
       sum(copy_finished)::bigint as copy_finished,
       sum(delete_started)::bigint as delete_started,
       min(oldest) as oldest,
       max(newest) as newest,
       max(changed_at) as changed_at,
       source_of_truth
from partitions
group by cluster_id, topic, topic_id, source_of_truth;
comment on view topics is 'One row per topic id, with totals for its finished segments and the number of live segments in each state.';

-- A stored highest offset of -2 means that the offset was withdrawn. See PartitionSummary.WITHDRAWN.
create or replace view epoch_coverage as
select q.cluster_id, q.topic, q.topic_id, q.partition, refused.*,
       q.cluster_id = any (array(select cluster_id from clusters where source_of_truth)) as source_of_truth
from quarantined_partition q
cross join refuse_quarantined(q.cluster_id, q.topic, q.partition)
  as refused (leader_epoch integer, start_offset bigint, end_offset bigint, segment_id text, state text, finished_version bigint,
              highest_offset bigint)
union all
select p.cluster_id,
       p.topic_name as topic,
       p.topic_id_text as topic_id,
       p.partition,
       e.leader_epoch,
       e.start_offset,
       e.end_offset,
       textual_id(s.segment_id) as segment_id,
       segment_state(case when p.deletion = 3 and s.state in (0, 1) then 2::smallint else s.state end) as state,
       s.finished_version,
       h.highest_offset,
       p.source_of_truth
from (select *, textual_id(topic_id) as topic_id_text,
             cluster_id = any (array(select cluster_id from clusters where source_of_truth)) as source_of_truth
      from topic_partition
      where cluster_id = any (array(select cluster_id from clusters where source_of_truth)) or allow_outdated(cluster_id)
      order by partition_id) p
join segment s on s.partition_id = p.partition_id
cross join lateral epoch_ranges(s.leader_epochs, s.epoch_start_offsets, s.end_offset) e
left join epoch_highest_offset h on h.partition_id = p.partition_id and h.leader_epoch = e.leader_epoch and h.highest_offset <> -2
where s.deleted_at is null;
comment on view epoch_coverage is 'One row per live segment and leader epoch, with the offsets that the segment holds in that epoch. highest_offset is the highest offset tiered in the epoch. It survives retention, but is null if no upload has finished, or if the offset was withdrawn because the topic was deleted or its tiering was turned off.';

-- Each half of the inner union has its own join with topic_partition. PostgreSQL would not push a single join down into the
-- union, so a query for one partition would read state_change_group for all partitions.
create or replace view history as
select q.cluster_id, q.topic, q.topic_id, q.partition, refused.*,
       q.cluster_id = any (array(select cluster_id from clusters where source_of_truth)) as source_of_truth
from quarantined_partition q
cross join refuse_quarantined(q.cluster_id, q.topic, q.partition)
  as refused (version bigint, recorded_at timestamptz, changed_at timestamptz, broker_id integer, segment_id text, start_offset bigint,
              end_offset bigint, from_state text, to_state text, reason text, size_in_bytes integer)
union all
select c.cluster_id,
       c.topic_name as topic,
       c.topic_id_text as topic_id,
       c.partition,
       c.version,
       c.recorded_at,
       time_of(c.event_timestamp_ms) as changed_at,
       c.broker_id,
       textual_id(c.segment_id) as segment_id,
       s.start_offset,
       s.end_offset,
       case when c.segment_id is null then deletion_state(c.from_state) else segment_state(c.from_state) end as from_state,
       case when c.segment_id is null then deletion_state(c.to_state) else segment_state(c.to_state) end as to_state,
       c.reason,
       s.size_in_bytes,
       c.source_of_truth
from (
  select p.cluster_id, p.topic_name, p.topic_id_text, p.partition, o.partition_id, o.version, o.recorded_at, o.event_timestamp_ms,
         o.segment_id, o.broker_id, o.from_state, o.to_state, o.reason, p.source_of_truth
  from (select *, textual_id(topic_id) as topic_id_text,
               cluster_id = any (array(select cluster_id from clusters where source_of_truth)) as source_of_truth
        from topic_partition
        where cluster_id = any (array(select cluster_id from clusters where source_of_truth)) or allow_outdated(cluster_id)
        order by partition_id) p
  join state_change o on o.partition_id = p.partition_id
  where o.expires_at > now()
  union all
  select p.cluster_id, p.topic_name, p.topic_id_text, p.partition, g.partition_id, e.version, g.recorded_at, e.event_timestamp_ms,
         e.segment_id, e.broker_id, e.from_state, e.to_state, e.reason, p.source_of_truth
  from (select *, textual_id(topic_id) as topic_id_text,
               cluster_id = any (array(select cluster_id from clusters where source_of_truth)) as source_of_truth
        from topic_partition
        where cluster_id = any (array(select cluster_id from clusters where source_of_truth)) or allow_outdated(cluster_id)
        order by partition_id) p
  join state_change_group g on g.partition_id = p.partition_id
  cross join unnest(g.versions, g.event_timestamps_ms, g.segment_ids, g.broker_ids, g.from_states, g.to_states, g.reasons)
    as e (version, event_timestamp_ms, segment_id, broker_id, from_state, to_state, reason)
  where g.expires_at > now()
) c
left join segment s on s.partition_id = c.partition_id and s.segment_id = c.segment_id;
comment on view history is 'One row per state change that has not expired yet. Sort a partition''s changes by version. recorded_at comes from the database''s clock, and changed_at from the broker''s. The offsets and the size are null once the segment''s row has been purged.';
