package dev.shelfmark.jdbc.connection;

import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/** A failed connection attempt: nothing was sent. The message names the address, the role, the cause and what to do. */
final class ConnectFailure extends SQLException {

    private static final long serialVersionUID = 1L;

    ConnectFailure(ServerAddress server, String user, String why, @Nullable String state, @Nullable Throwable cause) {
        super("cannot connect to PostgreSQL at " + server + " as " + user + ": " + why, state, cause);
    }

    /** Wraps a failure of the pool itself, for example because it was closed. */
    ConnectFailure(SQLException cause) {
        super(cause.getMessage() + "; there was no connection, nothing was sent", cause.getSQLState(), cause);
    }

    /** Whether the failure lasts until someone fixes it, so that another attempt now is pointless. */
    boolean refused() {
        String state = getSQLState();
        return state != null
                && (state.startsWith("28")
                        || state.startsWith("22")
                        || state.equals("3D000")
                        || state.equals("08004")
                        || state.equals("08P01")
                        || state.equals(SqlErrors.NO_RIGHT)
                        || state.equals(StatementPooling.REFUSED));
    }
}
