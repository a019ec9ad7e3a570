SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;
CREATE SCHEMA shelfmark;
CREATE SCHEMA shelfmark_audit;
CREATE FUNCTION shelfmark.allow_outdated(cluster_id text) RETURNS boolean
    LANGUAGE plpgsql STABLE PARALLEL SAFE
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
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
CREATE FUNCTION shelfmark.deletion_state(code smallint) RETURNS text
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$ select case
          when code operator(pg_catalog.=) 0 then 'DELETE_PARTITION_MARKED'
          when code operator(pg_catalog.=) 1 then 'DELETE_PARTITION_STARTED'
          when code operator(pg_catalog.=) 2 then 'DELETE_PARTITION_FINISHED'
          when code operator(pg_catalog.=) 3 then 'ALL_SEGMENTS_IN_DELETION'
        end $$;
CREATE FUNCTION shelfmark.epoch_ranges(leader_epochs integer[], epoch_start_offsets bigint[], segment_end_offset bigint) RETURNS TABLE(leader_epoch integer, start_offset bigint, end_offset bigint)
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$ select e.leader_epoch, e.start_offset,
               coalesce(epoch_start_offsets[e.n operator(pg_catalog.+) 1] operator(pg_catalog.-) 1, segment_end_offset)
        from rows from (pg_catalog.unnest(leader_epochs), pg_catalog.unnest(epoch_start_offsets))
          with ordinality as e (leader_epoch, start_offset, n) $$;
CREATE FUNCTION shelfmark.refuse_quarantined(cluster_id text, topic text, partition integer) RETURNS SETOF record
    LANGUAGE plpgsql STABLE ROWS 1 PARALLEL SAFE
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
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
CREATE FUNCTION shelfmark.segment_state(code smallint) RETURNS text
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$ select case
          when code operator(pg_catalog.=) 0 then 'COPY_SEGMENT_STARTED'
          when code operator(pg_catalog.=) 1 then 'COPY_SEGMENT_FINISHED'
          when code operator(pg_catalog.=) 2 then 'DELETE_SEGMENT_STARTED'
          when code operator(pg_catalog.=) 3 then 'DELETE_SEGMENT_FINISHED'
        end $$;
CREATE FUNCTION shelfmark.textual_id(id uuid) RETURNS text
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$ select pg_catalog.translate(pg_catalog.encode(pg_catalog.uuid_send(id), 'base64'), '+/=', '-_') $$;
CREATE FUNCTION shelfmark.time_of(ms bigint) RETURNS timestamp with time zone
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    AS $$ select pg_catalog.to_timestamp(case
          when ms operator(pg_catalog.>) 253402128000000 then 253402128000000
          when ms operator(pg_catalog.<) '-62135510400000' then '-62135510400000'
          else ms
        end::pg_catalog.float8 operator(pg_catalog./) 1000::pg_catalog.float8) $$;
SET default_tablespace = '';
SET default_table_access_method = heap;
CREATE TABLE shelfmark.broker_coordination (
    cluster_id text NOT NULL COLLATE pg_catalog."C",
    broker_id integer NOT NULL,
    counter bigint DEFAULT 0 NOT NULL,
    status_catalogue_id text DEFAULT ''::text NOT NULL,
    beat bigint DEFAULT 0 NOT NULL,
    pause_kind text,
    pause_catalogue_id text,
    pause_seen_ids text[],
    pause_reason text,
    quarantine_topic_ids uuid[],
    quarantine_partitions integer[],
    quarantine_topic_names text[],
    quarantine_causes text[],
    quarantine_required_versions bigint[],
    quarantine_omitted integer DEFAULT 0 NOT NULL,
    acknowledged_repair_lock bigint DEFAULT 0 NOT NULL,
    registration_state text DEFAULT 'none'::text NOT NULL,
    registered_process text DEFAULT ''::text NOT NULL,
    directory_id text DEFAULT ''::text NOT NULL,
    asked_by text DEFAULT ''::text NOT NULL,
    refusal_process text,
    refusal_at timestamp with time zone,
    refusal_kind text,
    refusal_catalogue_id text,
    refusal_seen_ids text[],
    refusal_reason text,
    CONSTRAINT broker_coordination_check CHECK ((num_nulls(pause_kind, pause_catalogue_id, pause_reason) = ANY (ARRAY[0, 3]))),
    CONSTRAINT broker_coordination_check1 CHECK ((num_nulls(refusal_process, refusal_at, refusal_kind, refusal_catalogue_id, refusal_reason) = ANY (ARRAY[0, 5])))
)
WITH (fillfactor='50', autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='1000', autovacuum_analyze_scale_factor='0', autovacuum_analyze_threshold='1000');
CREATE TABLE shelfmark.broker_heartbeat (
    cluster_id text NOT NULL COLLATE pg_catalog."C",
    broker_id integer NOT NULL,
    process text NOT NULL,
    beats bigint NOT NULL,
    mode text NOT NULL,
    plugin_version text NOT NULL,
    acknowledged_state text,
    acknowledged_revision bigint NOT NULL,
    lease_ms bigint NOT NULL,
    written_at timestamp with time zone NOT NULL,
    waiting_for text NOT NULL,
    topic_manager text NOT NULL,
    CONSTRAINT broker_heartbeat_check CHECK (((acknowledged_state IS NULL) = (acknowledged_revision = 0)))
)
WITH (fillfactor='50', autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='1000', autovacuum_analyze_scale_factor='0', autovacuum_analyze_threshold='1000');
CREATE TABLE shelfmark.catalogue_id (
    cluster_id text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL,
    replaces text NOT NULL,
    repair_lock_revision bigint DEFAULT 0 NOT NULL,
    repair_lock_topic_ids uuid[],
    repair_lock_partitions integer[],
    repair_lock_topic_names text[],
    repair_lock_causes text[],
    repair_lock_required_versions bigint[]
);
CREATE TABLE shelfmark.cluster (
    cluster_id text NOT NULL COLLATE pg_catalog."C",
    state text NOT NULL,
    revision bigint NOT NULL,
    changed_at timestamp with time zone NOT NULL,
    changed_by text NOT NULL,
    note text NOT NULL,
    condition text NOT NULL,
    CONSTRAINT cluster_revision_check CHECK ((revision > 0))
);
CREATE TABLE shelfmark.epoch_highest_offset (
    partition_id bigint NOT NULL,
    leader_epoch integer NOT NULL,
    highest_offset bigint NOT NULL,
    version bigint NOT NULL
)
WITH (fillfactor='60', autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='5000', autovacuum_analyze_scale_factor='0', autovacuum_analyze_threshold='5000');
CREATE TABLE shelfmark.state_change (
    partition_id bigint NOT NULL,
    version bigint NOT NULL,
    recorded_at timestamp with time zone NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    event_timestamp_ms bigint NOT NULL,
    segment_id uuid,
    broker_id integer NOT NULL,
    from_state smallint,
    to_state smallint NOT NULL,
    reason text
)
WITH (autovacuum_vacuum_scale_factor='0.02', autovacuum_analyze_scale_factor='0.02');
CREATE VIEW shelfmark.expired_state_change AS
 SELECT state_change.partition_id,
    state_change.version,
    state_change.expires_at,
    true AS lockable
   FROM shelfmark.state_change
  WHERE ((state_change.expires_at <= now()) IS TRUE);
CREATE TABLE shelfmark.state_change_group (
    partition_id bigint NOT NULL,
    version bigint NOT NULL,
    recorded_at timestamp with time zone NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    versions bigint[] NOT NULL,
    event_timestamps_ms bigint[] NOT NULL,
    segment_ids uuid[] NOT NULL,
    broker_ids integer[] NOT NULL,
    from_states smallint[] NOT NULL,
    to_states smallint[] NOT NULL,
    reasons text[]
)
WITH (autovacuum_vacuum_scale_factor='0.02', autovacuum_analyze_scale_factor='0.02');
ALTER TABLE ONLY shelfmark.state_change_group ALTER COLUMN versions SET STORAGE EXTERNAL;
ALTER TABLE ONLY shelfmark.state_change_group ALTER COLUMN event_timestamps_ms SET STORAGE EXTERNAL;
ALTER TABLE ONLY shelfmark.state_change_group ALTER COLUMN segment_ids SET STORAGE EXTERNAL;
ALTER TABLE ONLY shelfmark.state_change_group ALTER COLUMN broker_ids SET STORAGE EXTERNAL;
ALTER TABLE ONLY shelfmark.state_change_group ALTER COLUMN from_states SET STORAGE EXTERNAL;
ALTER TABLE ONLY shelfmark.state_change_group ALTER COLUMN to_states SET STORAGE EXTERNAL;
CREATE VIEW shelfmark.expired_state_change_group AS
 SELECT state_change_group.partition_id,
    state_change_group.version,
    state_change_group.expires_at,
    true AS lockable
   FROM shelfmark.state_change_group
  WHERE ((state_change_group.expires_at <= now()) IS TRUE);
CREATE TABLE shelfmark.import_claim (
    cluster_id text NOT NULL COLLATE pg_catalog."C",
    token uuid NOT NULL,
    holder text NOT NULL,
    until timestamp with time zone NOT NULL
);
CREATE TABLE shelfmark.import_position (
    cluster_id text NOT NULL COLLATE pg_catalog."C",
    source integer NOT NULL,
    source_id text NOT NULL,
    next_offset bigint NOT NULL
);
CREATE TABLE shelfmark.import_progress (
    cluster_id text NOT NULL COLLATE pg_catalog."C",
    source integer NOT NULL,
    topic_id uuid NOT NULL,
    partition integer NOT NULL,
    next_offset bigint NOT NULL
);
CREATE TABLE shelfmark.segment (
    partition_id bigint NOT NULL,
    segment_id uuid NOT NULL,
    start_offset bigint NOT NULL,
    end_offset bigint NOT NULL,
    max_timestamp_ms bigint NOT NULL,
    event_timestamp_ms bigint NOT NULL,
    version bigint NOT NULL,
    finished_version bigint NOT NULL,
    size_in_bytes integer NOT NULL,
    broker_id integer NOT NULL,
    state smallint NOT NULL,
    txn_index_empty boolean NOT NULL,
    leader_epochs integer[] NOT NULL,
    epoch_start_offsets bigint[] NOT NULL,
    custom_metadata bytea,
    deleted_at timestamp with time zone,
    deleted_from text COLLATE pg_catalog."C",
    CONSTRAINT segment_check CHECK (((deleted_at IS NULL) = (deleted_from IS NULL))),
    CONSTRAINT segment_custom_metadata_check CHECK ((octet_length(custom_metadata) <= 65536))
)
WITH (autovacuum_vacuum_scale_factor='0.02', autovacuum_analyze_scale_factor='0.02');
CREATE TABLE shelfmark.topic_partition (
    partition_id bigint DEFAULT ((((EXTRACT(epoch FROM clock_timestamp()) * (1000000)::numeric))::bigint * 1000) + (floor((random() * (1000)::double precision)))::bigint) NOT NULL,
    cluster_id text NOT NULL COLLATE pg_catalog."C",
    topic_id uuid NOT NULL,
    partition integer NOT NULL,
    topic_name text NOT NULL COLLATE pg_catalog."C",
    version bigint NOT NULL,
    live_segments bigint NOT NULL,
    max_offset_span bigint NOT NULL,
    deletion smallint,
    stamp bigint DEFAULT 0 NOT NULL,
    CONSTRAINT topic_partition_topic_name_check CHECK ((octet_length(topic_name) <= 1000)),
    CONSTRAINT topic_partition_version_check CHECK ((version > 0))
)
WITH (fillfactor='60', autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='5000', autovacuum_analyze_scale_factor='0', autovacuum_analyze_threshold='5000');
CREATE VIEW shelfmark.quarantined_partition AS
 SELECT b.cluster_id,
    (q.topic COLLATE "C") AS topic,
    shelfmark.textual_id(q.topic_id) AS topic_id,
    q.partition
   FROM (shelfmark.broker_coordination b
     CROSS JOIN LATERAL ( SELECT COALESCE(p.topic_name, listed.topic_name) AS topic,
            listed.topic_id,
            listed.partition
           FROM (UNNEST(b.quarantine_topic_ids, b.quarantine_partitions, b.quarantine_topic_names, b.quarantine_causes, b.quarantine_required_versions) listed(topic_id, partition, topic_name, cause, required_version)
             LEFT JOIN shelfmark.topic_partition p ON (((p.cluster_id = b.cluster_id) AND (p.topic_id = listed.topic_id) AND (p.partition = listed.partition))))
          WHERE (((listed.cause = 'lost_commits'::text) AND (COALESCE(p.version, (0)::bigint) < listed.required_version)) OR ((listed.cause = 'damaged'::text) AND (b.registration_state = 'running'::text)) OR ((listed.cause = 'under_repair'::text) AND (COALESCE(p.version, (0)::bigint) < listed.required_version) AND (COALESCE(p.live_segments, (0)::bigint) <> ( SELECT count(*) AS count
                   FROM shelfmark.segment locked
                  WHERE ((locked.partition_id = p.partition_id) AND (locked.deleted_at IS NULL))))))
        UNION ALL
         SELECT p.topic_name,
            p.topic_id,
            p.partition
           FROM shelfmark.topic_partition p
          WHERE ((p.cluster_id = b.cluster_id) AND (b.quarantine_omitted > 0) AND (b.registration_state = 'running'::text))) q)
  WHERE (((b.quarantine_topic_ids IS NOT NULL) OR (b.quarantine_omitted > 0)) AND (b.status_catalogue_id = ( SELECT c.id
           FROM shelfmark.catalogue_id c
          WHERE (c.cluster_id = b.cluster_id))));
CREATE TABLE shelfmark.schema_history (
    installed_rank integer NOT NULL,
    version character varying(50),
    description character varying(200) NOT NULL,
    type character varying(20) NOT NULL,
    script character varying(1000) NOT NULL,
    checksum integer,
    installed_by character varying(100) NOT NULL,
    installed_on timestamp without time zone DEFAULT now() NOT NULL,
    execution_time integer NOT NULL,
    success boolean NOT NULL
);
CREATE VIEW shelfmark_audit.clusters AS
 SELECT cluster.cluster_id,
    cluster.state,
    (cluster.state = ANY (ARRAY['ready'::text, 'draining_to_bridged'::text])) AS source_of_truth,
    cluster.changed_at
   FROM shelfmark.cluster;
CREATE VIEW shelfmark_audit.epoch_coverage AS
 SELECT q.cluster_id,
    q.topic,
    q.topic_id,
    q.partition,
    refused.leader_epoch,
    refused.start_offset,
    refused.end_offset,
    refused.segment_id,
    refused.state,
    refused.finished_version,
    refused.highest_offset,
    (q.cluster_id = ANY (ARRAY( SELECT clusters.cluster_id
           FROM shelfmark_audit.clusters
          WHERE clusters.source_of_truth))) AS source_of_truth
   FROM (shelfmark.quarantined_partition q
     CROSS JOIN LATERAL shelfmark.refuse_quarantined(q.cluster_id, q.topic, q.partition) refused(leader_epoch integer, start_offset bigint, end_offset bigint, segment_id text, state text, finished_version bigint, highest_offset bigint))
UNION ALL
 SELECT p.cluster_id,
    p.topic_name AS topic,
    p.topic_id_text AS topic_id,
    p.partition,
    e.leader_epoch,
    e.start_offset,
    e.end_offset,
    shelfmark.textual_id(s.segment_id) AS segment_id,
    shelfmark.segment_state(
        CASE
            WHEN ((p.deletion = 3) AND (s.state = ANY (ARRAY[0, 1]))) THEN (2)::smallint
            ELSE s.state
        END) AS state,
    s.finished_version,
    h.highest_offset,
    p.source_of_truth
   FROM (((( SELECT topic_partition.partition_id,
            topic_partition.cluster_id,
            topic_partition.topic_id,
            topic_partition.partition,
            topic_partition.topic_name,
            topic_partition.version,
            topic_partition.live_segments,
            topic_partition.max_offset_span,
            topic_partition.deletion,
            topic_partition.stamp,
            shelfmark.textual_id(topic_partition.topic_id) AS topic_id_text,
            (topic_partition.cluster_id = ANY (ARRAY( SELECT clusters.cluster_id
                   FROM shelfmark_audit.clusters
                  WHERE clusters.source_of_truth))) AS source_of_truth
           FROM shelfmark.topic_partition
          WHERE ((topic_partition.cluster_id = ANY (ARRAY( SELECT clusters.cluster_id
                   FROM shelfmark_audit.clusters
                  WHERE clusters.source_of_truth))) OR shelfmark.allow_outdated(topic_partition.cluster_id))
          ORDER BY topic_partition.partition_id) p
     JOIN shelfmark.segment s ON ((s.partition_id = p.partition_id)))
     CROSS JOIN LATERAL shelfmark.epoch_ranges(s.leader_epochs, s.epoch_start_offsets, s.end_offset) e(leader_epoch, start_offset, end_offset))
     LEFT JOIN shelfmark.epoch_highest_offset h ON (((h.partition_id = p.partition_id) AND (h.leader_epoch = e.leader_epoch) AND (h.highest_offset <> '-2'::integer))))
  WHERE (s.deleted_at IS NULL);
CREATE VIEW shelfmark_audit.history AS
 SELECT q.cluster_id,
    q.topic,
    q.topic_id,
    q.partition,
    refused.version,
    refused.recorded_at,
    refused.changed_at,
    refused.broker_id,
    refused.segment_id,
    refused.start_offset,
    refused.end_offset,
    refused.from_state,
    refused.to_state,
    refused.reason,
    refused.size_in_bytes,
    (q.cluster_id = ANY (ARRAY( SELECT clusters.cluster_id
           FROM shelfmark_audit.clusters
          WHERE clusters.source_of_truth))) AS source_of_truth
   FROM (shelfmark.quarantined_partition q
     CROSS JOIN LATERAL shelfmark.refuse_quarantined(q.cluster_id, q.topic, q.partition) refused(version bigint, recorded_at timestamp with time zone, changed_at timestamp with time zone, broker_id integer, segment_id text, start_offset bigint, end_offset bigint, from_state text, to_state text, reason text, size_in_bytes integer))
UNION ALL
 SELECT c.cluster_id,
    c.topic_name AS topic,
    c.topic_id_text AS topic_id,
    c.partition,
    c.version,
    c.recorded_at,
    shelfmark.time_of(c.event_timestamp_ms) AS changed_at,
    c.broker_id,
    shelfmark.textual_id(c.segment_id) AS segment_id,
    s.start_offset,
    s.end_offset,
        CASE
            WHEN (c.segment_id IS NULL) THEN shelfmark.deletion_state(c.from_state)
            ELSE shelfmark.segment_state(c.from_state)
        END AS from_state,
        CASE
            WHEN (c.segment_id IS NULL) THEN shelfmark.deletion_state(c.to_state)
            ELSE shelfmark.segment_state(c.to_state)
        END AS to_state,
    c.reason,
    s.size_in_bytes,
    c.source_of_truth
   FROM (( SELECT p.cluster_id,
            p.topic_name,
            p.topic_id_text,
            p.partition,
            o.partition_id,
            o.version,
            o.recorded_at,
            o.event_timestamp_ms,
            o.segment_id,
            o.broker_id,
            o.from_state,
            o.to_state,
            o.reason,
            p.source_of_truth
           FROM (( SELECT topic_partition.partition_id,
                    topic_partition.cluster_id,
                    topic_partition.topic_id,
                    topic_partition.partition,
                    topic_partition.topic_name,
                    topic_partition.version,
                    topic_partition.live_segments,
                    topic_partition.max_offset_span,
                    topic_partition.deletion,
                    topic_partition.stamp,
                    shelfmark.textual_id(topic_partition.topic_id) AS topic_id_text,
                    (topic_partition.cluster_id = ANY (ARRAY( SELECT clusters.cluster_id
                           FROM shelfmark_audit.clusters
                          WHERE clusters.source_of_truth))) AS source_of_truth
                   FROM shelfmark.topic_partition
                  WHERE ((topic_partition.cluster_id = ANY (ARRAY( SELECT clusters.cluster_id
                           FROM shelfmark_audit.clusters
                          WHERE clusters.source_of_truth))) OR shelfmark.allow_outdated(topic_partition.cluster_id))
                  ORDER BY topic_partition.partition_id) p
             JOIN shelfmark.state_change o ON ((o.partition_id = p.partition_id)))
          WHERE (o.expires_at > now())
        UNION ALL
         SELECT p.cluster_id,
            p.topic_name,
            p.topic_id_text,
            p.partition,
            g.partition_id,
            e.version,
            g.recorded_at,
            e.event_timestamp_ms,
            e.segment_id,
            e.broker_id,
            e.from_state,
            e.to_state,
            e.reason,
            p.source_of_truth
           FROM ((( SELECT topic_partition.partition_id,
                    topic_partition.cluster_id,
                    topic_partition.topic_id,
                    topic_partition.partition,
                    topic_partition.topic_name,
                    topic_partition.version,
                    topic_partition.live_segments,
                    topic_partition.max_offset_span,
                    topic_partition.deletion,
                    topic_partition.stamp,
                    shelfmark.textual_id(topic_partition.topic_id) AS topic_id_text,
                    (topic_partition.cluster_id = ANY (ARRAY( SELECT clusters.cluster_id
                           FROM shelfmark_audit.clusters
                          WHERE clusters.source_of_truth))) AS source_of_truth
                   FROM shelfmark.topic_partition
                  WHERE ((topic_partition.cluster_id = ANY (ARRAY( SELECT clusters.cluster_id
                           FROM shelfmark_audit.clusters
                          WHERE clusters.source_of_truth))) OR shelfmark.allow_outdated(topic_partition.cluster_id))
                  ORDER BY topic_partition.partition_id) p
             JOIN shelfmark.state_change_group g ON ((g.partition_id = p.partition_id)))
             CROSS JOIN LATERAL UNNEST(g.versions, g.event_timestamps_ms, g.segment_ids, g.broker_ids, g.from_states, g.to_states, g.reasons) e(version, event_timestamp_ms, segment_id, broker_id, from_state, to_state, reason))
          WHERE (g.expires_at > now())) c
     LEFT JOIN shelfmark.segment s ON (((s.partition_id = c.partition_id) AND (s.segment_id = c.segment_id))));
CREATE VIEW shelfmark_audit.partitions AS
SELECT
    NULL::text COLLATE pg_catalog."C" AS cluster_id,
    NULL::text COLLATE pg_catalog."C" AS topic,
    NULL::text AS topic_id,
    NULL::integer AS partition,
    NULL::bigint AS version,
    NULL::bigint AS segments,
    NULL::bigint AS bytes,
    NULL::bigint AS start_offset,
    NULL::bigint AS end_offset,
    NULL::bigint AS copy_started,
    NULL::bigint AS copy_finished,
    NULL::bigint AS delete_started,
    NULL::timestamp with time zone AS oldest,
    NULL::timestamp with time zone AS newest,
    NULL::timestamp with time zone AS changed_at,
    NULL::text AS deletion,
    NULL::boolean AS source_of_truth;
CREATE VIEW shelfmark_audit.segments AS
 SELECT q.cluster_id,
    q.topic,
    q.topic_id,
    q.partition,
    refused.segment_id,
    refused.start_offset,
    refused.end_offset,
    refused.state,
    refused.size_in_bytes,
    refused.max_timestamp,
    refused.leader_epochs,
    refused.epoch_start_offsets,
    refused.txn_index_empty,
    refused.custom_metadata_bytes,
    refused.broker_id,
    refused.changed_at,
    refused.version,
    refused.finished_version,
    refused.deleted_at,
    (q.cluster_id = ANY (ARRAY( SELECT clusters.cluster_id
           FROM shelfmark_audit.clusters
          WHERE clusters.source_of_truth))) AS source_of_truth
   FROM (shelfmark.quarantined_partition q
     CROSS JOIN LATERAL shelfmark.refuse_quarantined(q.cluster_id, q.topic, q.partition) refused(segment_id text, start_offset bigint, end_offset bigint, state text, size_in_bytes integer, max_timestamp timestamp with time zone, leader_epochs integer[], epoch_start_offsets bigint[], txn_index_empty boolean, custom_metadata_bytes integer, broker_id integer, changed_at timestamp with time zone, version bigint, finished_version bigint, deleted_at timestamp with time zone))
UNION ALL
 SELECT s.cluster_id,
    s.topic_name AS topic,
    s.topic_id_text AS topic_id,
    s.partition,
    shelfmark.textual_id(s.segment_id) AS segment_id,
    s.start_offset,
    s.end_offset,
    s.state_name AS state,
    s.size_in_bytes,
        CASE
            WHEN (s.max_timestamp_ms >= 0) THEN shelfmark.time_of(s.max_timestamp_ms)
            ELSE NULL::timestamp with time zone
        END AS max_timestamp,
    s.leader_epochs,
    s.epoch_start_offsets,
    s.txn_index_empty,
    octet_length(s.custom_metadata) AS custom_metadata_bytes,
    s.broker_id,
    shelfmark.time_of(s.event_timestamp_ms) AS changed_at,
    s.version,
    s.finished_version,
    s.deleted_at,
    s.source_of_truth
   FROM ( SELECT p.cluster_id,
            p.topic_name,
            p.topic_id_text,
            p.partition,
            p.source_of_truth,
            f.partition_id,
            f.segment_id,
            f.start_offset,
            f.end_offset,
            f.max_timestamp_ms,
            f.event_timestamp_ms,
            f.version,
            f.finished_version,
            f.size_in_bytes,
            f.broker_id,
            f.state,
            f.txn_index_empty,
            f.leader_epochs,
            f.epoch_start_offsets,
            f.custom_metadata,
            f.deleted_at,
            f.deleted_from,
            'COPY_SEGMENT_FINISHED'::text AS state_name
           FROM (( SELECT topic_partition.partition_id,
                    topic_partition.cluster_id,
                    topic_partition.topic_id,
                    topic_partition.partition,
                    topic_partition.topic_name,
                    topic_partition.version,
                    topic_partition.live_segments,
                    topic_partition.max_offset_span,
                    topic_partition.deletion,
                    topic_partition.stamp,
                    shelfmark.textual_id(topic_partition.topic_id) AS topic_id_text,
                    (topic_partition.cluster_id = ANY (ARRAY( SELECT clusters.cluster_id
                           FROM shelfmark_audit.clusters
                          WHERE clusters.source_of_truth))) AS source_of_truth
                   FROM shelfmark.topic_partition
                  WHERE ((topic_partition.cluster_id = ANY (ARRAY( SELECT clusters.cluster_id
                           FROM shelfmark_audit.clusters
                          WHERE clusters.source_of_truth))) OR shelfmark.allow_outdated(topic_partition.cluster_id))
                  ORDER BY topic_partition.partition_id) p
             JOIN shelfmark.segment f ON ((f.partition_id = p.partition_id)))
          WHERE ((f.state = 1) AND (f.deleted_at IS NULL) AND (p.deletion IS DISTINCT FROM 3))
        UNION ALL
         SELECT p.cluster_id,
            p.topic_name,
            p.topic_id_text,
            p.partition,
            p.source_of_truth,
            other.partition_id,
            other.segment_id,
            other.start_offset,
            other.end_offset,
            other.max_timestamp_ms,
            other.event_timestamp_ms,
            other.version,
            other.finished_version,
            other.size_in_bytes,
            other.broker_id,
            other.state,
            other.txn_index_empty,
            other.leader_epochs,
            other.epoch_start_offsets,
            other.custom_metadata,
            other.deleted_at,
            other.deleted_from,
            other."?column?"
           FROM (( SELECT topic_partition.partition_id,
                    topic_partition.cluster_id,
                    topic_partition.topic_id,
                    topic_partition.partition,
                    topic_partition.topic_name,
                    topic_partition.version,
                    topic_partition.live_segments,
                    topic_partition.max_offset_span,
                    topic_partition.deletion,
                    topic_partition.stamp,
                    shelfmark.textual_id(topic_partition.topic_id) AS topic_id_text,
                    (topic_partition.cluster_id = ANY (ARRAY( SELECT clusters.cluster_id
                           FROM shelfmark_audit.clusters
                          WHERE clusters.source_of_truth))) AS source_of_truth
                   FROM shelfmark.topic_partition
                  WHERE ((topic_partition.cluster_id = ANY (ARRAY( SELECT clusters.cluster_id
                           FROM shelfmark_audit.clusters
                          WHERE clusters.source_of_truth))) OR shelfmark.allow_outdated(topic_partition.cluster_id))
                  ORDER BY topic_partition.partition_id) p
             CROSS JOIN LATERAL ( SELECT segment.partition_id,
                    segment.segment_id,
                    segment.start_offset,
                    segment.end_offset,
                    segment.max_timestamp_ms,
                    segment.event_timestamp_ms,
                    segment.version,
                    segment.finished_version,
                    segment.size_in_bytes,
                    segment.broker_id,
                    segment.state,
                    segment.txn_index_empty,
                    segment.leader_epochs,
                    segment.epoch_start_offsets,
                    segment.custom_metadata,
                    segment.deleted_at,
                    segment.deleted_from,
                    'DELETE_SEGMENT_STARTED'::text AS "?column?"
                   FROM shelfmark.segment
                  WHERE ((segment.partition_id = p.partition_id) AND (segment.state = 1) AND (segment.deleted_at IS NULL) AND (p.deletion = 3))
                UNION ALL
                 SELECT segment.partition_id,
                    segment.segment_id,
                    segment.start_offset,
                    segment.end_offset,
                    segment.max_timestamp_ms,
                    segment.event_timestamp_ms,
                    segment.version,
                    segment.finished_version,
                    segment.size_in_bytes,
                    segment.broker_id,
                    segment.state,
                    segment.txn_index_empty,
                    segment.leader_epochs,
                    segment.epoch_start_offsets,
                    segment.custom_metadata,
                    segment.deleted_at,
                    segment.deleted_from,
                    shelfmark.segment_state(
                        CASE
                            WHEN ((p.deletion = 3) AND (segment.state = 0)) THEN (2)::smallint
                            ELSE segment.state
                        END) AS segment_state
                   FROM shelfmark.segment
                  WHERE ((segment.partition_id = p.partition_id) AND (segment.state <> 1) AND (segment.deleted_at IS NULL))
                UNION ALL
                 SELECT segment.partition_id,
                    segment.segment_id,
                    segment.start_offset,
                    segment.end_offset,
                    segment.max_timestamp_ms,
                    segment.event_timestamp_ms,
                    segment.version,
                    segment.finished_version,
                    segment.size_in_bytes,
                    segment.broker_id,
                    segment.state,
                    segment.txn_index_empty,
                    segment.leader_epochs,
                    segment.epoch_start_offsets,
                    segment.custom_metadata,
                    segment.deleted_at,
                    segment.deleted_from,
                    'DELETE_SEGMENT_FINISHED'::text
                   FROM shelfmark.segment
                  WHERE ((segment.partition_id = p.partition_id) AND (segment.deleted_at IS NOT NULL))) other)) s;
CREATE VIEW shelfmark_audit.topics AS
 SELECT partitions.cluster_id,
    partitions.topic,
    partitions.topic_id,
    count(*) AS partitions,
    (sum(partitions.segments))::bigint AS segments,
    (sum(partitions.bytes))::bigint AS bytes,
    (sum(partitions.copy_started))::bigint AS copy_started,
    (sum(partitions.copy_finished))::bigint AS copy_finished,
    (sum(partitions.delete_started))::bigint AS delete_started,
    min(partitions.oldest) AS oldest,
    max(partitions.newest) AS newest,
    max(partitions.changed_at) AS changed_at,
    partitions.source_of_truth
   FROM shelfmark_audit.partitions
  GROUP BY partitions.cluster_id, partitions.topic, partitions.topic_id, partitions.source_of_truth;
INSERT INTO shelfmark.broker_coordination VALUES ('released', 1, 2, 'awmDdkB5Q2S5wdtsYWIaVA', 1, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, 0, 0, 'stopped', '', '57hsniJKTAWgnrxPDH__RQ', '', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO shelfmark.broker_heartbeat VALUES ('released', 1, '32331@vm/84f649ec-d5d0-42d3-9cca-870e850e4bc0', 2, 'catalogue', '(unpackaged build)', 'ready', 1, 300500, '2027-01-09 23:48:53.731165+05:45', '
CONTROLLER_CONTACT: the broker cannot tell whether it is cut off from Kafka, so it would go on deleting after being replaced as a leader. JMX lacks kafka.server:type=broker-metadata-metrics, so add org.apache.kafka.common.metrics.JmxReporter to the list in metric.reporters, and let any JMX filter pass that MBean. With ZooKeeper, move to KRaft first', 'not_reported');
INSERT INTO shelfmark.catalogue_id VALUES ('released', 'awmDdkB5Q2S5wdtsYWIaVA', '', 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO shelfmark.cluster VALUES ('released', 'ready', 1, '2027-01-09 23:48:52.28664+05:45', 'test', 'a new cluster', 'registered_as_new');
INSERT INTO shelfmark.epoch_highest_offset VALUES (1799517833524348527, 0, 49, 2);
INSERT INTO shelfmark.epoch_highest_offset VALUES (1799517833524348527, 1, 149, 4);
INSERT INTO shelfmark.epoch_highest_offset VALUES (1799517833524348527, 2, 249, 6);
INSERT INTO shelfmark.epoch_highest_offset VALUES (1799517833524348527, 3, 349, 8);
INSERT INTO shelfmark.epoch_highest_offset VALUES (1799517833524348527, 4, 399, 8);
INSERT INTO shelfmark.epoch_highest_offset VALUES (1799517833906016159, 0, 49, 2);
INSERT INTO shelfmark.epoch_highest_offset VALUES (1799517833906016159, 1, 99, 2);
INSERT INTO shelfmark.schema_history VALUES (0, NULL, '<< Flyway Schema Creation >>', 'SCHEMA', '"shelfmark"', NULL, 'owner', '2027-01-10 07:48:51.792808', 0, true);
INSERT INTO shelfmark.schema_history VALUES (1, '6', 'catalogue', 'SQL', 'V6__catalogue.sql', -1022664136, 'owner', '2027-01-10 07:48:51.951647', 116, true);
INSERT INTO shelfmark.schema_history VALUES (2, NULL, 'audit views', 'SQL', 'R__audit_views.sql', 1137896034, 'owner', '2027-01-10 07:48:51.951647', 42, true);
INSERT INTO shelfmark.segment VALUES (1799517833524348527, 'ffffffff-ffff-ffff-0000-000000000002', 200, 299, 1700000000002, 1800000000001, 6, 6, 1026, 1, 1, true, '{2,3}', '{200,250}', '\x00ff', NULL, NULL);
INSERT INTO shelfmark.segment VALUES (1799517833524348527, 'ffffffff-ffff-ffff-0000-000000000003', 300, 399, 1700000000003, 1800000000001, 8, 8, 1027, 1, 1, false, '{3,4}', '{300,350}', '\x00ff', NULL, NULL);
INSERT INTO shelfmark.segment VALUES (1799517833524348527, 'ffffffff-ffff-ffff-0000-000000000000', 0, 99, 1700000000000, 1800000000003, 10, 2, 1024, 1, 3, true, '{0,1}', '{0,50}', '\x00ff', '2027-01-09 23:48:53.830002+05:45', 'released');
INSERT INTO shelfmark.segment VALUES (1799517833524348527, 'ffffffff-ffff-ffff-0000-000000000001', 100, 199, 1700000000001, 1800000000002, 11, 4, 1025, 1, 2, false, '{1,2}', '{100,150}', '\x00ff', NULL, NULL);
INSERT INTO shelfmark.segment VALUES (1799517833524348527, 'ffffffff-ffff-ffff-0000-000000000004', 400, 499, 1700000000004, 1800000000000, 12, 0, 1028, 1, 0, true, '{4,5}', '{400,450}', NULL, NULL, NULL);
INSERT INTO shelfmark.segment VALUES (1799517833906016159, 'ffffffff-ffff-ffff-0000-000000000000', 0, 99, 1700000000000, 1800000000001, 2, 2, 1024, 1, 1, true, '{0,1}', '{0,50}', '\x00ff', NULL, NULL);
INSERT INTO shelfmark.state_change VALUES (1799517833524348527, 1, '2027-01-09 23:48:53.518727+05:45', '2027-01-16 23:48:53.518727+05:45', 1800000000000, 'ffffffff-ffff-ffff-0000-000000000000', 1, NULL, 0, NULL);
INSERT INTO shelfmark.state_change VALUES (1799517833524348527, 2, '2027-01-09 23:48:53.583073+05:45', '2027-01-16 23:48:53.583073+05:45', 1800000000001, 'ffffffff-ffff-ffff-0000-000000000000', 1, 0, 1, NULL);
INSERT INTO shelfmark.state_change VALUES (1799517833524348527, 3, '2027-01-09 23:48:53.618705+05:45', '2027-01-16 23:48:53.618705+05:45', 1800000000000, 'ffffffff-ffff-ffff-0000-000000000001', 1, NULL, 0, NULL);
INSERT INTO shelfmark.state_change VALUES (1799517833524348527, 4, '2027-01-09 23:48:53.64014+05:45', '2027-01-16 23:48:53.64014+05:45', 1800000000001, 'ffffffff-ffff-ffff-0000-000000000001', 1, 0, 1, NULL);
INSERT INTO shelfmark.state_change VALUES (1799517833524348527, 5, '2027-01-09 23:48:53.674292+05:45', '2027-01-16 23:48:53.674292+05:45', 1800000000000, 'ffffffff-ffff-ffff-0000-000000000002', 1, NULL, 0, NULL);
INSERT INTO shelfmark.state_change VALUES (1799517833524348527, 6, '2027-01-09 23:48:53.701288+05:45', '2027-01-16 23:48:53.701288+05:45', 1800000000001, 'ffffffff-ffff-ffff-0000-000000000002', 1, 0, 1, NULL);
INSERT INTO shelfmark.state_change VALUES (1799517833524348527, 7, '2027-01-09 23:48:53.735729+05:45', '2027-01-16 23:48:53.735729+05:45', 1800000000000, 'ffffffff-ffff-ffff-0000-000000000003', 1, NULL, 0, NULL);
INSERT INTO shelfmark.state_change VALUES (1799517833524348527, 8, '2027-01-09 23:48:53.756395+05:45', '2027-01-16 23:48:53.756395+05:45', 1800000000001, 'ffffffff-ffff-ffff-0000-000000000003', 1, 0, 1, NULL);
INSERT INTO shelfmark.state_change VALUES (1799517833524348527, 9, '2027-01-09 23:48:53.801367+05:45', '2027-01-16 23:48:53.801367+05:45', 1800000000002, 'ffffffff-ffff-ffff-0000-000000000000', 1, 1, 2, 'TOPIC_DELETION');
INSERT INTO shelfmark.state_change VALUES (1799517833524348527, 10, '2027-01-09 23:48:53.830002+05:45', '2027-01-16 23:48:53.830002+05:45', 1800000000003, 'ffffffff-ffff-ffff-0000-000000000000', 1, 2, 3, 'TOPIC_DELETION');
INSERT INTO shelfmark.state_change VALUES (1799517833524348527, 11, '2027-01-09 23:48:53.866177+05:45', '2027-01-16 23:48:53.866177+05:45', 1800000000002, 'ffffffff-ffff-ffff-0000-000000000001', 1, 1, 2, 'TOPIC_DELETION');
INSERT INTO shelfmark.state_change VALUES (1799517833524348527, 12, '2027-01-09 23:48:53.881907+05:45', '2027-01-16 23:48:53.881907+05:45', 1800000000000, 'ffffffff-ffff-ffff-0000-000000000004', 1, NULL, 0, NULL);
INSERT INTO shelfmark.state_change VALUES (1799517833906016159, 1, '2027-01-09 23:48:53.902595+05:45', '2027-01-16 23:48:53.902595+05:45', 1800000000000, 'ffffffff-ffff-ffff-0000-000000000000', 1, NULL, 0, NULL);
INSERT INTO shelfmark.state_change VALUES (1799517833906016159, 2, '2027-01-09 23:48:53.927324+05:45', '2027-01-16 23:48:53.927324+05:45', 1800000000001, 'ffffffff-ffff-ffff-0000-000000000000', 1, 0, 1, NULL);
INSERT INTO shelfmark.topic_partition VALUES (1799517833524348527, 'released', 'ffffffff-ffff-fff9-0000-000000000007', 3, 'orders', 12, 4, 99, NULL, 417977867455515199);
INSERT INTO shelfmark.topic_partition VALUES (1799517833906016159, 'released', '00000000-0000-0008-ffff-fffffffffff8', 0, 'lost', 2, 1, 99, NULL, 31242848568835438);
ALTER TABLE ONLY shelfmark.broker_coordination
    ADD CONSTRAINT broker_coordination_pkey PRIMARY KEY (cluster_id, broker_id);
ALTER TABLE ONLY shelfmark.broker_heartbeat
    ADD CONSTRAINT broker_heartbeat_pkey PRIMARY KEY (cluster_id, broker_id);
ALTER TABLE ONLY shelfmark.catalogue_id
    ADD CONSTRAINT catalogue_id_pkey PRIMARY KEY (cluster_id);
ALTER TABLE ONLY shelfmark.cluster
    ADD CONSTRAINT cluster_pkey PRIMARY KEY (cluster_id);
ALTER TABLE ONLY shelfmark.epoch_highest_offset
    ADD CONSTRAINT epoch_highest_offset_pkey PRIMARY KEY (partition_id, leader_epoch);
ALTER TABLE ONLY shelfmark.import_claim
    ADD CONSTRAINT import_claim_pkey PRIMARY KEY (cluster_id);
ALTER TABLE ONLY shelfmark.import_position
    ADD CONSTRAINT import_position_pkey PRIMARY KEY (cluster_id, source);
ALTER TABLE ONLY shelfmark.import_progress
    ADD CONSTRAINT import_progress_pkey PRIMARY KEY (cluster_id, source, topic_id, partition);
ALTER TABLE ONLY shelfmark.schema_history
    ADD CONSTRAINT schema_history_pk PRIMARY KEY (installed_rank);
ALTER TABLE ONLY shelfmark.segment
    ADD CONSTRAINT segment_pkey PRIMARY KEY (partition_id, segment_id);
ALTER TABLE ONLY shelfmark.state_change_group
    ADD CONSTRAINT state_change_group_pkey PRIMARY KEY (partition_id, version);
ALTER TABLE ONLY shelfmark.state_change
    ADD CONSTRAINT state_change_pkey PRIMARY KEY (partition_id, version);
ALTER TABLE ONLY shelfmark.topic_partition
    ADD CONSTRAINT topic_partition_cluster_id_topic_id_partition_key UNIQUE (cluster_id, topic_id, partition);
ALTER TABLE ONLY shelfmark.topic_partition
    ADD CONSTRAINT topic_partition_pkey PRIMARY KEY (partition_id);
CREATE INDEX schema_history_s_idx ON shelfmark.schema_history USING btree (success);
CREATE INDEX segment_deleted ON shelfmark.segment USING btree (deleted_from, deleted_at) WHERE (deleted_at IS NOT NULL);
CREATE INDEX segment_deleted_start ON shelfmark.segment USING btree (partition_id, start_offset, segment_id) WHERE (deleted_at IS NOT NULL);
CREATE INDEX segment_finished_start ON shelfmark.segment USING btree (partition_id, start_offset) WHERE (state = 1);
CREATE INDEX segment_live_txn ON shelfmark.segment USING btree (partition_id, start_offset, segment_id) WHERE ((state = 1) AND (NOT txn_index_empty));
CREATE INDEX segment_unfinished_start ON shelfmark.segment USING btree (partition_id, start_offset) WHERE ((state <> 1) AND (deleted_at IS NULL));
CREATE INDEX segment_version ON shelfmark.segment USING btree (partition_id, version);
CREATE INDEX state_change_expiry ON shelfmark.state_change USING btree (expires_at);
CREATE INDEX state_change_group_expiry ON shelfmark.state_change_group USING btree (expires_at);
CREATE OR REPLACE VIEW shelfmark_audit.partitions AS
 SELECT q.cluster_id,
    q.topic,
    q.topic_id,
    q.partition,
    refused.version,
    refused.segments,
    refused.bytes,
    refused.start_offset,
    refused.end_offset,
    refused.copy_started,
    refused.copy_finished,
    refused.delete_started,
    refused.oldest,
    refused.newest,
    refused.changed_at,
    refused.deletion,
    (q.cluster_id = ANY (ARRAY( SELECT clusters.cluster_id
           FROM shelfmark_audit.clusters
          WHERE clusters.source_of_truth))) AS source_of_truth
   FROM (shelfmark.quarantined_partition q
     CROSS JOIN LATERAL shelfmark.refuse_quarantined(q.cluster_id, q.topic, q.partition) refused(version bigint, segments bigint, bytes bigint, start_offset bigint, end_offset bigint, copy_started bigint, copy_finished bigint, delete_started bigint, oldest timestamp with time zone, newest timestamp with time zone, changed_at timestamp with time zone, deletion text))
UNION ALL
 SELECT p.cluster_id,
    p.topic_name AS topic,
    shelfmark.textual_id(p.topic_id) AS topic_id,
    p.partition,
    p.version,
    count(*) FILTER (WHERE (m.state = 1)) AS segments,
    (COALESCE(sum((s.size_in_bytes)::bigint) FILTER (WHERE (m.state = 1)), (0)::numeric))::bigint AS bytes,
    min(s.start_offset) FILTER (WHERE (m.state = 1)) AS start_offset,
    max(s.end_offset) FILTER (WHERE (m.state = 1)) AS end_offset,
    count(*) FILTER (WHERE (m.state = 0)) AS copy_started,
    count(*) FILTER (WHERE (m.state = 1)) AS copy_finished,
    count(*) FILTER (WHERE (m.state = 2)) AS delete_started,
    shelfmark.time_of(min(s.max_timestamp_ms) FILTER (WHERE ((m.state = 1) AND (s.max_timestamp_ms >= 0)))) AS oldest,
    shelfmark.time_of(max(s.max_timestamp_ms) FILTER (WHERE ((m.state = 1) AND (s.max_timestamp_ms >= 0)))) AS newest,
    shelfmark.time_of(max(s.event_timestamp_ms)) AS changed_at,
    shelfmark.deletion_state(p.deletion) AS deletion,
    (p.cluster_id = ANY (ARRAY( SELECT clusters.cluster_id
           FROM shelfmark_audit.clusters
          WHERE clusters.source_of_truth))) AS source_of_truth
   FROM ((shelfmark.topic_partition p
     LEFT JOIN shelfmark.segment s ON (((s.partition_id = p.partition_id) AND (s.deleted_at IS NULL))))
     CROSS JOIN LATERAL ( SELECT
                CASE
                    WHEN ((p.deletion = 3) AND (s.state = ANY (ARRAY[0, 1]))) THEN (2)::smallint
                    ELSE s.state
                END AS state) m)
  WHERE ((p.cluster_id = ANY (ARRAY( SELECT clusters.cluster_id
           FROM shelfmark_audit.clusters
          WHERE clusters.source_of_truth))) OR shelfmark.allow_outdated(p.cluster_id))
  GROUP BY p.partition_id;
ALTER TABLE ONLY shelfmark.epoch_highest_offset
    ADD CONSTRAINT epoch_highest_offset_partition_id_fkey FOREIGN KEY (partition_id) REFERENCES shelfmark.topic_partition(partition_id);
