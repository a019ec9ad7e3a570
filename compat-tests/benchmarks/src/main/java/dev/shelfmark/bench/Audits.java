package dev.shelfmark.bench;

import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.tool.console.Formats;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Measures {@code topics} and {@code check}, without the rate limit and in 256 MB of heap, beside the two things that
 * they cannot beat: the command's start, and a bare {@code COPY} of the rows that they need.
 */
final class Audits {

    private static final List<String> TABLES = List.of("topic_partition", "segment", "epoch_highest_offset");
    private static final String UNLIMITED = "--rows-per-second=1e9";

    private Audits() {}

    /** Measures a database that holds the layout and nothing else, and checks that both commands have seen all of it. */
    static void measure(JdbcCatalogue database, Layout layout, Path directory, Results into) throws IOException {
        Bench.step("audit the catalogue");
        ShelfmarkCommand auditor = ShelfmarkCommand.in(
                        Files.createTempDirectory(directory, "audit-"), database.auditorSettings(), "")
                .asInProduction("-Xmx256m");
        String totals = Formats.count(layout.partitions(), "partition") + ", "
                + Formats.count(layout.liveSegments(), "segment");

        into.shelfmark("audit: start of the command, s", secondsOf(auditor, "ready", "state"));
        into.shelfmark("audit: bare COPY, s", secondsOfCopy(database));
        into.shelfmark(
                "audit: topics, s", secondsOf(auditor, Formats.count(layout.liveSegments()), "topics", UNLIMITED));
        into.shelfmark("audit: check, s", secondsOf(auditor, "no findings: " + totals, "check", UNLIMITED));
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

    /** The server formats the rows and discards them, so their transfer does not count. */
    private static double secondsOfCopy(JdbcCatalogue database) {
        String copies = TABLES.stream()
                .map(table -> "copy shelfmark." + table + " to '/dev/null'")
                .collect(Collectors.joining("; "));
        long begin = System.nanoTime();
        database.server().execute(JdbcCatalogue.DATABASE, copies);
        return (System.nanoTime() - begin) / 1e9;
    }
}
