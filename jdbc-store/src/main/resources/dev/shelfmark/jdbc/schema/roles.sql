-- Creates the three roles of a catalogue and its two schemas. Run it with psql in the database that is to hold the catalogue, as an
-- administrator who owns that database and may create roles. A superuser is not needed. It changes everything or nothing, and can be
-- repeated, also for another database of the same server.
--
-- Afterwards give each role a way to log in (\password, certificates, or what your pg_hba.conf asks for), and run `shelfmark init`
-- or `shelfmark migrate` as shelfmark_owner, which creates the tables and grants the rest.
--
-- With --create-roles, those commands run this script themselves, and give new roles passwords.

-- Without this, psql exits with 0 after an error. For any other client, remove the line.
\set ON_ERROR_STOP on

begin;
set local search_path = pg_catalog, pg_temp;
set local client_min_messages = warning;

do $$
begin
  -- Owns the schemas; for `shelfmark init`, `upgrade-schema`, `migrate`, `rollback` and `state set`.
  if to_regrole('shelfmark_owner') is null then
    create role shelfmark_owner login;
  end if;

  -- For the brokers: reads and writes the catalogue, can't change the schema or the state of a cluster.
  if to_regrole('shelfmark_broker') is null then
    create role shelfmark_broker login;
  end if;

  -- For people and audits: reads. The limit keeps connections for the brokers.
  if to_regrole('shelfmark_auditor') is null then
    create role shelfmark_auditor login connection limit 20;
  end if;

  -- Every role may connect, unless somebody has revoked that.
  if not has_database_privilege('public', current_database(), 'connect') then
    execute format('grant connect on database %I to shelfmark_owner, shelfmark_broker, shelfmark_auditor', current_database());
  end if;
end
$$;

-- Only a member of a role may create a schema for it, or rename one later.
grant shelfmark_owner to current_user;

create schema if not exists shelfmark authorization shelfmark_owner;

-- Views for audits, in a schema of their own.
create schema if not exists shelfmark_audit authorization shelfmark_owner;

do $$
declare
  other record;
begin
  select nspname as name, nspowner::regrole as owner into other
  from pg_namespace
  where nspname in ('shelfmark', 'shelfmark_audit') and nspowner <> 'shelfmark_owner'::regrole;
  if found then
    raise exception 'the schema % exists and belongs to %; nothing was changed', other.name, other.owner
      using hint = format('Use another database, or run: alter schema %I owner to shelfmark_owner', other.name);
  end if;
end
$$;

-- PostgreSQL up to 14, and databases upgraded from there, let every role create functions in the schema public. What one role plants there,
-- another could run without knowing.
do $$
declare
  public_owner regrole;
begin
  select nspowner into public_owner
  from pg_namespace
  where nspname = 'public' and has_schema_privilege('public', oid, 'create');
  if not found then
    return;
  elsif pg_has_role(public_owner, 'usage') then
    revoke create on schema public from public;
  else
    raise warning 'every role may create objects in the schema public, and only its owner % can change that', public_owner
      using detail = 'Shelfmark''s roles are safe: they do not use that schema.',
            hint = 'To protect other roles, have the owner run: revoke create on schema public from public';
  end if;
end
$$;

-- Direct connections of Shelfmark make the following settings themselves. Behind a pooler they cannot, and the role's apply.
alter role shelfmark_owner set search_path = pg_catalog, pg_temp;
alter role shelfmark_broker set search_path = pg_catalog, pg_temp;
alter role shelfmark_auditor set search_path = pg_catalog, pg_temp;

-- The limits of owner and auditor allow for migrations and long audits. A value that a role already has stays.
do $$
declare
  wanted record;
begin
  for wanted in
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
    lateral (values ('shelfmark_broker', broker), ('shelfmark_owner', owner), ('shelfmark_auditor', auditor)) as roles (role, value)
    where value is not null
      and not exists (select from pg_roles, unnest(rolconfig) as given where rolname = role and split_part(given, '=', 1) = name)
  loop
    execute format('alter role %I set %I = %L', wanted.role, wanted.name, wanted.value);
  end loop;
end
$$;

commit;
