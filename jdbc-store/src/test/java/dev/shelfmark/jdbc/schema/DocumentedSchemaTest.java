package dev.shelfmark.jdbc.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.jdbc.fixture.TestDatabase;
import dev.shelfmark.jdbc.fixture.TestServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Database administrators read the schema in {@code docs/reference/schema.sql}, so that file must say what the migrations create. */
@Tag("integration")
final class DocumentedSchemaTest {

    /** A line for each table, column, constraint and index in the current schema. */
    private static final String DESCRIBE = """
            with tables as (
              select oid, relname, reloptions from pg_class
              where relnamespace = '<schema>'::regnamespace and relkind = 'r' and relname <> 'schema_history')
            select concat_ws(' ', relname, reloptions, obj_description(oid, 'pg_class')) from tables
            union all
            select concat_ws(' ', relname, row_number() over (partition by relname order by attnum), attname,
                             format_type(atttypid, atttypmod), attcollation::regcollation, attnotnull, attstorage,
                             pg_get_expr(adbin, adrelid), col_description(attrelid, attnum))
            from tables
            join pg_attribute on attrelid = tables.oid and attnum > 0 and not attisdropped
            left join pg_attrdef on adrelid = attrelid and adnum = attnum
            union all
            select relname || ' ' || pg_get_constraintdef(c.oid) from tables join pg_constraint c on conrelid = tables.oid
            union all
            select pg_get_indexdef(indexrelid) from tables join pg_index on indrelid = tables.oid""";

    @Test
    void theFileDescribesWhatTheMigrationsCreate() throws IOException {
        TestDatabase database = TestServer.shared().database();
        database.execute("create schema documented; set search_path = documented;"
                + Files.readString(Path.of("../docs/reference/schema.sql")));

        assertThat(describe(database, "documented"))
                .as("docs/reference/schema.sql")
                .hasSizeGreaterThan(100)
                .containsExactlyInAnyOrderElementsOf(describe(database, "shelfmark"));
    }

    private static List<String> describe(TestDatabase database, String schema) {
        return database.query(DESCRIBE.replace("<schema>", schema)).stream()
                .map(line -> line.replace(schema + ".", ""))
                .toList();
    }
}
