package dev.shelfmark.jdbc.schema;

import dev.shelfmark.jdbc.connection.SchemaName;
import dev.shelfmark.jdbc.connection.Session;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.zip.CRC32;

/**
 * Recreates audit views that someone has dropped. Flyway would not do so, because it reruns a script only if the script
 * has changed.
 */
final class AuditViews {

    /**
     * The name under which this step is reported. It matches Flyway's description of the script, so that the step is
     * listed only once.
     */
    static final String STEP = "audit views";

    private static final String SCRIPT = "migration/R__audit_views.sql";
    private static final String SWITCH_TO_AUDIT_SCHEMA = "select set_config('search_path'";
    private static final Pattern CREATE_VIEW = Pattern.compile("(?m)^create or replace view (\\w+)");
    private static final Pattern CREATE_FUNCTION = Pattern.compile("(?m)^create or replace function (\\w+)");
    private static final String EXISTING = "select viewname from pg_catalog.pg_views where schemaname = :auditName";

    private static final String APPLIED_CHECKSUM = """
            select checksum from <schema>.schema_history
            where success and description = :description
            order by installed_rank desc limit 1""";

    private final SchemaName schema;
    private final String script = readScript(SCRIPT);

    AuditViews(SchemaName schema) {
        this.schema = schema;
    }

    /** Whether the schema lacks a view that the script creates. */
    boolean anyMissing(Session session) {
        List<String> existing = session.query(EXISTING)
                .bind("auditName", schema.audit())
                .mapTo(String.class)
                .list();
        return !existing.containsAll(names());
    }

    /** Whether the views were last created by another release's script. */
    boolean isFromAnotherScript(Session session) {
        // This is how Flyway computes a script's checksum.
        CRC32 checksum = new CRC32();
        script.lines().forEach(line -> checksum.update(line.getBytes(StandardCharsets.UTF_8)));
        return !session.query(APPLIED_CHECKSUM)
                .bind("description", STEP)
                .mapTo(Integer.class)
                .findOne()
                .equals(Optional.of((int) checksum.getValue()));
    }

    /** Returns the names of the views that the script creates in the audit schema. */
    List<String> names() {
        String inAuditSchema = script.substring(script.indexOf(SWITCH_TO_AUDIT_SCHEMA));
        return CREATE_VIEW
                .matcher(inAuditSchema)
                .results()
                .map(view -> view.group(1))
                .toList();
    }

    /** Returns the names of the functions that the views call, which run with the privileges of the view's reader. */
    List<String> functions() {
        return CREATE_FUNCTION
                .matcher(script)
                .results()
                .map(function -> function.group(1))
                .toList();
    }

    /** Runs the script in the session's transaction. Views that exist keep their privileges. */
    void create(Session session) throws SQLException {
        // The script assumes that the first schema of the search path is the catalogue's.
        session.update("set local search_path = <schema>").execute();
        // Bypass Jdbi, which would look for parameters in the script.
        try (Statement statement = session.handle().getConnection().createStatement()) {
            statement.execute(script);
        }
    }

    /** Reads a script of this package from the store's jar. */
    static String readScript(String name) {
        try (InputStream script = Objects.requireNonNull(AuditViews.class.getResourceAsStream(name), name)) {
            return new String(script.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + name + " in the store's jar", e);
        }
    }
}
