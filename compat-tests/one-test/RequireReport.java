import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.stream.Stream;

/** Fails unless this build has run a test, so that a misspelt {@code -Dtest} does not look like a pass. */
final class RequireReport {

    /** The arguments are the checkout's root, the time at which the build began, and the value of {@code -Dtest}. */
    public static void main(String[] arguments) throws IOException {
        Instant begun = Instant.parse(arguments[1]);
        try (Stream<Path> files = Files.walk(Path.of(arguments[0]), 5)) {
            for (Path report : files.filter(file -> file.getFileName().toString().matches("TEST-.*\\.xml")).toList()) {
                if (Files.getLastModifiedTime(report).toInstant().isAfter(begun)
                        && Files.readString(report, ISO_8859_1).contains("<testcase ")) {
                    return;
                }
            }
        }
        System.err.println("No test matches -Dtest=" + arguments[2] + ". Check the names of the class and the method.");
        System.exit(1);
    }
}
