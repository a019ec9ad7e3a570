-- The tables of Shelfmark's catalogue, which holds the remote log segments of any number of Kafka clusters. The views for
-- audits are in R__audit_views.sql. docs/guides/concepts.md explains the terms, and docs/guides/postgresql.md the privileges.
--
-- Do not run this file by hand, because 'shelfmark init' and 'shelfmark upgrade-schema' also record it, with its checksum, in
-- the table schema_history. It is the first migration. The numbers below 6 belong to schemas that were never published.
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
  condition  text not null
);
comment on table cluster is 'The state of each Kafka cluster, which tells its brokers where the source of truth is. Brokers of a cluster without a row pause tiered storage.';
comment on column cluster.state is 'importing, draining_to_ready, ready, draining_to_bridged, bridged or recovering.';
comment on column cluster.revision is 'Rises by one with each change of this row. Brokers acknowledge it in their heartbeats.';
comment on column cluster.note is 'The reason for the last change, for people to read.';
comment on column cluster.condition is 'What the commands need to know besides the state: ordinary, registered_as_new, preparing_rollback, recovery_unfinished, recovered, restore_unfinished or replaced (by a restored cluster).';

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
comment on table topic_partition is 'The partition summary of each tiered partition. Its highest offsets are in epoch_highest_offset.';
comment on column topic_partition.partition_id is 'The key by which the other tables refer to the partition. Kafka''s number is in the column partition.';
comment on column topic_partition.version is 'Rises with each change of the partition. A commit locks this row, and succeeds only if the version is still the one that its writer has read.';
comment on column topic_partition.live_segments is 'The number of segments whose deleted_at is null.';
comment on column topic_partition.max_offset_span is 'The largest end_offset - start_offset that a segment has ever had, which limits how far back a lookup has to search.';
comment on column topic_partition.deletion is 'The deletion of the whole partition: null for none, or Kafka''s 0 marked, 1 started and 2 finished. 3 is the deletion mark, which makes every live segment count as DELETE_SEGMENT_STARTED.';
comment on column topic_partition.stamp is 'A random number from the last commit, which tells two commits with the same version apart after a failover. An import leaves it at 0.';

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
comment on table segment is 'One row for each tiered segment, with the fields of Kafka''s RemoteLogSegmentMetadata. The row of a deleted segment stays until it is purged.';
comment on column segment.end_offset is 'The segment''s last offset, inclusive.';
comment on column segment.event_timestamp_ms is 'The time of the last change, by the clock of the broker that made it.';
comment on column segment.version is 'The partition''s version after the last change of this row.';
comment on column segment.finished_version is 'The partition''s version at which the upload finished, or 0 if it never did.';
comment on column segment.broker_id is 'The broker that made the last change; negative if a repair made it.';
comment on column segment.state is '0 COPY_SEGMENT_STARTED, 1 COPY_SEGMENT_FINISHED, 2 DELETE_SEGMENT_STARTED or 3 DELETE_SEGMENT_FINISHED.';
comment on column segment.epoch_start_offsets is 'The first offset of each element of leader_epochs.';
comment on column segment.custom_metadata is 'What the storage plugin has asked Kafka to remember about the segment.';
comment on column segment.deleted_at is 'When the deletion finished, by the database''s clock; null while the segment is live.';
comment on column segment.deleted_from is 'The cluster''s id, in deleted rows only, so that the purge of one cluster never has to skip the rows of another.';

-- These two find the segments that hold an offset, which start between offset - max_offset_span and offset. Finished
-- segments have their own index, so that a lookup never meets failed uploads. One index with the state as a third column
-- would be 50% larger, because PostgreSQL fills the pages of ascending entries only if a key has at most 16 bytes.
create index segment_finished_start on segment (partition_id, start_offset) where state = 1;
create index segment_unfinished_start on segment (partition_id, start_offset) where state <> 1 and deleted_at is null;
-- Finds what has changed since a version.
create index segment_version on segment (partition_id, version);
-- Finds the next segments that may have a transaction index. Few segments do, so the index is small.
create index segment_live_txn on segment (partition_id, start_offset, segment_id) where state = 1 and not txn_index_empty;
-- Lists deleted segments page by page. Only deleted rows have an entry, so the purge keeps this index small.
create index segment_deleted_start on segment (partition_id, start_offset, segment_id) where deleted_at is not null;
-- Finds what may be purged.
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
comment on table epoch_highest_offset is 'The highest offset that has been tiered in each leader epoch of a partition. It stays when retention deletes the segment.';
comment on column epoch_highest_offset.highest_offset is '-2 if the offset was withdrawn, because the topic was deleted or its tiering was turned off.';
comment on column epoch_highest_offset.version is 'The partition''s version after the last change of this row.';

-- The next three tables record who is importing a cluster's metadata, and how far the import has come.
--
-- Every load updates the claim and locks the cluster's row in its own transaction. An importer therefore changes nothing
-- after it has lost its claim, or after the cluster has become ready. A row of import_progress is needed only until the
-- position of its source has reached it, so that table stays small.

create table import_claim (
  cluster_id text collate "C" primary key,
  token      uuid not null,
  holder     text not null,
  until      timestamptz not null
);
comment on table import_claim is 'The claim, a lock that lets only one command at a time import or recover a cluster''s catalogue.';
comment on column import_claim.token is 'A random id, by which the command recognises its own claim.';
comment on column import_claim.holder is 'Who runs that command, for people to read.';
comment on column import_claim.until is 'When another command may take the claim, by the database''s clock. The holder keeps renewing it.';

create table import_position (
  cluster_id  text collate "C" not null,
  source      integer not null,
  source_id   text not null,
  next_offset bigint not null,
  primary key (cluster_id, source)
);
comment on table import_position is 'The offset from which an import continues, for each partition of the metadata topic.';
comment on column import_position.source is 'The partition of the metadata topic.';
comment on column import_position.source_id is 'The metadata topic''s id, which shows whether the topic has been replaced.';

create table import_progress (
  cluster_id  text collate "C" not null,
  source      integer not null,
  topic_id    uuid not null,
  partition   integer not null,
  next_offset bigint not null,
  primary key (cluster_id, source, topic_id, partition)
);
comment on table import_progress is 'The tiered partitions that have been imported beyond import_position, so that an interrupted import applies nothing twice.';
comment on column import_progress.source is 'The partition of the metadata topic that has the tiered partition''s records.';
comment on column import_progress.next_offset is 'The offset in that source below which the tiered partition has been imported.';

-- Every few seconds, each broker reports here which revision of the cluster's state it follows. A migration or a rollback
-- takes its next step only when all brokers have acknowledged the last one.

create table broker_heartbeat (
  cluster_id            text collate "C" not null,
  broker_id             integer not null,
  process               text not null,
  beats                 bigint not null,
  mode                  text not null,
  plugin_version        text not null,
  acknowledged_state    text,
  acknowledged_revision bigint not null,
  lease_ms              bigint not null,
  written_at            timestamptz not null,
  waiting_for           text not null,
  topic_manager         text not null,
  primary key (cluster_id, broker_id),
  check ((acknowledged_state is null) = (acknowledged_revision = 0))
) with (
  fillfactor = 50,
  autovacuum_vacuum_scale_factor = 0,
  autovacuum_vacuum_threshold = 1000,
  autovacuum_analyze_scale_factor = 0,
  autovacuum_analyze_threshold = 1000
);
comment on table broker_heartbeat is 'The last heartbeat of each broker, as ''shelfmark state --brokers'' shows it.';
comment on column broker_heartbeat.process is 'Identifies one start of the broker''s process, and names its host.';
comment on column broker_heartbeat.beats is 'The number of heartbeats since that start. If it rises, the broker is running.';
comment on column broker_heartbeat.mode is 'bridge while the broker has the short lease, during a migration and during or after a rollback; otherwise catalogue.';
comment on column broker_heartbeat.acknowledged_state is 'The cluster''s state that the broker follows, having finished the writes that it began under earlier states; null at first.';
comment on column broker_heartbeat.acknowledged_revision is 'The cluster.revision of that state, or 0.';
comment on column broker_heartbeat.lease_ms is 'How long the broker may rely on the cluster''s state after reading it.';
comment on column broker_heartbeat.written_at is 'By the database''s clock, as far as the broker knows it.';
comment on column broker_heartbeat.waiting_for is 'The first line says what keeps the broker from acknowledging a later revision. Each further line describes a safeguard that is off.';
comment on column broker_heartbeat.topic_manager is 'During a migration or a rollback: whether Kafka''s own manager runs on the broker, or could start.';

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
comment on table state_change is 'The history, for commits with a single change. An import adds nothing to it, nor does a broker whose history.retention.ms is 0.';
comment on column state_change.version is 'The partition''s version after the change, which puts the changes in order.';
comment on column state_change.expires_at is 'From this time on, the entry is hidden, and any broker may purge it.';
comment on column state_change.segment_id is 'The segment, or null for a step in the deletion of the whole partition.';
comment on column state_change.from_state is 'A code of segment.state, or of topic_partition.deletion if segment_id is null. It is null for the first change.';
comment on column state_change.reason is 'Why a broker made the change, such as EXPIRATION (retention or delete-records) or TOPIC_DELETION; often null.';

-- Finds what may be purged.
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
comment on table state_change_group is 'The history, for commits with several changes. Each array has one element for each change, and corresponds to a column of state_change.';
comment on column state_change_group.version is 'The partition''s version after the last of the changes.';

-- Compressing the arrays would take longer than everything else that the row costs, and ids hardly shrink.
alter table state_change_group
  alter column versions set storage external,
  alter column event_timestamps_ms set storage external,
  alter column segment_ids set storage external,
  alter column broker_ids set storage external,
  alter column from_states set storage external,
  alter column to_states set storage external;

-- Finds what may be purged.
create index state_change_group_expiry on state_change_group (expires_at);

-- Brokers may not delete from the history's tables, and purge through these views instead. To lock a row, a role needs the
-- privilege to update some column. That is what "lockable" is for: PostgreSQL cannot actually update a computed column.
-- "is true" keeps the planner from reading all expired rows by their index when the purge deletes a few by their keys.
create view expired_state_change as
select partition_id, version, expires_at, true as lockable from state_change where (expires_at <= now()) is true;
comment on view expired_state_change is 'Lets brokers purge the expired rows of state_change, but no others.';

create view expired_state_change_group as
select partition_id, version, expires_at, true as lockable from state_change_group where (expires_at <= now()) is true;
comment on view expired_state_change_group is 'Lets brokers purge the expired rows of state_change_group, but no others.';

-- The last two tables hold the coordination state, which brokers and commands exchange. It also lets a broker notice that
-- the database is a different one, or that the broker's own disks are an old copy.

create table catalogue_id (
  cluster_id                    text collate "C" primary key,
  id                            text not null,
  replaces                      text not null,
  repair_lock_revision          bigint not null default 0,
  repair_lock_topic_ids         uuid[],
  repair_lock_partitions        integer[],
  repair_lock_topic_names       text[],
  repair_lock_causes            text[],
  repair_lock_required_versions bigint[]
);
comment on table catalogue_id is 'The id of each cluster''s catalogue, and its repair lock.';
comment on column catalogue_id.id is 'A random id, which brokers remember in their checkpoints. A backup has the same id, whereas a recovery chooses a new one.';
comment on column catalogue_id.replaces is 'The ids of the catalogues that a recovery has replaced with this one, separated by spaces.';
comment on column catalogue_id.repair_lock_revision is 'Rises with each change of the repair lock. Brokers acknowledge it in broker_coordination.';
comment on column catalogue_id.repair_lock_topic_ids is 'The partitions that are being repaired. The repair_lock arrays have one element for each, like the quarantine arrays of broker_coordination.';

create table broker_coordination (
  cluster_id                   text collate "C" not null,
  broker_id                    integer not null,
  counter                      bigint not null default 0,
  status_catalogue_id          text not null default '',
  beat                         bigint not null default 0,
  pause_kind                   text,
  pause_catalogue_id           text,
  pause_seen_ids               text[],
  pause_reason                 text,
  quarantine_topic_ids         uuid[],
  quarantine_partitions        integer[],
  quarantine_topic_names       text[],
  quarantine_causes            text[],
  quarantine_required_versions bigint[],
  quarantine_omitted           integer not null default 0,
  acknowledged_repair_lock     bigint not null default 0,
  registration_state           text not null default 'none',
  registered_process           text not null default '',
  directory_id                 text not null default '',
  asked_by                     text not null default '',
  refusal_process              text,
  refusal_at                   timestamptz,
  refusal_kind                 text,
  refusal_catalogue_id         text,
  refusal_seen_ids             text[],
  refusal_reason               text,
  primary key (cluster_id, broker_id),
  check (num_nulls(pause_kind, pause_catalogue_id, pause_reason) in (0, 3)),
  check (num_nulls(refusal_process, refusal_at, refusal_kind, refusal_catalogue_id, refusal_reason) in (0, 5))
) with (
  fillfactor = 50,
  autovacuum_vacuum_scale_factor = 0,
  autovacuum_vacuum_threshold = 1000,
  autovacuum_analyze_scale_factor = 0,
  autovacuum_analyze_threshold = 1000
);
comment on table broker_coordination is 'What each broker tells the other brokers and the commands: its pause, quarantines, registration and refusal.';
comment on column broker_coordination.counter is 'The broker raises this after it has committed something, and also saves it in its checkpoint. A checkpoint with a lower number is from an old copy of the disks.';
comment on column broker_coordination.status_catalogue_id is 'The catalogue to which beat, the pause and the quarantines apply. They are ignored once the catalogue has a new id.';
comment on column broker_coordination.beat is 'Rises at least once a minute while the broker is running.';
comment on column broker_coordination.pause_kind is 'Why the broker has paused tiered storage in the whole cluster, such as older_catalogue; null if it has not.';
comment on column broker_coordination.pause_catalogue_id is 'The catalogue that the broker refuses.';
comment on column broker_coordination.pause_seen_ids is 'The catalogues that the broker has used before.';
comment on column broker_coordination.pause_reason is 'What the broker expected and found, for people to read.';
comment on column broker_coordination.quarantine_topic_ids is 'The partitions that the broker has quarantined. The quarantine arrays have one element for each.';
comment on column broker_coordination.quarantine_topic_names is 'For people to read; empty if the name is unknown.';
comment on column broker_coordination.quarantine_causes is 'lost_commits, under_repair or damaged.';
comment on column broker_coordination.quarantine_required_versions is 'The partition''s version at which the quarantine ends.';
comment on column broker_coordination.quarantine_omitted is 'The number of further quarantines, which did not fit into the arrays.';
comment on column broker_coordination.acknowledged_repair_lock is 'The catalogue_id.repair_lock_revision that the broker obeys.';
comment on column broker_coordination.registration_state is 'Whether a process is registered as this broker: none, running or stopped.';
comment on column broker_coordination.registered_process is 'That process and its host, while it is running.';
comment on column broker_coordination.directory_id is 'A random id of the directory in which the last process kept its checkpoint.';
comment on column broker_coordination.asked_by is 'Another process that wants to be this broker. The registered process clears the column to show that it is still running.';
comment on column broker_coordination.refusal_process is 'A process with this broker''s id that has paused tiered storage for itself alone; null if there is none.';
comment on column broker_coordination.refusal_at is 'When that process last renewed its refusal, by the database''s clock.';
comment on column broker_coordination.refusal_kind is 'Why the process refuses the catalogue, such as duplicate_broker. The other refusal columns are like those of the pause.';
