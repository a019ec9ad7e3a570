-- Schema version 4: drops the columns that only releases before 0.3.0 used. docs/reference/schema.sql shows the result.
--
-- Release 0.3.0 still names some of them in its statements, so 'shelfmark upgrade-schema' waits until no such broker runs.
-- The tables are altered in the order in which a broker's poll locks them.

alter table catalogue_id
  drop column fence_seen_versions,
  drop column fence_found_versions;

alter table broker_progress
  drop column v1_regressed_id,
  drop column v1_seen_ids,
  drop column v1_reason,
  drop column v1_process,
  drop column v1_asked_by,
  drop column mark_process,
  drop column mark_server_id,
  drop column mark_server_synchronous,
  drop column round_number,
  drop column round_server_id,
  drop column round_suspicion,
  drop column round_awaited_brokers,
  drop column round_memory_complete,
  drop column round_pending_commits,
  drop column round_concluded,
  drop column doubt_round,
  drop column doubt_missing_brokers,
  drop column quarantine_seen_versions,
  drop column quarantine_found_versions;

comment on column broker_progress.mark_number is 'Rises at least once a minute while the broker works.';
comment on column broker_heartbeat.mode is 'bridge: the broker holds the short lease of a migration or a rollback. catalogue: it holds the long lease.';
comment on column broker_heartbeat.topic_manager is 'During a migration or a rollback: whether Kafka''s own metadata manager runs on the broker, or could start.';
