package dev.shelfmark.bench;

import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.tool.support.console.Formats;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Measures {@code topics} and {@code check}, in 256 MB of heap. */
final class Audits {

    private static final int ROUNDS = 3;

    private Audits() {}

    /** Measures a database that holds the layout and nothing else, and checks that both commands have seen all of it. */
    static void measure(JdbcCatalogue database, Layout layout, Path directory, Results into) throws IOException {
        Bench.step("audit the catalogue");
        ShelfmarkCommand auditor = ShelfmarkCommand.in(
                        Files.createTempDirectory(directory, "audit-"), database.auditorSettings(), "")
                .asInProduction("-Xmx256m");
        String totals = Formats.count(layout.partitions(), "partition") + ", "
                + Formats.count(layout.liveSegments(), "segment");

        for (int round = 0; round < ROUNDS; round++) {
            into.shelfmark("audit: topics, s", secondsOf(auditor, Formats.count(layout.liveSegments()), "topics"));
            into.shelfmark("audit: check, s", secondsOf(auditor, "no findings: " + totals, "check"));
        }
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
}
