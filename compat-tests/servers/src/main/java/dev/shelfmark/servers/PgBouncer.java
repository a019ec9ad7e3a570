package dev.shelfmark.servers;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assumptions;

/** A PgBouncer in front of a server, with its default settings. It stops when it is closed, or when this JVM ends. */
public final class PgBouncer implements AutoCloseable {

    /** The system property that names the program. */
    private static final String PROGRAM = "compat.pgbouncer";

    /** PgBouncer's {@code pool_mode}. */
    public enum Mode {
        SESSION,
        TRANSACTION
    }

    private final int port = Ports.free();
    private final Path directory;
    private final Process process;

    /**
     * Starts a PgBouncer for all databases of a server.
     *
     * @param passwords by role
     * @param settings further lines of its configuration
     */
    public PgBouncer(PostgresServer server, Mode mode, Map<String, String> passwords, String... settings) {
        String program = find().orElseThrow(() -> new IllegalStateException("pgbouncer is not installed"));
        try {
            // Started as root, PgBouncer switches to another user, who must be able to read this.
            directory = Files.createTempDirectory(
                    "pgbouncer", PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-xr-x")));
            Path users = Files.writeString(
                    directory.resolve("users.txt"),
                    passwords.entrySet().stream()
                            .map(user -> "\"" + user.getKey() + "\" \"" + user.getValue() + "\"\n")
                            .collect(Collectors.joining()));
            String ini = Files.writeString(directory.resolve("pgbouncer.ini"), """
                    [databases]
                    * = host=%s port=%s
                    [pgbouncer]
                    listen_addr = 127.0.0.1
                    listen_port = %s
                    unix_socket_dir =
                    auth_file = %s
                    pool_mode = %s
                    %s
                    """.formatted(
                                    server.host(),
                                    server.port(),
                                    port,
                                    users,
                                    mode.name().toLowerCase(Locale.ROOT),
                                    String.join("\n", settings)))
                    .toString();
            process = new ProcessBuilder(Machine.ROOT ? List.of(program, "-u", "nobody", ini) : List.of(program, ini))
                    .redirectErrorStream(true)
                    .redirectOutput(directory.resolve("log").toFile())
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException("PgBouncer does not start", e);
        }
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
        Awaitility.await("PgBouncer, whose log is in " + directory)
                .atMost(Duration.ofSeconds(20))
                .until(this::answers);
    }

    /** Whether {@code -Dcompat.pgbouncer} names a program, which asks for a run of the suite through it. */
    public static boolean named() {
        return System.getProperty(PROGRAM) != null;
    }

    /** Aborts the test with a warning if PgBouncer is missing. CI must have it. */
    public static void abortIfMissing() {
        if (find().isEmpty() && System.getenv("CI") == null) {
            String loud = "NOT TESTED: PostgreSQL behind a pooler, because 'pgbouncer' is not on the PATH";
            BuildConsole.warn(loud);
            Assumptions.abort(loud);
        }
    }

    private static Optional<String> find() {
        Stream<String> folders =
                Stream.concat(Stream.of(System.getenv("PATH").split(File.pathSeparator, -1)), Stream.of("/usr/sbin"));
        return Optional.ofNullable(System.getProperty(PROGRAM))
                .or(() -> folders.map(folder -> Path.of(folder, "pgbouncer"))
                        .filter(Files::isExecutable)
                        .map(Path::toString)
                        .findFirst());
    }

    private boolean answers() {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 1000);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns the address that it listens on. */
    public String host() {
        return "127.0.0.1";
    }

    /** Returns the port that it listens on. */
    public int port() {
        return port;
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
        ChildProcess.run(ChildProcess.NO_LOG, List.of("rm", "-rf", directory.toString()));
    }
}
