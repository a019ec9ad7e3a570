-- Schema version 2: what brokers and the command tell each other gets typed columns.
--
-- There is no new table, so the privileges that were granted for version 1 are enough. Tables are altered in the order in
-- which a broker's poll locks them. An array is null instead of empty. Kinds, causes and states are words in lower case.

-- The fence of a repair. Brokers may not update this table.
alter table catalogue_id
  add column fence_revision          bigint not null default 0,
  add column fence_topic_ids         uuid[],
  add column fence_partitions        integer[],
  add column fence_topic_names       text[],
  add column fence_causes            text[],
  add column fence_required_versions bigint[],
  add column fence_seen_versions     bigint[],
  add column fence_found_versions    bigint[];
comment on column catalogue_id.fence_revision is 'Rises with each change of the fence. Brokers acknowledge it.';
comment on column catalogue_id.fence_topic_ids is 'The partitions that are under repair. Each fence array has one element a partition.';
comment on column catalogue_id.fence_partitions is 'As broker_progress.quarantine_partitions.';
comment on column catalogue_id.fence_topic_names is 'As broker_progress.quarantine_topic_names.';
comment on column catalogue_id.fence_causes is 'As broker_progress.quarantine_causes.';
comment on column catalogue_id.fence_required_versions is 'As broker_progress.quarantine_required_versions.';
comment on column catalogue_id.fence_seen_versions is 'As broker_progress.quarantine_seen_versions.';
comment on column catalogue_id.fence_found_versions is 'As broker_progress.quarantine_found_versions.';

-- The texts of version 1 count until the next write replaces them. Their new names make every statement of version 1 fail.
-- That is how a running broker notices the upgrade, and how one of release 0.1.0 that was overlooked closes.
alter table broker_progress rename column regressed_id to v1_regressed_id;
alter table broker_progress rename column seen_ids to v1_seen_ids;
alter table broker_progress rename column reason to v1_reason;
alter table broker_progress rename column process to v1_process;
alter table broker_progress rename column asked_by to v1_asked_by;
alter table broker_progress
  alter column v1_regressed_id drop not null, alter column v1_regressed_id drop default,
  alter column v1_seen_ids drop not null, alter column v1_seen_ids drop default,
  alter column v1_reason drop not null, alter column v1_reason drop default,
  alter column v1_process drop not null, alter column v1_process drop default,
  alter column v1_asked_by drop not null, alter column v1_asked_by drop default;
comment on column broker_progress.v1_regressed_id is 'Unless null, the status is still in this column, v1_seen_ids and v1_reason.';
comment on column broker_progress.v1_process is 'Unless null, the registration is still in this column and v1_asked_by.';

-- The status, which only the broker writes, together with its counter.
alter table broker_progress
  add column status_catalogue_id          text not null default '',
  add column mark_process                 text not null default '',
  add column mark_number                  bigint not null default 0,
  add column mark_server_id               text not null default '',
  add column mark_server_synchronous      boolean not null default true,
  add column closure_kind                 text,
  add column closure_catalogue_id         text,
  add column closure_seen_ids             text[],
  add column closure_reason               text,
  add column round_number                 bigint not null default 0,
  add column round_server_id              text not null default '',
  add column round_suspicion              text not null default 'none',
  add column round_awaited_brokers        integer[],
  add column round_memory_complete        boolean not null default false,
  add column round_pending_commits        integer not null default 0,
  add column round_concluded              boolean not null default true,
  add column doubt_round                  bigint not null default 0,
  add column doubt_missing_brokers        integer[],
  add column quarantine_topic_ids         uuid[],
  add column quarantine_partitions        integer[],
  add column quarantine_topic_names       text[],
  add column quarantine_causes            text[],
  add column quarantine_required_versions bigint[],
  add column quarantine_seen_versions     bigint[],
  add column quarantine_found_versions    bigint[],
  add column quarantine_omitted           integer not null default 0,
  add column acknowledged_fence           bigint not null default 0,
  add check (num_nulls(closure_kind, closure_catalogue_id, closure_reason) in (0, 3));
comment on column broker_progress.status_catalogue_id is 'The catalogue that the status is about.';
comment on column broker_progress.mark_process is 'The process that wrote the last mark.';
comment on column broker_progress.mark_number is 'A database that has this mark has all commits that the process finished before it.';
comment on column broker_progress.mark_server_id is 'The server that the process was working with. After a failover it is not this one.';
comment on column broker_progress.mark_server_synchronous is 'Whether that server waited for a standby before it acknowledged a commit.';
comment on column broker_progress.closure_kind is 'Why the broker has closed the whole cluster; null if it has not.';
comment on column broker_progress.closure_catalogue_id is 'The catalogue that it refuses.';
comment on column broker_progress.closure_seen_ids is 'The catalogues that it has worked with before.';
comment on column broker_progress.closure_reason is 'What it found, for people.';
comment on column broker_progress.round_number is 'The last healing round that the broker took part in, or 0.';
comment on column broker_progress.round_server_id is 'The server on which that round took place.';
comment on column broker_progress.round_suspicion is 'What it held against the database: none, lost_commits or lost_round.';
comment on column broker_progress.round_awaited_brokers is 'The brokers that it had seen at work.';
comment on column broker_progress.round_memory_complete is 'Whether it remembered all of its commits that may be lost.';
comment on column broker_progress.round_pending_commits is 'How many of them it has yet to find, or to write again.';
comment on column broker_progress.round_concluded is 'Whether the round has ended for this broker.';
comment on column broker_progress.doubt_round is 'The last round that left partitions unproved, or 0.';
comment on column broker_progress.doubt_missing_brokers is 'The brokers whose commits that round ended without.';
comment on column broker_progress.quarantine_topic_ids is 'The partitions that it refuses. Each quarantine array has one element a quarantine.';
comment on column broker_progress.quarantine_partitions is 'The numbers of the partitions.';
comment on column broker_progress.quarantine_topic_names is 'For people; empty if unknown.';
comment on column broker_progress.quarantine_causes is 'rolled_back, unproved, under_repair or damaged.';
comment on column broker_progress.quarantine_required_versions is 'The version of the partition that ends the quarantine.';
comment on column broker_progress.quarantine_seen_versions is 'Of a partition that was rolled back: the highest version seen. Else 0.';
comment on column broker_progress.quarantine_found_versions is 'Of a partition that was rolled back: the version found afterwards. Else 0.';
comment on column broker_progress.quarantine_omitted is 'How many further quarantines there are.';
comment on column broker_progress.acknowledged_fence is 'The catalogue_id.fence_revision whose partitions it refuses too.';

-- The registration, which other processes write too.
alter table broker_progress
  add column registration_state   text not null default 'none',
  add column registered_process   text not null default '',
  add column directory_id         text not null default '',
  add column asking_process       text not null default '',
  add column refusal_process      text,
  add column refusal_at           timestamptz,
  add column refusal_kind         text,
  add column refusal_catalogue_id text,
  add column refusal_seen_ids     text[],
  add column refusal_reason       text,
  add check (num_nulls(refusal_process, refusal_at, refusal_kind, refusal_catalogue_id, refusal_reason) in (0, 5));
comment on column broker_progress.registration_state is 'Whether a process works as the broker: none, running or stopped.';
comment on column broker_progress.registered_process is 'That process and its host, while it is running.';
comment on column broker_progress.directory_id is 'A random id of the directory in which the last process kept its checkpoints.';
comment on column broker_progress.asking_process is 'Who asks whether that process is still running. The process removes it.';
comment on column broker_progress.refusal_process is 'A process with this broker id that stays closed; null for none.';
comment on column broker_progress.refusal_at is 'When it last said so, by its own clock.';
comment on column broker_progress.refusal_kind is 'Why it stays closed.';
comment on column broker_progress.refusal_catalogue_id is 'The catalogue that it refuses.';
comment on column broker_progress.refusal_seen_ids is 'The catalogues that it has worked with before.';
comment on column broker_progress.refusal_reason is 'What it found, for people.';

alter table broker_heartbeat add column topic_manager text not null default 'not_reported';
comment on column broker_heartbeat.topic_manager is
  'In bridge mode: whether Kafka''s own metadata manager runs on the broker, or could start.';

alter table cluster add column condition text;
comment on column cluster.condition is
  'ordinary, registered_as_new, repair_unfinished, reconciled, restore_unfinished or replaced. Null in a row of version 1, whose note and revision say it.';

comment on column epoch_highest_offset.highest_offset is '-2 if it was withdrawn, because the partition''s last segment was deleted with its topic''s tiering.';
