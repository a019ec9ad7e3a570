package dev.shelfmark.jdbc.connection;

import dev.shelfmark.store.StoreException;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when no connection could be obtained, so the request was certainly not sent. Unless the pool itself failed,
 * the message gives the address, the role, the cause and, if we know it, the remedy.
 */
final class ConnectionFailedException extends SQLException {

    ConnectionFailedException(
            PostgresUrl server, String user, String why, @Nullable String state, @Nullable Throwable cause) {
        super("cannot connect to PostgreSQL at " + server + " as " + user + ": " + why, state, cause);
    }

    /** Wraps a failure of the pool itself, for example because it was closed. */
    ConnectionFailedException(SQLException cause) {
        super(cause.getMessage() + "; there was no connection, nothing was sent", cause.getSQLState(), cause);
    }

    /** Whether the failure lasts until someone fixes it, so that another attempt now is pointless. */
    boolean isPermanent() {
        return isAccessDenied() || SqlErrors.state(this).matches("22...|08004|08P01");
    }

    /** Whether the login is wrong, the database is missing, or the role may not connect to it. */
    private boolean isAccessDenied() {
        return SqlErrors.state(this).matches("28...|3D000|" + SqlErrors.INSUFFICIENT_PRIVILEGE);
    }

    StoreException translate() {
        String message = String.valueOf(getMessage());
        return isAccessDenied()
                ? new StoreException.AccessDenied(message, this)
                : new StoreException.Unavailable(message, this);
    }
}
