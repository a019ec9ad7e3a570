package dev.shelfmark.bench;

import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.tool.support.console.Formats;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.postgresql.PGConnection;
import org.postgresql.copy.CopyManager;

/**
 * Measures {@code topics} and {@code check}, without the rate limit and in 256 MB of heap, beside the two things that
 * they cannot beat: the command's start, which is its time on an empty catalogue, and a bare {@code COPY} of the rows that they need to a client.
 */
final class Audits {

    private static final List<String> TABLES = List.of("topic_partition", "segment", "epoch_highest_offset");
    private static final String UNLIMITED = "--rows-per-second=1e9";

    private static final int ROUNDS = 7;

    private Audits() {}

    /** Measures a database that holds the layout and nothing else, and checks that both commands have seen all of it. */
    static void measure(JdbcCatalogue database, Layout layout, Path directory, Results into) throws IOException {
        Bench.step("audit the catalogue");
        ShelfmarkCommand auditor = auditorOf(JdbcCatalogue.DATABASE, database, directory);
        ShelfmarkCommand ofNothing = auditorOf(addEmptyCluster(database), database, directory);
        String totals = Formats.count(layout.partitions(), "partition") + ", "
                + Formats.count(layout.liveSegments(), "segment");

        for (int round = 0; round < ROUNDS; round++) {
            double startOfTopics = secondsOf(ofNothing, "", "topics", UNLIMITED);
            double startOfCheck = secondsOf(ofNothing, "no findings: 0 partitions", "check", UNLIMITED);
            double copy = secondsOfCopy(database);
            double topics = secondsOf(auditor, Formats.count(layout.liveSegments()), "topics", UNLIMITED);
            double check = secondsOf(auditor, "no findings: " + totals, "check", UNLIMITED);
            into.shelfmark("audit: start of topics, s", startOfTopics);
            into.shelfmark("audit: start of check, s", startOfCheck);
            into.shelfmark("audit: bare COPY, s", copy);
            into.shelfmark("audit: topics, s", topics);
            into.shelfmark("audit: check, s", check);
            into.shelfmark("audit: topics after its start, compared with the COPY", (topics - startOfTopics) / copy);
            into.shelfmark("audit: check after its start, compared with the COPY", (check - startOfCheck) / copy);
        }
    }

    /** Returns the name of a new database with one cluster and no partitions. */
    private static String addEmptyCluster(JdbcCatalogue database) {
        String name = "without_partitions";
        database.addEmpty(name);
        database.server()
                .execute(name, "insert into shelfmark.cluster values ('empty', 'ready', 1, now(), 'bench', '')");
        return name;
    }

    private static ShelfmarkCommand auditorOf(String name, JdbcCatalogue database, Path directory) throws IOException {
        Map<String, String> settings = new HashMap<>(database.auditorSettings());
        settings.put("jdbc.url", database.server().url(name));
        return ShelfmarkCommand.in(Files.createTempDirectory(directory, "audit-"), settings, "")
                .asInProduction("-Xmx256m");
    }

    private static double secondsOf(ShelfmarkCommand command, String expectedOutput, String... arguments) {
        long begin = System.nanoTime();
        String output = command.ask(arguments).exits(0).output();
        double seconds = (System.nanoTime() - begin) / 1e9;
        if (!output.contains(expectedOutput)) {
            throw new AssertionError(arguments[0] + " did not print '" + expectedOutput + "':\n" + output);
        }
        return seconds;
    }

    /** Receives the rows through the driver that the command uses, and drops them. Connecting does not count. */
    private static double secondsOfCopy(JdbcCatalogue database) throws IOException {
        try (Connection connection = database.server().connect(JdbcCatalogue.DATABASE)) {
            CopyManager copies = connection.unwrap(PGConnection.class).getCopyAPI();
            long begin = System.nanoTime();
            for (String table : TABLES) {
                copies.copyOut("copy shelfmark." + table + " to stdout", OutputStream.nullOutputStream());
            }
            return (System.nanoTime() - begin) / 1e9;
        } catch (SQLException e) {
            throw new IOException("the bare COPY failed", e);
        }
    }
}
