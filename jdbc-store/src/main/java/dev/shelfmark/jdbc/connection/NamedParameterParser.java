package dev.shelfmark.jdbc.connection;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jdbi.v3.core.statement.ParsedSql;
import org.jdbi.v3.core.statement.SqlParser;
import org.jdbi.v3.core.statement.StatementContext;

/**
 * Tells Jdbi where a statement has {@code :name} parameters. Jdbi's default parser does the same with a generated lexer,
 * whose first use takes a fifth of a broker's start. This one knows no positional parameters and no escapes. Thread-safe.
 */
final class NamedParameterParser implements SqlParser {

    /** A parameter, or something in which a colon begins none: a string, a quoted name, a comment or a cast. */
    private static final Pattern TOKEN =
            Pattern.compile("'[^']*'|\"[^\"]*\"|--[^\n]*|/\\*.*?\\*/|::|:(?<name>\\w+)", Pattern.DOTALL);

    /** Statements are constant texts, so there are few. */
    private final Map<String, ParsedSql> parsed = new ConcurrentHashMap<>();

    @Override
    public ParsedSql parse(String sql, StatementContext context) {
        return parsed.computeIfAbsent(sql, NamedParameterParser::findParameters);
    }

    private static ParsedSql findParameters(String sql) {
        ParsedSql.Builder result = ParsedSql.builder();
        int copiedUpTo = 0;
        Matcher token = TOKEN.matcher(sql);
        while (token.find()) {
            String name = token.group("name");
            if (name != null) {
                result.append(sql.substring(copiedUpTo, token.start())).appendNamedParameter(name);
                copiedUpTo = token.end();
            }
        }
        return result.append(sql.substring(copiedUpTo)).build();
    }

    @Override
    public String nameParameter(String name, StatementContext context) {
        return ":" + name;
    }
}
