package dev.shelfmark.bench;

import dev.shelfmark.servers.ChildProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * What a program has cost and printed.
 *
 * @param cpuSeconds the time of the program's own process, without that of the database
 * @param lines the number of lines on its standard output
 */
record TimedRun(double seconds, double cpuSeconds, long lines) {

    /** Java cannot tell the CPU time of a process that has ended, but the shell can. */
    private static final String TIMING = "TIMEFORMAT='%R %U %S'; time \"$@\" >\"$0\" 2>\"$0.err\" </dev/null";

    /** Runs a program in a directory, and fails unless it ends with the expected exit code. */
    static TimedRun of(List<String> program, Map<String, String> environment, int exitCode, Path directory)
            throws IOException {
        Path output = directory.resolve("output");
        Path times = directory.resolve("times");
        Files.deleteIfExists(times);
        List<String> line = new ArrayList<>(List.of("bash", "-c", TIMING, output.toString()));
        line.addAll(program);
        ProcessBuilder builder = new ProcessBuilder(line).directory(directory.toFile());
        // The user's variables are meant for a real catalogue.
        builder.environment().keySet().removeIf(name -> name.startsWith("SHELFMARK_") || name.startsWith("PG"));
        builder.environment().putAll(environment);
        ChildProcess process = new ChildProcess(program.get(0), builder, times);
        int exit = process.awaitExit(Bench.LIMIT);
        if (exit != exitCode) {
            throw new AssertionError(
                    program + " ended with " + exit + ":\n" + Files.readString(directory.resolve("output.err")));
        }
        List<String> said = process.output().lines().toList();
        double[] seconds = Stream.of(said.get(said.size() - 1).replace(',', '.').split(" ", -1))
                .mapToDouble(Double::parseDouble)
                .toArray();
        try (Stream<String> lines = Files.lines(output)) {
            return new TimedRun(seconds[0], seconds[1] + seconds[2], lines.count());
        }
    }
}
