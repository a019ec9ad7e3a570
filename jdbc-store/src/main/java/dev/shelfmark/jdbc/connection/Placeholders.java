package dev.shelfmark.jdbc.connection;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jdbi.v3.core.statement.ParsedSql;
import org.jdbi.v3.core.statement.SqlParser;
import org.jdbi.v3.core.statement.StatementContext;

/**
 * Finds {@code :name} and {@code <schema>} in a statement, for Jdbi. Jdbi's own parsers are generated with ANTLR, and
 * take a fresh JVM so long to warm up that every start of a broker would wait for them. Thread-safe.
 */
final class Placeholders implements SqlParser {

    /** Literals, quoted names, comments and casts are matched only so that nothing inside them is taken for a placeholder. */
    private static final Pattern TOKEN =
            Pattern.compile("'[^']*'|\"[^\"]*\"|--.*|::|:(?<name>[A-Za-z]\\w*)|(?<schema><schema>)");

    private final SchemaName schema;

    /** Needs no limit, because values are bound, so that there are only as many statements as the code has. */
    private final Map<String, ParsedSql> parsed = new ConcurrentHashMap<>();

    Placeholders(SchemaName schema) {
        this.schema = schema;
    }

    @Override
    public ParsedSql parse(String statement, StatementContext context) {
        return parsed.computeIfAbsent(statement, this::parse);
    }

    ParsedSql parse(String statement) {
        ParsedSql.Builder result = ParsedSql.builder();
        Matcher token = TOKEN.matcher(statement);
        int copied = 0;
        while (token.find()) {
            result.append(statement.substring(copied, token.start()));
            String name = token.group("name");
            if (name != null) {
                result.appendNamedParameter(name);
            } else {
                result.append(token.group("schema") == null ? token.group() : schema.quoted());
            }
            copied = token.end();
        }
        return result.append(statement.substring(copied)).build();
    }

    @Override
    public String nameParameter(String name, StatementContext context) {
        return ":" + name;
    }
}
