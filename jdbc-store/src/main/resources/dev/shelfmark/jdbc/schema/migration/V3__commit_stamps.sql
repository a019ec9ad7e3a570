-- Schema version 3: each commit leaves a random stamp in its partition's head.
--
-- After a failover has lost commits, other commits can reach the same version. The stamp tells the two states apart, so a
-- broker neither trusts its cache nor commits on a state that it has not read. With a constant default, no row is rewritten.

alter table topic_partition add column stamp bigint not null default 0;
comment on column topic_partition.stamp is 'A random number that the last commit chose; 0 if it chose none, as an import does.';

comment on column broker_heartbeat.at is 'When it was written, by the database''s clock as the broker knows it.';
comment on column broker_progress.refusal_at is 'When it last said so, by the database''s clock as the process knows it.';
comment on column broker_progress.mark_number is 'Rises at least once a minute while the broker works. Nothing needs the other mark, round and doubt columns any more.';
comment on column topic_partition.deletion is 'Deletion of the whole partition: null none, 0 marked, 1 started, 2 finished; 3 if every live segment counts as DELETE_SEGMENT_STARTED.';
comment on column cluster.condition is
  'ordinary, registered_as_new, preparing_rollback, repair_unfinished, reconciled, restore_unfinished or replaced. Null in a row of version 1, whose note and revision say it.';
