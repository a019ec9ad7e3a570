package dev.shelfmark.jdbc.schema;

import dev.shelfmark.jdbc.connection.SchemaName;
import dev.shelfmark.jdbc.connection.Session;
import dev.shelfmark.retry.Ticker;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Finds the sessions that keep a migration from changing the schema. A transaction keeps its lock on each view that it
 * has read until it ends, so an auditor who has forgotten to commit is enough.
 */
final class OpenTransactions {

    /** Longer than a broker's request, which also holds locks, but does not make anybody wait. */
    private static final Duration BETWEEN_LOOKS = Duration.ofMillis(300);

    /** PostgreSQL shows these columns to every role, unlike a session's address, query and age. */
    private static final String HOLDERS = """
            select distinct l.pid, l.virtualtransaction, a.usename, a.application_name
            from pg_catalog.pg_locks l
              join pg_catalog.pg_stat_activity a on a.pid = l.pid and a.datid = l.database
              join pg_catalog.pg_class c on c.oid = l.relation
              join pg_catalog.pg_namespace n on n.oid = c.relnamespace
            where l.granted and a.datname = current_database() and a.usename is not null
              and n.nspname in (:schemaName, :auditName)
            order by l.pid""";

    private record Holder(int pid, String transaction, String role, String application) {

        String describe() {
            return "process " + pid + " (role " + role + (application.isEmpty() ? "" : ", " + application) + ")";
        }
    }

    private OpenTransactions() {}

    /** Says which sessions are in the way and how to end them, or returns empty if there are none any more. */
    static Optional<String> describe(Session session, SchemaName schema) {
        List<Holder> before = holders(session, schema);
        if (before.isEmpty() || !Ticker.SYSTEM.sleep(BETWEEN_LOOKS)) {
            return Optional.empty();
        }
        List<Holder> lasting =
                holders(session, schema).stream().filter(before::contains).toList();
        if (lasting.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of("These sessions have an open transaction that has used the catalogue: "
                + lasting.stream().map(Holder::describe).collect(Collectors.joining(", "))
                + ". Let them finish, and run the command again. To end them instead, log in as their role or as a"
                + " member of pg_signal_backend, and run: select "
                + lasting.stream()
                        .map(holder -> "pg_terminate_backend(" + holder.pid() + ")")
                        .collect(Collectors.joining(", ")));
    }

    private static List<Holder> holders(Session session, SchemaName schema) {
        return session.query(HOLDERS)
                .bind("schemaName", schema.name())
                .bind("auditName", schema.audit())
                .map((row, context) -> new Holder(row.getInt(1), row.getString(2), row.getString(3), row.getString(4)))
                .list();
    }
}
