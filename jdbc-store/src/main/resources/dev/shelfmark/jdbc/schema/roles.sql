-- Creates the three roles of a catalogue and its two schemas. Run it with psql in the database that is to hold the catalogue, as an
-- administrator who owns that database and may create roles. A superuser is not needed. It changes everything or nothing, and can be
-- repeated.
--
-- Afterwards give each role a way to log in (\password, certificates, or what your pg_hba.conf asks for), and run `shelfmark init`
-- or `shelfmark migrate` as the owner role, which creates the tables and grants the rest.
--
-- With --create-roles, those commands run this script themselves, and give new roles passwords.
--
-- Roles belong to the whole server, so the script refuses to give a second catalogue the roles of the first. It has three settings,
-- which you can pass like this: psql -c "set shelfmark.role_prefix = shelfmark_staging" -f roles.sql
--   shelfmark.role_prefix   as jdbc.role.prefix: the roles are PREFIX_owner, PREFIX_broker and PREFIX_auditor
--   shelfmark.schema        as jdbc.schema
--   shelfmark.share_roles   on: use the roles even if another catalogue has them, such as the one that this catalogue replaces

-- Without this, psql exits with 0 after an error. For any other client, remove the line.
\set ON_ERROR_STOP on

begin;
set local search_path = pg_catalog, pg_temp;
set local client_min_messages = warning;

do $$
declare
  prefix text := coalesce(nullif(current_setting('shelfmark.role_prefix', true), ''), 'shelfmark');
  schema_name text := coalesce(nullif(current_setting('shelfmark.schema', true), ''), 'shelfmark');
  may_share boolean := coalesce(nullif(current_setting('shelfmark.share_roles', true), ''), 'off');
  -- Owns the schemas; for `shelfmark init`, `upgrade-schema`, `migrate`, `rollback` and `state set`.
  owner_role text := prefix || '_owner';
  -- For the brokers: reads and writes the catalogue, can't change the schema or the state of a cluster.
  broker_role text := prefix || '_broker';
  -- For people and audits: reads.
  auditor_role text := prefix || '_auditor';
  all_roles text[] := array[owner_role, broker_role, auditor_role];
  -- An error undoes the creation of the roles, so advice that needs the owner must create it.
  create_owner text := case when to_regrole(owner_role) is null then format('create role %I login; ', owner_role) else '' end;
  each_name text;
  other record;
begin
  if prefix !~ '^shelfmark(_[a-z0-9_]{1,40})?$' then
    raise exception 'the prefix % is not valid; nothing was changed', prefix
      using hint = 'Use shelfmark_ followed by up to 40 of a-z, 0-9 and _';
  end if;

  select rolname, datname into other
  from pg_shdepend join pg_roles on pg_roles.oid = refobjid join pg_database on pg_database.oid = dbid
  where classid = 'pg_namespace'::regclass and rolname = any (all_roles);
  if found and not may_share and not exists (select from pg_namespace where nspname = schema_name) then
    raise exception 'the role % is already used in the database %; nothing was changed', other.rolname, other.datname
      using hint = 'For roles of its own, put -c "set shelfmark.role_prefix = shelfmark_NAME" before -f. If the same passwords'
                   ' may reach both catalogues, put -c "set shelfmark.share_roles = on" there';
  end if;

  foreach each_name in array all_roles loop
    if to_regrole(each_name) is null then
      -- The auditor's limit keeps connections free for the brokers.
      execute format('create role %I login connection limit %s', each_name, case each_name when auditor_role then 20 else -1 end);
    end if;
    -- Every role may connect, unless somebody has revoked that.
    if not has_database_privilege('public', current_database(), 'connect') then
      execute format('grant connect on database %I to %I', current_database(), each_name);
    end if;
    -- Direct connections of Shelfmark make this and the later settings themselves. Behind a pooler they cannot, and the role's apply.
    execute format('alter role %I set search_path = pg_catalog, pg_temp', each_name);
  end loop;

  -- Only a member of a role may create a schema for it, or rename one later.
  execute format('grant %I to current_user', owner_role);
  -- The views for audits are in a schema of their own.
  foreach each_name in array array[schema_name, schema_name || '_audit'] loop
    execute format('create schema if not exists %I authorization %I', each_name, owner_role);
    select nspowner::regrole as owner into other from pg_namespace where nspname = each_name and nspowner <> to_regrole(owner_role);
    if found then
      raise exception 'the schema % exists and belongs to %; nothing was changed', each_name, other.owner
        using hint = format(
          'Check that this is the right database, because the schema may hold another catalogue. If you have loaded it with'
          ' ''pg_restore --no-owner'', run ''%sgrant %I to current_user; %s'', then this script, and then ''shelfmark upgrade-schema'','
          ' all as the administrator',
          create_owner, owner_role,
          (select string_agg(format('alter schema %I owner to %I', nspname, owner_role), '; ')
           from pg_namespace where nspname in (schema_name, schema_name || '_audit')));
    end if;
  end loop;

  -- The limits of owner and auditor allow for migrations and long audits. A value that a role already has stays.
  for other in
    select role, name, value
    from (values
      -- setting                              broker                owner      auditor
      ('statement_timeout',                   '20s',                '10min',   '10min'),
      ('lock_timeout',                        '10s',                '10s',     '10s'),
      ('idle_in_transaction_session_timeout', '60s',                '11min',   '11min'),
      ('row_security',                        'off',                'off',     'off'),
      ('client_min_messages',                 'warning',            'warning', 'warning'),
      ('jit',                                 'off',                'off',     'off'),
      ('plan_cache_mode',                     'force_generic_plan', null,      null),
      ('enable_seqscan',                      'off',                null,      null)
    ) as settings (name, broker, owner, auditor),
    lateral (values (broker_role, broker), (owner_role, owner), (auditor_role, auditor)) as roles (role, value)
    where value is not null
      and not exists (select from pg_roles, unnest(rolconfig) as given where rolname = role and split_part(given, '=', 1) = name)
  loop
    execute format('alter role %I set %I = %L', other.role, other.name, other.value);
  end loop;
end
$$;

commit;
