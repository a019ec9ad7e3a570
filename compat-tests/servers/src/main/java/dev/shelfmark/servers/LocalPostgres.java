package dev.shelfmark.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A local PostgreSQL server on the loopback interface. It keeps its data and port across a restart. Every login needs a
 * password. The superuser's is random and stored in the file {@code password}, readable by its owner only.
 */
public final class LocalPostgres extends PostgresServer {

    /** PostgreSQL refuses to run as root. This runs it as another user, with access to root's directories. */
    private static final List<String> AS_NOBODY = List.of(
            "setpriv",
            "--reuid=nobody",
            "--regid=65534",
            "--clear-groups",
            "--inh-caps=+dac_override",
            "--ambient-caps=+dac_override");

    /** A script that stops the server and removes its directory. */
    private static final String REMOVE = "\"$@\"; rm -rf \"$0\"";

    /** Does the same when this JVM exits. A shutdown hook would not run after a kill, and would delay every exit. */
    private static final String GUARD = "trap '' HUP INT TERM; read -r _; " + REMOVE;

    private final Path programs;
    private final Path directory;
    private final String options;
    private final @Nullable ChildProcess guard;

    private LocalPostgres(Path programs, Path directory, boolean durable, boolean lasting) {
        super("127.0.0.1", Ports.free(), "postgres", UUID.randomUUID().toString());
        requireSetprivForRoot();
        this.programs = programs;
        this.directory = directory;
        this.options = "-p " + port() + " -c unix_socket_directories='' -c max_connections=300 -c " + TIME_ZONE
                + (durable ? "" : " -c fsync=off");
        Path passwordFile = directory.resolve("password");
        try {
            Files.createDirectories(directory);
            Files.createFile(
                    passwordFile, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
            Files.writeString(passwordFile, password());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write to " + directory, e);
        }
        guard = lasting ? null : ChildProcess.start("the guard of " + directory, script(GUARD), log(), false);
        try {
            // Each step has its own log, so that an error shows only the output of the step that failed.
            ChildProcess.run(
                    directory.resolve("version.log"),
                    List.of(programs.resolve("postgres").toString(), "--version"));
            ChildProcess.run(
                    directory.resolve("initdb.log"),
                    command(
                            "initdb",
                            "--username=postgres",
                            "--auth=scram-sha-256",
                            "--pwfile=" + passwordFile,
                            "--encoding=UTF8",
                            "--no-locale",
                            "--no-sync"));
            start();
        } catch (IllegalStateException | UncheckedIOException e) {
            throw PostgresPrograms.cannotStart(programs, e);
        }
    }

    private static void requireSetprivForRoot() {
        if (Machine.ROOT && Machine.path().noneMatch(directory -> Files.isExecutable(directory.resolve("setpriv")))) {
            throw new MissingPrerequisite("PostgreSQL refuses to run as root, and setpriv, which would start it as"
                    + " another user, is missing. Run as an ordinary user, or on Linux install util-linux");
        }
    }

    /** Starts a server that stops when this JVM exits. */
    public static LocalPostgres startTemporary() {
        return startTemporary(PostgresPrograms.find());
    }

    /** Like {@link #startTemporary()}, with the programs in a given directory. */
    public static LocalPostgres startTemporary(Path programs) {
        return new LocalPostgres(programs, temporaryDirectory(), true, false);
    }

    /** Like {@link #startTemporary()}, with {@code fsync} off, for the many tests that create a database each. */
    static LocalPostgres startWithoutFsync() {
        return new LocalPostgres(PostgresPrograms.find(), temporaryDirectory(), false, false);
    }

    /** Starts a server that outlives this JVM. {@link #close} removes the directory. */
    public static LocalPostgres startLasting(Path directory) {
        return new LocalPostgres(PostgresPrograms.find(), directory, true, true);
    }

    private static Path temporaryDirectory() {
        return Path.of(System.getProperty("java.io.tmpdir"), "shelfmark-postgres-" + UUID.randomUUID());
    }

    /** PostgreSQL's data directory. */
    public Path data() {
        return directory.resolve("data");
    }

    /** The directory of its programs. The Maven artifact has no client programs. */
    public Path programs() {
        return programs;
    }

    /** Starts the server on its existing data. */
    public void start() {
        run("pg_ctl", "--log=" + log(), "--options=" + options, "--timeout=60", "--wait", "start");
    }

    /** Stops the server, if it is running, and closes every connection. */
    public void stop() {
        if (ChildProcess.start("pg_ctl", command("pg_ctl", "status"), log(), false)
                        .awaitExit(Duration.ofMinutes(3))
                == 0) {
            run("pg_ctl", "--mode=fast", "--wait", "stop");
        }
    }

    /** Stops the server without a checkpoint, as a crash does. */
    void crash() {
        run("pg_ctl", "--mode=immediate", "--wait", "stop");
    }

    /** Ends the recovery of a standby, so that it accepts writes. */
    void promote() {
        run("pg_ctl", "--wait", "promote");
    }

    /** Replaces the data of this server by a copy of another one's. Both must be stopped. */
    void copyDataFrom(LocalPostgres other) {
        ChildProcess.run(log(), List.of("rm", "-rf", data().toString()));
        ChildProcess.run(log(), List.of("cp", "-Rp", other.data().toString(), data().toString()));
    }

    /** Stops the server and removes its data. */
    @Override
    public void close() {
        ChildProcess.run(ChildProcess.NO_LOG, script(REMOVE));
        if (guard != null) {
            guard.kill();
        }
    }

    private List<String> script(String script) {
        List<String> command = new ArrayList<>(List.of("sh", "-c", script, directory.toString()));
        command.addAll(command("pg_ctl", "--mode=immediate", "--wait", "stop"));
        return command;
    }

    private List<String> command(String program, String... arguments) {
        List<String> command = new ArrayList<>(Machine.ROOT ? AS_NOBODY : List.of());
        // On a Mac, the server refuses to start unless the environment names a valid locale.
        command.addAll(List.of("env", "LC_ALL=C"));
        command.addAll(List.of(programs.resolve(program).toString(), "--pgdata=" + data()));
        command.addAll(List.of(arguments));
        return command;
    }

    private void run(String program, String... arguments) {
        ChildProcess.run(log(), command(program, arguments));
    }

    /** Returns the file of the server's log. */
    public Path log() {
        return directory.resolve("log");
    }
}
