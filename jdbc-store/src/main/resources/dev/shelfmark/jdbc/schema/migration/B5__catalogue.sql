-- The tables of Shelfmark's catalogue, which holds the remote log segments of any number of Kafka clusters. The views for
-- audits are in R__audit_views.sql, and docs/guides/postgresql.md describes the privileges.
--
-- Do not run this file by hand, because 'shelfmark init' and 'shelfmark upgrade-schema' also record it in the table
-- schema_history. The B in its name makes it one of Flyway's baseline migrations: it takes an empty schema straight to
-- version 5, and is skipped in a schema that has a version already.
--
-- Keys. A partition is identified by its cluster, topic id and number. Other tables refer to it by a bigint, which keeps
-- the millions of segment rows and their indexes narrow. Cluster ids and topic names have the collation "C", so that they
-- are cheap to compare, and an upgrade of the operating system's locales cannot damage their indexes.
--
-- That bigint is called partition_id in every table, because a subquery that names a column which its own table lacks
-- would silently get the outer table's column. It consists of the time in microseconds and three random digits. We use no
-- sequence, because loading a dump or logical replication can leave a sequence behind, and ids would then collide.
--
-- Foreign keys. topic_partition has none to cluster, because every new partition would lock the same row. segment has none
-- either, since the check doubled the time of an import, and whoever inserts a segment holds the lock on its partition's
-- row anyway. The key of epoch_highest_offset is cheap, and prevents anyone from truncating topic_partition, or from
-- deleting a partition by hand that has ever had a finished segment.
--
-- Codes. segment.state and topic_partition.deletion hold Kafka's ids of the states, which the views spell out. A segment is
-- live while deleted_at is null. That time comes from the database's clock, because it decides when the row may be purged,
-- and the brokers' clocks differ.
--
-- Storage. The small tables are updated very often, but never in an indexed column. Their fillfactor leaves room in each
-- page, so that these updates touch no index (HOT), and they are vacuumed after a fixed number of changes. In contrast,
-- each update of a segment changes its indexed version, so that table is packed full. It can have tens of millions of
-- rows, and is therefore vacuumed when 2% of them have changed, instead of the usual 20%.

create table cluster (
  cluster_id text collate "C" primary key,
  state      text not null,
  revision   bigint not null check (revision > 0),
  changed_at timestamptz not null,
  changed_by text not null,
  note       text not null,
  condition  text
);
comment on table cluster is 'Whether the catalogue may speak for a Kafka cluster: importing, draining_to_ready, ready, draining_to_bridged, bridged or restoring. No row: unknown, not empty.';
comment on column cluster.condition is 'ordinary, registered_as_new, preparing_rollback, repair_unfinished, reconciled, restore_unfinished or replaced. Null in a row of version 1, whose note and revision say it.';

create table topic_partition (
  partition_id    bigint primary key
                  default (extract(epoch from clock_timestamp()) * 1000000)::bigint * 1000 + floor(random() * 1000)::bigint,
  cluster_id      text collate "C" not null,
  topic_id        uuid not null,
  partition       integer not null,
  topic_name      text collate "C" not null check (octet_length(topic_name) <= 1000),
  version         bigint not null check (version > 0),
  live_segments   bigint not null,
  max_offset_span bigint not null,
  deletion        smallint,
  stamp           bigint not null default 0,
  unique (cluster_id, topic_id, partition)
) with (
  fillfactor = 60,
  autovacuum_vacuum_scale_factor = 0,
  autovacuum_vacuum_threshold = 5000,
  autovacuum_analyze_scale_factor = 0,
  autovacuum_analyze_threshold = 5000
);
comment on column topic_partition.version is 'Raised by each change. The row is locked by the change that raises it, which puts writers in a line.';
comment on column topic_partition.live_segments is 'How many segments have deleted_at null.';
comment on column topic_partition.max_offset_span is 'The largest end_offset - start_offset ever: a segment that holds an offset starts at most so far below it.';
comment on column topic_partition.deletion is 'Deletion of the whole partition: null none, 0 marked, 1 started, 2 finished; 3 if every live segment counts as DELETE_SEGMENT_STARTED.';
comment on column topic_partition.stamp is 'A random number that the last commit chose; 0 if it chose none, as an import does.';

create table segment (
  partition_id        bigint not null,
  segment_id          uuid not null,
  start_offset        bigint not null,
  end_offset          bigint not null,
  max_timestamp_ms    bigint not null,
  event_timestamp_ms  bigint not null,
  version             bigint not null,
  finished_version    bigint not null,
  size_in_bytes       integer not null,
  broker_id           integer not null,
  state               smallint not null,
  txn_index_empty     boolean not null,
  leader_epochs       integer[] not null,
  epoch_start_offsets bigint[] not null,
  custom_metadata     bytea check (octet_length(custom_metadata) <= 65536),
  deleted_at          timestamptz,
  deleted_from        text collate "C",
  primary key (partition_id, segment_id),
  check ((deleted_at is null) = (deleted_from is null))
) with (
  autovacuum_vacuum_scale_factor = 0.02,
  autovacuum_analyze_scale_factor = 0.02
);
comment on column segment.version is 'The partition''s version that the last change of this row made.';
comment on column segment.finished_version is 'The partition''s version at which it first became copy finished, or 0.';
comment on column segment.state is '0 copy started, 1 copy finished, 2 delete started, 3 delete finished.';
comment on column segment.deleted_at is 'When it became delete finished, by the database''s clock; null while it is live.';
comment on column segment.deleted_from is 'The cluster id again, in deleted rows only: the purge of one cluster then never walks over the rows of another.';

-- These two find the segments that hold an offset, which start between offset - max_offset_span and offset. Finished
-- segments have their own index, so that a lookup never meets failed uploads. One index with the state as a third column
-- would be 50% larger, because PostgreSQL fills the pages of ascending entries only if a key has at most 16 bytes.
create index segment_finished_start on segment (partition_id, start_offset) where state = 1;
create index segment_unfinished_start on segment (partition_id, start_offset) where state <> 1 and deleted_at is null;
-- What changed since a version.
create index segment_version on segment (partition_id, version);
-- The next segments that may hold a transaction index; few segments do, so the index is small.
create index segment_live_txn on segment (partition_id, start_offset, segment_id) where state = 1 and not txn_index_empty;
-- Deleted segments in the order of a listing, for pages of bounded cost. Only deleted rows have an entry, so it costs one insertion in a
-- segment's life and stays as small as the retention of deleted rows keeps it.
create index segment_deleted_start on segment (partition_id, start_offset, segment_id) where deleted_at is not null;
-- What may be purged.
create index segment_deleted on segment (deleted_from, deleted_at) where deleted_at is not null;

create table epoch_highest_offset (
  partition_id   bigint not null references topic_partition,
  leader_epoch   integer not null,
  highest_offset bigint not null,
  version        bigint not null,
  primary key (partition_id, leader_epoch)
) with (
  fillfactor = 60,
  autovacuum_vacuum_scale_factor = 0,
  autovacuum_vacuum_threshold = 5000,
  autovacuum_analyze_scale_factor = 0,
  autovacuum_analyze_threshold = 5000
);
comment on table epoch_highest_offset is 'By leader epoch, the highest offset that ever reached copy finished. Outlives the segments.';
comment on column epoch_highest_offset.highest_offset is '-2 if it was withdrawn, because the partition''s last segment was deleted with its topic''s tiering.';
comment on column epoch_highest_offset.version is 'The partition''s version that raised it last.';

-- The next three tables record who is importing a cluster's metadata, and how far the import has come.
--
-- Every load updates the claim and locks the cluster's row in its own transaction. An importer therefore changes nothing
-- after it has lost its claim, or after the cluster has become ready. A row of import_progress is needed only until the
-- next checkpoint of its source, so that table stays small.

create table import_claim (
  cluster_id text collate "C" primary key,
  token      uuid not null,
  holder     text not null,
  until      timestamptz not null
);
comment on table import_claim is 'Who brings a cluster''s history in. Whoever finds it past until, by the database''s clock, may take it.';

create table import_checkpoint (
  cluster_id  text collate "C" not null,
  source      integer not null,
  source_id   text not null,
  next_offset bigint not null,
  primary key (cluster_id, source)
);
comment on table import_checkpoint is 'By partition of the metadata topic, the offset that the import goes on from.';

create table import_progress (
  cluster_id  text collate "C" not null,
  source      integer not null,
  topic_id    uuid not null,
  partition   integer not null,
  next_offset bigint not null,
  primary key (cluster_id, source, topic_id, partition)
);
comment on table import_progress is 'Partitions that are brought in further than their source''s checkpoint.';

-- Every few seconds, each broker reports here which revision of the cluster's row it acts on. A migration or a rollback
-- takes its next step only when all brokers have acknowledged the last one.

create table broker_heartbeat (
  cluster_id            text collate "C" not null,
  broker_id             integer not null,
  incarnation           text not null,
  beats                 bigint not null,
  mode                  text not null,
  version               text not null,
  acknowledged          text,
  acknowledged_revision bigint not null,
  lease_ms              bigint not null,
  at                    timestamptz not null,
  waiting_for           text not null,
  topic_manager         text not null default 'not_reported',
  primary key (cluster_id, broker_id),
  check ((acknowledged is null) = (acknowledged_revision = 0))
) with (
  fillfactor = 50,
  autovacuum_vacuum_scale_factor = 0,
  autovacuum_vacuum_threshold = 1000,
  autovacuum_analyze_scale_factor = 0,
  autovacuum_analyze_threshold = 1000
);
comment on table broker_heartbeat is 'The last heartbeat of each broker.';
comment on column broker_heartbeat.incarnation is 'Which start of the broker''s process.';
comment on column broker_heartbeat.beats is 'How many heartbeats since that start: a broker that lives raises it.';
comment on column broker_heartbeat.mode is 'bridge: the broker holds the short lease of a migration or a rollback. catalogue: it holds the long lease.';
comment on column broker_heartbeat.acknowledged_revision is 'The revision of the cluster''s row that the broker acts on, or 0.';
comment on column broker_heartbeat.lease_ms is 'For how long after it last read the cluster''s row it may go on acting on it.';
comment on column broker_heartbeat.at is 'When it was written, by the database''s clock as the broker knows it.';
comment on column broker_heartbeat.topic_manager is 'During a migration or a rollback: whether Kafka''s own metadata manager runs on the broker, or could start.';

-- The history has an entry for each change of a segment or of a partition's deletion.
--
-- The statement that makes a change also inserts its entry, which is never updated. A foreign key to topic_partition would
-- double the cost of an entry. expires_at is fixed when the entry is written, so that any broker can purge it without
-- knowing its cluster's settings. Both recorded_at and expires_at come from the database's clock.

create table state_change (
  partition_id       bigint not null,
  version            bigint not null,
  recorded_at        timestamptz not null,
  expires_at         timestamptz not null,
  event_timestamp_ms bigint not null,
  segment_id         uuid,
  broker_id          integer not null,
  from_state         smallint,
  to_state           smallint not null,
  reason             text,
  primary key (partition_id, version)
) with (
  autovacuum_vacuum_scale_factor = 0.02,
  autovacuum_analyze_scale_factor = 0.02
);
comment on table state_change is 'The history of state changes. Holds what brokers committed while history.retention.ms was not 0; nothing that was imported.';
comment on column state_change.version is 'The partition''s version that the change made. Versions order the changes.';
comment on column state_change.expires_at is 'From when on nobody is shown the row, and any broker may remove it.';
comment on column state_change.segment_id is 'The segment, or null for a change of the deletion of the whole partition.';
comment on column state_change.from_state is 'Of a segment: as segment.state, null for one that was not there. Of a partition: as topic_partition.deletion, null for none.';
comment on column state_change.reason is 'Why a broker deleted the segment: EXPIRATION (retention or delete-records), TOPIC_DELETION, or null.';

-- What may be purged.
create index state_change_expiry on state_change (expires_at);

-- A commit with several changes stores them in one row of this table instead, which takes a third of the disk space and a
-- sixth less time. The commits of a partition never interleave, so sorting the rows by version also sorts their changes.

create table state_change_group (
  partition_id        bigint not null,
  version             bigint not null,
  recorded_at         timestamptz not null,
  expires_at          timestamptz not null,
  versions            bigint[] not null,
  event_timestamps_ms bigint[] not null,
  segment_ids         uuid[] not null,
  broker_ids          integer[] not null,
  from_states         smallint[] not null,
  to_states           smallint[] not null,
  reasons             text[],
  primary key (partition_id, version)
) with (
  autovacuum_vacuum_scale_factor = 0.02,
  autovacuum_analyze_scale_factor = 0.02
);
comment on table state_change_group is 'Of the history, commits of several changes. Each array has one element a change, as the columns of state_change.';
comment on column state_change_group.version is 'The version that the last of the changes made.';

-- Compressing them would take longer than all else that the row costs, and ids hardly shrink.
alter table state_change_group
  alter column versions set storage external,
  alter column event_timestamps_ms set storage external,
  alter column segment_ids set storage external,
  alter column broker_ids set storage external,
  alter column from_states set storage external,
  alter column to_states set storage external;

-- What may be purged.
create index state_change_group_expiry on state_change_group (expires_at);

-- Brokers may not delete from the history's tables, and purge through these views instead. To lock a row, a role needs the
-- privilege to update some column. That is what "lockable" is for: PostgreSQL cannot actually update a computed column.
-- "is true" keeps the planner from reading all expired rows by their index when the purge deletes a few by their keys.
create view expired_state_change as
select partition_id, version, expires_at, true as lockable from state_change where (expires_at <= now()) is true;

create view expired_state_change_group as
select partition_id, version, expires_at, true as lockable from state_change_group where (expires_at <= now()) is true;

-- The last two tables let brokers notice that the database has gone back in time, or is a different one. A broker raises
-- its counter after it has committed something, and remembers what it has seen in a file.

create table catalogue_id (
  cluster_id              text collate "C" primary key,
  id                      text not null,
  replaces                text not null,
  fence_revision          bigint not null default 0,
  fence_topic_ids         uuid[],
  fence_partitions        integer[],
  fence_topic_names       text[],
  fence_causes            text[],
  fence_required_versions bigint[]
);
comment on table catalogue_id is 'A random id of each cluster''s catalogue. A backup has the same.';
comment on column catalogue_id.replaces is 'The ids of catalogues in whose place an operator accepted this one, a space between them.';
comment on column catalogue_id.fence_revision is 'Rises with each change of the fence. Brokers acknowledge it.';
comment on column catalogue_id.fence_topic_ids is 'The partitions that are under repair. Each fence array has one element a partition.';
comment on column catalogue_id.fence_partitions is 'As broker_progress.quarantine_partitions.';
comment on column catalogue_id.fence_topic_names is 'As broker_progress.quarantine_topic_names.';
comment on column catalogue_id.fence_causes is 'As broker_progress.quarantine_causes.';
comment on column catalogue_id.fence_required_versions is 'As broker_progress.quarantine_required_versions.';

create table broker_progress (
  cluster_id                   text collate "C" not null,
  broker_id                    integer not null,
  counter                      bigint not null default 0,
  status_catalogue_id          text not null default '',
  mark_number                  bigint not null default 0,
  closure_kind                 text,
  closure_catalogue_id         text,
  closure_seen_ids             text[],
  closure_reason               text,
  quarantine_topic_ids         uuid[],
  quarantine_partitions        integer[],
  quarantine_topic_names       text[],
  quarantine_causes            text[],
  quarantine_required_versions bigint[],
  quarantine_omitted           integer not null default 0,
  acknowledged_fence           bigint not null default 0,
  registration_state           text not null default 'none',
  registered_process           text not null default '',
  directory_id                 text not null default '',
  asking_process               text not null default '',
  refusal_process              text,
  refusal_at                   timestamptz,
  refusal_kind                 text,
  refusal_catalogue_id         text,
  refusal_seen_ids             text[],
  refusal_reason               text,
  primary key (cluster_id, broker_id),
  check (num_nulls(closure_kind, closure_catalogue_id, closure_reason) in (0, 3)),
  check (num_nulls(refusal_process, refusal_at, refusal_kind, refusal_catalogue_id, refusal_reason) in (0, 5))
) with (
  fillfactor = 50,
  autovacuum_vacuum_scale_factor = 0,
  autovacuum_vacuum_threshold = 1000,
  autovacuum_analyze_scale_factor = 0,
  autovacuum_analyze_threshold = 1000
);
comment on column broker_progress.counter is 'Raised by the broker after it committed something. Never falls, unless the database went back.';
comment on column broker_progress.status_catalogue_id is 'The catalogue that the status is about.';
comment on column broker_progress.mark_number is 'Rises at least once a minute while the broker works.';
comment on column broker_progress.closure_kind is 'Why the broker has closed the whole cluster; null if it has not.';
comment on column broker_progress.closure_catalogue_id is 'The catalogue that it refuses.';
comment on column broker_progress.closure_seen_ids is 'The catalogues that it has worked with before.';
comment on column broker_progress.closure_reason is 'What it found, for people.';
comment on column broker_progress.quarantine_topic_ids is 'The partitions that it refuses. Each quarantine array has one element a quarantine.';
comment on column broker_progress.quarantine_partitions is 'The numbers of the partitions.';
comment on column broker_progress.quarantine_topic_names is 'For people; empty if unknown.';
comment on column broker_progress.quarantine_causes is 'rolled_back, unproved, under_repair or damaged.';
comment on column broker_progress.quarantine_required_versions is 'The version of the partition that ends the quarantine.';
comment on column broker_progress.quarantine_omitted is 'How many further quarantines there are.';
comment on column broker_progress.acknowledged_fence is 'The catalogue_id.fence_revision whose partitions it refuses too.';
comment on column broker_progress.registration_state is 'Whether a process works as the broker: none, running or stopped.';
comment on column broker_progress.registered_process is 'That process and its host, while it is running.';
comment on column broker_progress.directory_id is 'A random id of the directory in which the last process kept its checkpoints.';
comment on column broker_progress.asking_process is 'Who asks whether that process is still running. The process removes it.';
comment on column broker_progress.refusal_process is 'A process with this broker id that stays closed; null for none.';
comment on column broker_progress.refusal_at is 'When it last said so, by the database''s clock as the process knows it.';
comment on column broker_progress.refusal_kind is 'Why it stays closed.';
comment on column broker_progress.refusal_catalogue_id is 'The catalogue that it refuses.';
comment on column broker_progress.refusal_seen_ids is 'The catalogues that it has worked with before.';
comment on column broker_progress.refusal_reason is 'What it found, for people.';
