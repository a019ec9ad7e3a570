-- Schema version 5: brokers can only add to the history, and remove the entries that have expired.
--
-- Brokers of release 0.5.0 demand the privileges that are revoked here, so 'shelfmark upgrade-schema' waits until none runs.

-- Brokers purge through these views, which reach the tables with the owner's privileges. To lock a row, a role needs the
-- privilege to update some column. That is what "lockable" is for: PostgreSQL cannot actually update a computed column.
-- "is true" keeps the planner from reading all expired rows by their index when the purge deletes a few by their keys.
create view expired_state_change as
select partition_id, version, expires_at, true as lockable from state_change where (expires_at <= now()) is true;

create view expired_state_change_group as
select partition_id, version, expires_at, true as lockable from state_change_group where (expires_at <= now()) is true;

-- Brokers may use roles of any name, so we recognise them by their privileges. A role that may also change a cluster's state
-- was meant to do the owner's work, and keeps what it has.
do $$
declare
  broker record;
begin
  for broker in
    select distinct
           case grantee when 0 then 'public' else grantee::regrole::text end as name,
           grantee <> 0 and has_table_privilege(grantee, 'cluster', 'update') as acts_as_owner
    from pg_catalog.pg_class, aclexplode(relacl)
    where oid = 'state_change'::regclass and grantee <> relowner and privilege_type = 'DELETE'
  loop
    execute format('grant select, delete, update (lockable) on expired_state_change, expired_state_change_group to %s', broker.name);
    continue when broker.acts_as_owner;
    execute format('revoke update, delete, truncate on state_change, state_change_group from %s', broker.name);
    -- By changing a partition's key, a broker could hide its history, or attribute it to another partition.
    execute format('revoke update on topic_partition from %s', broker.name);
    execute format('grant update (version, stamp, topic_name, live_segments, max_offset_span, deletion) on topic_partition to %s', broker.name);
  end loop;
end
$$;
