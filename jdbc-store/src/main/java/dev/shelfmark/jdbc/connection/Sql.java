package dev.shelfmark.jdbc.connection;

import dev.shelfmark.store.PartitionKey;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One execution of a statement with named parameters. A general library such as Jdbi took several times as long per
 * call as PostgreSQL, and its classes were half of what a broker's start loaded.
 */
public final class Sql {

    private static final Pattern PARAMETER = Pattern.compile("(?<!:):([a-zA-Z]+)");

    /** Rows per round trip within a transaction. In autocommit mode, the driver fetches all rows at once. */
    private static final int FETCH_SIZE = 1_000;

    /**
     * The statement in the driver's syntax.
     *
     * @param sql with a question mark for each parameter
     * @param parameters the names of the parameters, in order
     */
    record Parsed(String sql, List<String> parameters) {

        static Parsed of(String text, SchemaName schema) {
            Matcher matcher = PARAMETER.matcher(text.replace("<schema>", schema.quoted()));
            List<String> parameters =
                    matcher.results().map(found -> found.group(1)).toList();
            return new Parsed(matcher.replaceAll("?"), parameters);
        }
    }

    /** Converts the current row. */
    public interface RowMapper<T> {
        T map(ResultSet row) throws SQLException;
    }

    /** Receives each row. */
    public interface RowConsumer {
        void accept(ResultSet row) throws SQLException;
    }

    private final Session session;
    private final Parsed parsed;
    private final Map<String, @Nullable Object> values = new HashMap<>();
    private boolean replicated;

    Sql(Session session, Parsed parsed) {
        this.session = session;
        this.parsed = parsed;
    }

    /** Sets a parameter. A name that the statement does not have is ignored. */
    public Sql bind(String name, @Nullable Object value) {
        values.put(name, value);
        return this;
    }

    /** Sets {@code :clusterId}, {@code :topicId} and {@code :partition}. */
    public Sql bind(PartitionKey key) {
        return bind("clusterId", key.clusterId()).bind("topicId", key.topicId()).bind("partition", key.partition());
    }

    /** Makes the change fail with an unknown outcome if it may not be on the standby: see {@link Replication}. */
    public Sql replicated() {
        replicated = true;
        return this;
    }

    /** Runs a statement without a result, and returns the number of rows that it changed. */
    public int update() throws SQLException {
        try (PreparedStatement statement = session.connection().prepareStatement(parsed.sql())) {
            execute(statement);
            session.rows(session.rows() + statement.getUpdateCount());
            return statement.getUpdateCount();
        }
    }

    public void forEach(RowConsumer rows) throws SQLException {
        try (PreparedStatement statement = session.connection().prepareStatement(parsed.sql())) {
            statement.setFetchSize(FETCH_SIZE);
            execute(statement);
            ResultSet row = statement.getResultSet();
            while (row.next()) {
                session.rows(session.rows() + 1);
                rows.accept(row);
            }
        }
    }

    public <T> List<T> list(RowMapper<T> mapper) throws SQLException {
        List<T> found = new ArrayList<>();
        forEach(row -> found.add(mapper.map(row)));
        return found;
    }

    public <T> Optional<T> find(RowMapper<T> mapper) throws SQLException {
        return list(mapper).stream().findFirst();
    }

    /** Runs a query that always returns a row. */
    public <T> T one(RowMapper<T> mapper) throws SQLException {
        return find(mapper).orElseThrow(() -> new SQLException("the server returned no row"));
    }

    private void execute(PreparedStatement statement) throws SQLException {
        for (int i = 0; i < parsed.parameters().size(); i++) {
            String name = parsed.parameters().get(i);
            Object value = values.get(name);
            if (value == null && !values.containsKey(name)) {
                throw new IllegalArgumentException("no value for :" + name + " of " + parsed.sql());
            }
            if (value instanceof UUID[] ids) {
                statement.setArray(i + 1, session.connection().createArrayOf("uuid", ids));
            } else {
                statement.setObject(i + 1, value);
            }
        }
        statement.execute();
        if (replicated) {
            Replication.check(statement);
        }
    }
}
