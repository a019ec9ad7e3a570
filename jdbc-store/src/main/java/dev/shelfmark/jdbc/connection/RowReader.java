package dev.shelfmark.jdbc.connection;

import java.sql.ResultSet;
import java.sql.SQLException;

/** Converts a result row into a value. {@link Session#counting} turns a reader into a Jdbi mapper. */
@FunctionalInterface
public interface RowReader<T> {

    T read(ResultSet row) throws SQLException;
}
