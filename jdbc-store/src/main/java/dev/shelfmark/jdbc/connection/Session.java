package dev.shelfmark.jdbc.connection;

import dev.shelfmark.store.PartitionKey;
import java.sql.SQLException;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.mapper.RowMapper;
import org.jdbi.v3.core.statement.Query;
import org.jdbi.v3.core.statement.SqlStatement;
import org.jdbi.v3.core.statement.Update;
import org.postgresql.PGConnection;

/**
 * The connection on which one request runs. The session also counts the rows that the request reads or changes, for
 * metrics. In its statements, {@code :name} stands for a bound value and {@code <schema>} for the catalogue's schema.
 */
public final class Session {

    /** What a request does with its session. */
    public interface Work<T> {
        /** Runs the statements. {@link Database} translates what the driver or Jdbi throws. */
        T run(Session session) throws SQLException;
    }

    private final Handle handle;
    private long rowCount;

    Session(Handle handle) {
        this.handle = handle;
    }

    public Query query(String sql) {
        return handle.createQuery(sql);
    }

    /** Creates a query, and binds {@code :clusterId}, {@code :topicId} and {@code :partition}. */
    public Query query(String sql, PartitionKey key) {
        return bindKey(query(sql), key);
    }

    public Update update(String sql) {
        return handle.createUpdate(sql);
    }

    /** Creates an update, and binds {@code :clusterId}, {@code :topicId} and {@code :partition}. */
    public Update update(String sql, PartitionKey key) {
        return bindKey(update(sql), key);
    }

    private static <S extends SqlStatement<S>> S bindKey(S statement, PartitionKey key) {
        return statement
                .bind("clusterId", key.clusterId())
                .bind("topicId", key.topicId())
                .bind("partition", key.partition());
    }

    /** Returns a mapper that converts each row with the reader, and counts the row for metrics. */
    public <T> RowMapper<T> counting(RowReader<T> reader) {
        return (row, context) -> {
            countRows(1);
            return reader.read(row);
        };
    }

    /** Adds to the number of rows that the request has read or changed. */
    public void countRows(long rows) {
        rowCount += rows;
    }

    long rowCount() {
        return rowCount;
    }

    /** Returns Jdbi's handle, for example to begin or roll back a transaction. */
    public Handle handle() {
        return handle;
    }

    /** Returns the driver's connection, for features beyond JDBC, such as COPY. */
    public PGConnection driverConnection() throws SQLException {
        return handle.getConnection().unwrap(PGConnection.class);
    }
}
