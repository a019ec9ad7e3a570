package dev.shelfmark.jdbc.schema;

import dev.shelfmark.jdbc.connection.JdbcStoreConfig;
import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.store.StoreException;
import java.util.List;
import java.util.Optional;

/**
 * The names of a catalogue's <em>usual roles</em>, which {@code roles.sql} creates, such as {@code shelfmark_broker}. Roles
 * belong to the whole server, so each catalogue on it needs a prefix of its own.
 */
record RoleNames(String prefix) {

    private static final String PREFIX_OF_OWNER = """
            select substring(pg_get_userbyid(nspowner) from '^(.*)_owner$')
            from pg_catalog.pg_namespace
            where nspname = :schemaName""";

    /** Finds a schema in any database that one of the roles owns or may use. roles.sql makes the same check for psql. */
    private static final String USE_ELSEWHERE = """
            select format('the role %s is already used in the database %s', rolname, datname)
            from pg_catalog.pg_shdepend
            join pg_catalog.pg_roles on pg_roles.oid = refobjid
            join pg_catalog.pg_database on pg_database.oid = dbid
            where classid = 'pg_catalog.pg_namespace'::regclass
              and rolname = any (string_to_array(:roles, ','))
              and not exists (select from pg_catalog.pg_namespace where nspname = :schemaName)
            order by rolname desc, datname
            limit 1""";

    /** Returns the configured names. By default, the owner of an existing schema tells us which prefix it was created with. */
    static RoleNames of(Session session, JdbcStoreConfig config) {
        if (!config.rolePrefix().equals(JdbcStoreConfig.DEFAULT_ROLE_PREFIX)) {
            return new RoleNames(config.rolePrefix());
        }
        return new RoleNames(session.query(PREFIX_OF_OWNER)
                .bind("schemaName", config.schema().name())
                .mapTo(String.class)
                .findOne()
                .filter(JdbcStoreConfig::isRolePrefix)
                .orElse(JdbcStoreConfig.DEFAULT_ROLE_PREFIX));
    }

    String owner() {
        return prefix + "_owner";
    }

    String broker() {
        return prefix + "_broker";
    }

    String auditor() {
        return prefix + "_auditor";
    }

    List<String> all() {
        return List.of(owner(), broker(), auditor());
    }

    /** Says where one of the roles is already used; empty if none is, or if the catalogue's schema exists. */
    static Optional<String> useElsewhere(List<String> roles, Session session, JdbcStoreConfig config) {
        return session.query(USE_ELSEWHERE)
                .bind("roles", String.join(",", roles))
                .bind("schemaName", config.schema().name())
                .mapTo(String.class)
                .findOne();
    }

    /** Throws if the catalogue's schema does not exist yet, and another catalogue has these roles. */
    void requireUnshared(Session session, JdbcStoreConfig config) {
        useElsewhere(all(), session, config).ifPresent(use -> {
            throw new StoreException.AccessDenied(
                    use
                            + ", so the same passwords would reach both catalogues; nothing was changed. To give this"
                            + " catalogue roles of its own, set " + JdbcStoreConfig.ROLE_PREFIX
                            + "=shelfmark_NAME, and use --create-roles. The owner is then shelfmark_NAME_owner:"
                            + " see docs/guides/postgresql.md#several-catalogues-on-one-server",
                    null);
        });
    }
}
