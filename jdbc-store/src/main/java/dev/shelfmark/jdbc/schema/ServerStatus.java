package dev.shelfmark.jdbc.schema;

import dev.shelfmark.jdbc.connection.SchemaName;
import dev.shelfmark.store.StoreException;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * The state of the server, and the rights of the current role.
 *
 * @param owner whether the role may change the state of a cluster, as the schema's owner may
 * @param missing privileges that a broker needs and this role lacks, such as {@code delete on segment}; null for none
 * @param hidden tables in which a policy hides rows from this role; null for none
 */
public record ServerStatus(
        boolean inRecovery,
        boolean readOnly,
        String synchronousCommit,
        long statementTimeoutMillis,
        String role,
        boolean owner,
        @Nullable String missing,
        @Nullable String hidden) {

    static ServerStatus of(ResultSet row) throws SQLException {
        return new ServerStatus(
                row.getBoolean("in_recovery"),
                row.getBoolean("read_only"),
                row.getString("synchronous_commit"),
                row.getLong("statement_timeout_ms"),
                row.getString("role"),
                row.getBoolean("owner"),
                row.getString("missing"),
                row.getString("hidden"));
    }

    /** Returns the error for hidden rows, which would otherwise be taken for missing ones. */
    public static StoreException hidden(String tables, SchemaName schema) {
        return new StoreException.AccessDenied(
                "row-level security may hide rows of " + tables + " in the schema " + schema.name()
                        + ", which would then seem to be missing: switch it off"
                        + " (alter table … disable row level security)",
                null);
    }
}
