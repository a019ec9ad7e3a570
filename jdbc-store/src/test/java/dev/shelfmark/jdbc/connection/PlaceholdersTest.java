package dev.shelfmark.jdbc.connection;

import static org.assertj.core.api.Assertions.assertThat;

import org.jdbi.v3.core.statement.ParsedSql;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PlaceholdersTest {

    private final Placeholders placeholders = new Placeholders(new SchemaName("order"));

    @Test
    void namesBecomeParametersInTheirOrderAndTheSchemaIsQuoted() {
        ParsedSql parsed = placeholders.parse(
                "select :topicId::uuid, a[1:2] -- the broker's\nfrom <schema>.segment where a<:max_1 and b = :topicId");

        assertThat(parsed.getSql())
                .isEqualTo("select ?::uuid, a[1:2] -- the broker's\nfrom \"order\".segment where a<? and b = ?");
        assertThat(parsed.getParameters().getParameterNames()).containsExactly("topicId", "max_1", "topicId");
    }

    /** The names of roles are the users' own text. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "select 'a :name, and <schema>', 'it''s :name', '\\', 'a :name'",
                "grant usage to \"team:audit\", \"<schema>\", \"a \"\":name\"\"\", \"it's\", \"\\\", \":name\"",
                "select 1 -- :name in <schema>"
            })
    void textInQuotesAndCommentsStaysAsItIs(String statement) {
        ParsedSql parsed = placeholders.parse(statement);

        assertThat(parsed.getSql()).isEqualTo(statement);
        assertThat(parsed.getParameters().getParameterNames()).isEmpty();
    }
}
