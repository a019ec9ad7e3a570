package dev.shelfmark.jdbc.connection;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.Function;

/** The connection of one request, in autocommit mode. It counts the rows that its statements return or change. */
public final class Session {

    /** What a request does with its session. */
    public interface Work<T> {
        T with(Session session) throws SQLException;
    }

    private final Connection connection;
    private final Function<String, Sql.Parsed> parser;
    private long rows;

    Session(Connection connection, Function<String, Sql.Parsed> parser) {
        this.connection = connection;
        this.parser = parser;
    }

    /** Begins a statement, from a constant text with {@code :name} for values and {@code <schema>} for the schema. */
    public Sql sql(String text) {
        return new Sql(this, parser.apply(text));
    }

    /** Runs the work in a transaction, which is rolled back if the work throws. */
    public <T> T transaction(Work<T> work) throws SQLException {
        connection.setAutoCommit(false);
        T result;
        try {
            result = work.with(this);
        } catch (SQLException | RuntimeException e) {
            try {
                connection.rollback();
            } catch (SQLException broken) {
                e.addSuppressed(broken);
            }
            throw e;
        }
        connection.commit();
        connection.setAutoCommit(true);
        return result;
    }

    public Connection connection() {
        return connection;
    }

    long rows() {
        return rows;
    }

    /** Sets the number of rows that the listener is told, for a statement whose result does not show it. */
    public void rows(long rows) {
        this.rows = rows;
    }
}
