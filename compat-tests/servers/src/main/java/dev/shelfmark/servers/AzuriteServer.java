package dev.shelfmark.servers;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;

/** Microsoft's emulator of Azure Blob Storage, with one account in memory. npm installs it at the first use. */
public final class AzuriteServer implements AutoCloseable {

    /** The account's name. */
    public static final String ACCOUNT = "shelfmark";

    /** The account's key, which opens nothing else. */
    public static final String KEY = "b2Ytbm8td29ydGg=";

    private static final String VERSION = "3.35.0";
    private static final Duration START_LIMIT = Duration.ofMinutes(2);

    private final int port = Ports.free();
    private final ChildProcess process;

    /** Starts the server, and waits until it listens. */
    public AzuriteServer() {
        process = ChildProcess.start(
                "azurite",
                List.of(
                        "env",
                        "AZURITE_ACCOUNTS=" + ACCOUNT + ":" + KEY,
                        install().resolve("node_modules/.bin/azurite-blob").toString(),
                        "--blobHost=127.0.0.1",
                        "--blobPort=" + port,
                        "--inMemoryPersistence",
                        "--disableTelemetry",
                        // The SDK may be newer than the emulator.
                        "--skipApiVersionCheck"),
                ChildProcess.NO_LOG,
                true);
        Awaitility.await("Azurite")
                .atMost(START_LIMIT)
                .failFast("Azurite has ended", () -> !process.alive())
                .ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(() -> new Socket(InetAddress.getLoopbackAddress(), port).close());
    }

    private static Path install() {
        return Machine.install("azurite-" + VERSION, Machine.npm("azurite@" + VERSION));
    }

    /** Returns the account's address. */
    public URI endpoint() {
        return URI.create("http://127.0.0.1:" + port + "/" + ACCOUNT);
    }

    @Override
    public void close() {
        process.kill();
    }
}
