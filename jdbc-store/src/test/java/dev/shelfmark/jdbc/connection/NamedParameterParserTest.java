package dev.shelfmark.jdbc.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.jdbc.listing.JdbcListing;
import dev.shelfmark.jdbc.partition.PurgeDao;
import java.util.stream.Stream;
import org.jdbi.v3.core.statement.ColonPrefixSqlParser;
import org.jdbi.v3.core.statement.ParsedSql;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class NamedParameterParserTest {

    static Stream<String> statements() {
        return Stream.of(
                "select 1",
                "select :first, :second2, :first",
                "select :value::text, now()::date",
                "select 'it''s :noParameter', :value",
                "select :value from \"a :schema's name\".segment where id = :id",
                "select :value -- it's :noParameter\n, :next",
                "select :value /* it's\n:noParameter */, :next /* nor :this */",
                JdbcListing.HISTORY,
                PurgeDao.PURGE);
    }

    @ParameterizedTest(name = "statement {index}")
    @MethodSource("statements")
    @SuppressWarnings("NullAway") // Neither parser uses the context.
    void findsWhatJdbisOwnParserFinds(String sql) {
        ParsedSql expected = new ColonPrefixSqlParser().parse(sql, null);

        assertThat(new NamedParameterParser().parse(sql, null)).isEqualTo(expected);
    }
}
