package dev.shelfmark.compat.harness;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.kafka.common.utils.Utils;

/** One connection of a {@link FaultProxy}: two threads, one for each direction. */
final class ProxiedConnection {

    private static final int CONNECT_MILLIS = 5_000;
    private static final int CHUNK = 64 * 1024;
    private static final Duration LONGEST_HOLD = Duration.ofMinutes(2);

    private final Socket client;
    private final Socket server = new Socket();
    private final InetSocketAddress address;
    private final FaultProxy faults;
    private final Consumer<ProxiedConnection> whenDone;
    private final AtomicBoolean answered = new AtomicBoolean(true);
    private volatile boolean swallowing;
    private volatile boolean hasVanished;

    ProxiedConnection(
            Socket client, InetSocketAddress address, FaultProxy faults, Consumer<ProxiedConnection> whenDone) {
        this.client = client;
        this.address = address;
        this.faults = faults;
        this.whenDone = whenDone;
    }

    void start() {
        thread("requests", this::requests);
    }

    private interface Pump {
        void run() throws IOException, InterruptedException;
    }

    /** Forwards one direction, and cuts the connection when that ends for any reason. */
    private void thread(String name, Pump pump) {
        Runnable body = () -> {
            try {
                pump.run();
            } catch (IOException | InterruptedException ended) {
                // One side has closed the connection. Cutting it tells the other.
            } finally {
                if (!hasVanished) {
                    cut();
                }
            }
        };
        Thread thread = new Thread(body, "fault-proxy-" + name + "-" + client.getPort());
        thread.setDaemon(true);
        thread.start();
    }

    private void requests() throws IOException, InterruptedException {
        hold(false);
        client.setTcpNoDelay(true);
        server.setTcpNoDelay(true);
        server.connect(new InetSocketAddress(address.getHostString(), address.getPort()), CONNECT_MILLIS);
        thread("answers", this::answers);
        byte[] chunk = new byte[CHUNK];
        for (int read; (read = client.getInputStream().read(chunk)) >= 0; ) {
            if (hasVanished) {
                continue;
            }
            hold(true);
            if (answered.getAndSet(false)) {
                Faults.Single fault = faults.requestBegins();
                if (fault == Faults.Single.CUT_BEFORE) {
                    return;
                }
                swallowing = fault == Faults.Single.SWALLOW_ANSWER;
            }
            faults.beforeDelivery(chunk, read);
            server.getOutputStream().write(chunk, 0, read);
        }
    }

    private void answers() throws IOException, InterruptedException {
        byte[] chunk = new byte[CHUNK];
        for (int read; (read = server.getInputStream().read(chunk)) >= 0; ) {
            if (swallowing || hasVanished) {
                break;
            }
            hold(false);
            answered.set(true);
            client.getOutputStream().write(chunk, 0, read);
        }
    }

    private void hold(boolean request) throws InterruptedException, IOException {
        if (!faults.letPass(request, LONGEST_HOLD, client::isClosed)) {
            throw new IOException("cut while it was held");
        }
    }

    void vanish() {
        hasVanished = true;
    }

    /** Closes both ends. Safe to call from any thread at any time. */
    void cut() {
        Utils.closeQuietly(client, "the client's socket");
        Utils.closeQuietly(server, "the server's socket");
        whenDone.accept(this);
    }
}
