package dev.shelfmark.jdbc.connection;

import java.sql.ResultSet;
import java.sql.SQLException;

/** Converts a row of a result. {@link Session#counting} turns it into a Jdbi mapper. */
@FunctionalInterface
public interface RowReader<T> {

    T read(ResultSet row) throws SQLException;
}
