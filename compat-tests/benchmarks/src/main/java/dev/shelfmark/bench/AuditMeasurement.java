package dev.shelfmark.bench;

import dev.shelfmark.audit.Catalogue;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.servers.MissingPrerequisite;
import dev.shelfmark.servers.PostgresPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Measures the guide's queries, the audit API and the reading commands, each in turn with the plain SQL for the same answer.
 * The queries and the API are compared with a statement on an open connection, and a command with {@code psql}. Both sides
 * must return the same number of rows.
 */
final class AuditMeasurement {

    private static final String AUDITOR = "auditor";
    private static final int ROWS_OF_FETCH = 5_000;
    private static final int OLD_RECORDS_FOUND = 7;

    private static final int DUMPED_BYTES = 16 << 20;
    private static final List<String> FORMATS = List.of("csv", "table", "json");
    private static final String STATE_ROW = "command: state as csv";

    /** What is measured of a catalogue. */
    enum Scope {
        QUERIES,
        /** Everything, but what has no target only in the first round. */
        TARGETS,
        EVERYTHING
    }

    private final JdbcCatalogue database;
    private final Connection connection;
    private final Path directory;
    private final Path psql;
    private final Results results;

    private AuditMeasurement(
            JdbcCatalogue database, Connection connection, Path directory, Path psql, Results results) {
        this.database = database;
        this.connection = connection;
        this.directory = directory;
        this.psql = psql;
        this.results = results;
    }

    static void measure(AuditedCatalogue catalogue, int rounds, Scope scope, Path directory, Results results)
            throws IOException, SQLException {
        Path psql = PostgresPrograms.find().resolve("psql");
        if (!Files.isExecutable(psql)) {
            throw new MissingPrerequisite(
                    "the audit's benchmark needs psql. Install PostgreSQL, and set COMPAT_POSTGRES_BIN to its programs");
        }
        try (JdbcCatalogue database = JdbcCatalogue.start()) {
            List<AuditQuestion> selective = AuditQuestion.selective(catalogue.loadInto(database));
            FileTrees.writeProperties(directory.resolve(ShelfmarkCommand.CONFIG), database.auditorSettings());
            try (Connection connection = DriverManager.getConnection(
                            database.address(), AUDITOR, database.server().password());
                    Catalogue api = Catalogue.open(database.auditorSettings())) {
                AuditMeasurement measurement = new AuditMeasurement(
                        database, connection, directory, psql, results.under(catalogue.toString()));
                measurement.measureQueries(rounds);
                if (scope != Scope.QUERIES) {
                    measurement.warmUp(api, selective);
                    for (int round = 0; round < rounds; round++) {
                        measurement.measureTargets(api, selective);
                        if (round == 0 || scope == Scope.EVERYTHING) {
                            measurement.measureOtherQuestions(api, selective);
                        }
                    }
                    measurement.measureOtherCommands();
                }
            }
        }
    }

    /** Gives the rows of a catalogue their targets. For the growth of a query, it needs those of a tenth of the size too. */
    static void judge(Results full, Results tenth) throws IOException {
        for (GuideQueries.Query query : GuideQueries.all()) {
            String name = "query: " + query.name();
            String row = name + ", ms";
            full.judge(row, Target.QUERY);
            full.judge(name + ", beside a tenth of the size, ms", full.values(row), tenth.values(row), Target.LINEAR);
        }
        List<Double> state = full.values(STATE_ROW + ", s");
        for (String name : AuditQuestion.NARROW) {
            List<Double> command = full.values("command: " + name + " as csv, s");
            List<Double> api = full.values("API: " + name + ", ms").stream()
                    .map(ms -> ms / 1e3)
                    .toList();
            full.judge("command: " + name + ", beside state, s", command, state, Target.SELECTIVE);
            full.judge("API: " + name + ", beside the command state, s", api, state, Target.SELECTIVE);
        }
        FORMATS.forEach(format -> full.judge("command: all segments as " + format + ", CPU s", Target.LISTING));
    }

    private void measureQueries(int rounds) throws IOException {
        for (GuideQueries.Query query : GuideQueries.all()) {
            // Otherwise, the side that goes first would fill the database's cache for the other.
            rowsOf(query.plain());
            rowsOf(query.sql());
            for (int round = 0; round < rounds; round++) {
                compare("query: " + query.name(), () -> rowsOf(query.plain()), () -> rowsOf(query.sql()));
            }
        }
    }

    private void warmUp(Catalogue api, List<AuditQuestion> selective) throws IOException {
        Bench.step("warm up the API and the command");
        for (AuditQuestion question : selective) {
            requireSameRows(
                    question.name(), rowsOf(question.plain()), question.api().applyAsLong(api));
        }
        shelfmark("state", 0);
    }

    private void measureTargets(Catalogue api, List<AuditQuestion> selective) throws IOException {
        compareCommand(AuditQuestion.STATE, "csv");
        for (AuditQuestion question : selective) {
            if (AuditQuestion.NARROW.contains(question.name())) {
                compareApi(api, question);
                compareCommand(question, "csv");
            }
        }
        for (String format : FORMATS) {
            compareCommand(AuditQuestion.ALL_SEGMENTS, format);
        }
    }

    private void measureOtherQuestions(Catalogue api, List<AuditQuestion> selective) throws IOException {
        List<AuditQuestion> questions = new ArrayList<>(selective);
        questions.removeIf(question -> AuditQuestion.NARROW.contains(question.name()));
        questions.add(AuditQuestion.TOPICS);
        for (AuditQuestion question : questions) {
            compareApi(api, question);
            compareCommand(question, "csv");
        }
        List.of(AuditQuestion.STATE, AuditQuestion.FEED, AuditQuestion.ALL_SEGMENTS)
                .forEach(question -> compareApi(api, question));
    }

    /** These have no target, so they run only once. */
    private void measureOtherCommands() throws IOException {
        // No statement gives these answers, so they stand beside the totals, which read the same rows.
        for (String command : List.of("explain orders", "check --quick", "check", "report --file report.html")) {
            add(command, psql(AuditQuestion.TOPICS.plain(), "csv"), shelfmark(command, 0));
        }
        String oldRecords = "topics --any-older-than 30d";
        add(oldRecords, psql(AuditQuestion.TOPICS.plain(), "csv"), shelfmark(oldRecords, OLD_RECORDS_FOUND));

        // This comes last, because it adds a cluster whose segment has real objects.
        FileTrees.delete(directory.resolve("bucket"));
        TimedRun dump = shelfmark(new Verifying(database, directory, DUMPED_BYTES).dumpArguments(), 0);
        results.shelfmark("command: dump of 16 MiB, s", dump.seconds());
        results.shelfmark("command: dump of 16 MiB, CPU s", dump.cpuSeconds());
    }

    private void compareApi(Catalogue api, AuditQuestion question) {
        compare(
                "API: " + question.name(),
                () -> streamedRowsOf(question),
                () -> question.api().applyAsLong(api));
    }

    private void compare(String name, LongSupplier plain, LongSupplier ours) {
        long begin = System.nanoTime();
        long expected = plain.getAsLong();
        long middle = System.nanoTime();
        long rows = ours.getAsLong();
        long end = System.nanoTime();
        requireSameRows(name, expected, rows);
        results.sql(name + ", ms", (middle - begin) / 1e6);
        results.shelfmark(name + ", ms", (end - middle) / 1e6);
    }

    private void compareCommand(AuditQuestion question, String format) throws IOException {
        TimedRun plain = psql(question.plain(), format);
        TimedRun ours = shelfmark(question.command() + " --output " + format, 0);
        if (format.equals("csv")) {
            requireSameRows(question.command(), plain.lines(), ours.lines());
        }
        add(question.name() + " as " + format, plain, ours);
    }

    private void add(String name, TimedRun plain, TimedRun ours) {
        results.sql("command: " + name + ", s", plain.seconds());
        results.shelfmark("command: " + name + ", s", ours.seconds());
        results.sql("command: " + name + ", CPU s", plain.cpuSeconds());
        results.shelfmark("command: " + name + ", CPU s", ours.cpuSeconds());
    }

    private static void requireSameRows(String name, long expected, long rows) {
        if (rows != expected) {
            throw new AssertionError(name + " has " + rows + " rows, but plain SQL has " + expected);
        }
    }

    private TimedRun shelfmark(String arguments, int exitCode) throws IOException {
        List<String> line = new ArrayList<>(List.of(ShelfmarkCommand.launcher().toString()));
        line.addAll(List.of(arguments.split(" ", -1)));
        line.addAll(List.of("--config", ShelfmarkCommand.CONFIG));
        return TimedRun.of(line, Map.of("SHELFMARK_JAVA_OPTS", ""), exitCode, directory);
    }

    private TimedRun psql(String sql, String format) throws IOException {
        String uri = "postgresql://" + AUDITOR + "@" + database.server().host() + ":"
                + database.server().port() + "/" + JdbcCatalogue.DATABASE;
        List<String> line = new ArrayList<>(List.of(psql.toString(), "-X", "-v", "ON_ERROR_STOP=1", "-d", uri));
        line.addAll(
                switch (format) {
                    case "csv" -> List.of("--csv", "-c", sql);
                    case "json" -> List.of("-At", "-c", "select row_to_json(r) from (" + sql + ") r");
                    default -> List.of("-c", sql);
                });
        return TimedRun.of(line, Map.of("PGPASSWORD", database.server().password()), 0, directory);
    }

    /** A listing would not fit into the heap, but the cursor that it needs would keep other queries from running in parallel. */
    private long streamedRowsOf(AuditQuestion question) {
        return rowsOf(question.plain(), question.equals(AuditQuestion.ALL_SEGMENTS) ? ROWS_OF_FETCH : 0);
    }

    private long rowsOf(String sql) {
        return rowsOf(sql, 0);
    }

    private long rowsOf(String sql, int fetchSize) {
        try (Statement statement = connection.createStatement()) {
            connection.setAutoCommit(fetchSize == 0);
            statement.setFetchSize(fetchSize);
            long count = 0;
            try (ResultSet rows = statement.executeQuery(sql)) {
                while (rows.next()) {
                    count++;
                }
            }
            connection.setAutoCommit(true);
            return count;
        } catch (SQLException e) {
            throw new IllegalStateException(sql, e);
        }
    }
}
