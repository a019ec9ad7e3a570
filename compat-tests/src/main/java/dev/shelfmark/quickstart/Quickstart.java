package dev.shelfmark.quickstart;

import dev.shelfmark.servers.MissingPrerequisite;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bin/quickstart}. Exit codes: 0 if every record was read back, 1 on a failure, 2 if it could not start. */
@Command(
        name = "bin/quickstart",
        mixinStandardHelpOptions = true,
        usageHelpWidth = 120,
        description = {
            "Starts a database and a Kafka broker whose tiered-storage catalogue is in it, writes records, waits until they are"
                    + " in the remote tier only, kills the broker, starts it again, and reads every record back."
        },
        footer = {"", "Stops and removes everything at the end, unless you pass --keep."})
public final class Quickstart implements Callable<Integer> {

    static final int FAILED = 1;
    static final int CANNOT_BEGIN = 2;
    static final int INTERRUPTED = 130;
    private static final long NEEDED_MIB = 600;

    @Option(names = "--keep", description = "Leave everything running, and print how to reach it.")
    private boolean keep;

    @Option(names = "--stop", description = "Only stop and remove what an earlier run with --keep left.")
    private boolean stop;

    @Option(
            names = "--store",
            defaultValue = "jdbc",
            description = "Where the catalogue is kept: jdbc (PostgreSQL) or dynamodb (an emulator: the one whose"
                    + " endpoint COMPAT_DYNAMODB_ENDPOINT names, else one in Docker, else one from npm; with --keep none in"
                    + " Docker). Default: ${DEFAULT-VALUE}.")
    private Demonstration.Store store = Demonstration.Store.jdbc;

    @Option(
            names = "--port",
            defaultValue = "0",
            description = "The broker's port on the loopback interface. Default: any free one.")
    private int port;

    @Option(names = "--records", defaultValue = "5000", description = "How many records. Default: ${DEFAULT-VALUE}.")
    private int records;

    private Quickstart() {}

    /** Runs the command and ends the JVM with its exit code. */
    public static void main(String[] args) {
        CommandLine line = new CommandLine(new Quickstart());
        line.setExecutionExceptionHandler((failure, command, parsed) -> {
            command.getErr().println();
            command.getErr().println("quickstart: error: " + failure.getMessage());
            if (failure instanceof MissingPrerequisite) {
                return CANNOT_BEGIN;
            }
            if (!(failure instanceof IllegalStateException)) {
                failure.printStackTrace(command.getErr());
            }
            return FAILED;
        });
        System.exit(line.execute(args));
    }

    @Override
    public Integer call() throws IOException {
        Narrator narrator = new Narrator(System.out);
        try (Workspace workspace = Workspace.claim()) {
            if (stop) {
                narrator.say(workspace.removeKept() ? "Stopped and removed." : "Nothing was left running.");
                return 0;
            }
            checkMachine(workspace.directory());
            workspace.begin();
            try (Demonstration demonstration = new Demonstration(narrator, workspace, store, port, keep)) {
                demonstration.run(records);
            } catch (RuntimeException | AssertionError e) {
                if (workspace.exiting()) {
                    return INTERRUPTED;
                }
                throw e;
            }
            return 0;
        }
    }

    private void checkMachine(Path directory) throws IOException {
        long free = Files.getFileStore(directory.getParent()).getUsableSpace() / (1024 * 1024);
        if (free < NEEDED_MIB) {
            throw new MissingPrerequisite("only " + free + " MiB are free for " + directory + ", but " + NEEDED_MIB
                    + " MiB are needed; free some space, or set TMPDIR to a directory on another disk");
        }
        try {
            new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
        } catch (IOException | IllegalArgumentException e) {
            throw new MissingPrerequisite("cannot use port " + port + " (" + e.getMessage()
                    + "); choose another, or omit --port to use a free one");
        }
    }
}
