package dev.shelfmark.jdbc.schema;

import dev.shelfmark.jdbc.connection.Database;
import dev.shelfmark.jdbc.connection.JdbcStoreConfig;
import dev.shelfmark.jdbc.connection.Request;
import java.util.List;

/**
 * The login that the operator should give to the brokers.
 *
 * @param isOwners whether brokers have to share the command's login, because this catalogue has no role for them
 */
public record BrokerLogin(String user, boolean isOwners) {

    /** Advice for an operator whose brokers share the owner's login, on why a separate role is safer. */
    public static final List<String> ADVICE = List.of(
            "This catalogue has no role for brokers, so they will use the same login as this command. That works, but",
            "anyone who can read a broker's password can then change a cluster's state or drop the tables. A separate",
            "role prevents that: see docs/guides/install.md#a-database-with-a-single-login.");

    /**
     * Checks whether the usual broker role can write to this catalogue. It is not enough that the role exists,
     * because it may belong to another catalogue on the same server.
     */
    private static final String USUAL_ROLE_MAY_WRITE =
            "select coalesce(has_table_privilege(to_regrole(:role)::oid, to_regclass(:segments)::oid, 'insert'), false)";

    /**
     * Returns the first role in {@code jdbc.grant.broker}. Without that setting, returns the usual broker role if
     * that role can write to this catalogue, and otherwise the command's own login.
     */
    public static BrokerLogin find(Database database) {
        JdbcStoreConfig config = database.config();
        List<String> named = config.list(JdbcStoreConfig.GRANT_BROKER);
        if (!named.isEmpty()) {
            return new BrokerLogin(named.get(0), false);
        }
        return database.run(Request.read("roles", ""), session -> {
            String usualRole = RoleNames.of(session, config).broker();
            boolean hasUsualRole = session.query(USUAL_ROLE_MAY_WRITE)
                    .bind("role", usualRole)
                    .bind("segments", config.schema().quoted() + ".segment")
                    .mapTo(Boolean.class)
                    .one();
            if (hasUsualRole) {
                return new BrokerLogin(usualRole, false);
            }
            // Prefer the configured name, because a pooler may map it to a different role on the server.
            String user = config.values().get(JdbcStoreConfig.USER) instanceof String configured
                    ? configured
                    : session.query("select session_user").mapTo(String.class).one();
            return new BrokerLogin(user, true);
        });
    }
}
