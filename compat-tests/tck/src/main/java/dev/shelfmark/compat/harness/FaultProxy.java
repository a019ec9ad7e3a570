package dev.shelfmark.compat.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/** A local TCP proxy that injects faults between a store and its server. It works with any protocol. */
public final class FaultProxy extends Faults {

    private static final long STOP_MILLIS = 5_000;

    private final InetSocketAddress server;
    private final int port;
    private final Set<ProxiedConnection> connections = ConcurrentHashMap.newKeySet();
    private final Queue<String> awaitedTexts = new ConcurrentLinkedQueue<>();
    private @Nullable ServerSocket listening;
    private @Nullable Thread acceptor;
    private boolean closed;

    /** Starts a proxy for a server, without faults at first. */
    public FaultProxy(String host, int serverPort) {
        this.server = new InetSocketAddress(host, serverPort);
        try {
            ServerSocket first = bind(0);
            this.port = first.getLocalPort();
            listen(first);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The host to which the store must connect. */
    public String host() {
        return InetAddress.getLoopbackAddress().getHostAddress();
    }

    /** The port at {@link #host}; stays the same while connections are refused. */
    public int port() {
        return port;
    }

    private static ServerSocket bind(int port) throws IOException {
        ServerSocket socket = new ServerSocket();
        socket.setReuseAddress(true);
        socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        return socket;
    }

    private void listen(ServerSocket socket) {
        listening = socket;
        Thread thread = new Thread(() -> accept(socket), "fault-proxy-" + port);
        thread.setDaemon(true);
        thread.start();
        acceptor = thread;
    }

    private void accept(ServerSocket socket) {
        while (!socket.isClosed()) {
            try {
                Socket client = socket.accept();
                ProxiedConnection connection = new ProxiedConnection(client, server, this, connections::remove);
                connections.add(connection);
                connection.start();
                if (socket.isClosed()) {
                    connection.cut();
                }
            } catch (IOException e) {
                // The listening socket was closed, which ends the loop, or a client left while connecting.
            }
        }
    }

    @Override
    public synchronized void refuse() {
        stopListening();
        cut();
    }

    private synchronized void stopListening() {
        if (listening == null || acceptor == null) {
            return;
        }
        try {
            listening.close();
            // The operating system accepts connections until the blocked thread has returned.
            acceptor.join(STOP_MILLIS);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        listening = null;
        acceptor = null;
    }

    /**
     * Waits for requests that contain these texts, in this order, and delivers them. All connections that are open then
     * stop carrying data for good, and neither side is told, as when a NAT forgets them. New connections work.
     */
    public void vanishAfter(String... texts) {
        awaitedTexts.addAll(List.of(texts));
    }

    /** Whether the connections have vanished since the last call of {@link #vanishAfter}. */
    public boolean hasVanished() {
        return awaitedTexts.isEmpty();
    }

    void beforeDelivery(byte[] request, int length) {
        String awaited = awaitedTexts.peek();
        if (awaited != null
                && new String(request, 0, length, StandardCharsets.ISO_8859_1).contains(awaited)
                && awaitedTexts.remove(awaited)
                && awaitedTexts.isEmpty()) {
            connections.forEach(ProxiedConnection::vanish);
        }
    }

    @Override
    public void cut() {
        connections.forEach(ProxiedConnection::cut);
    }

    @Override
    public synchronized void heal() {
        super.heal();
        if (listening == null && !closed) {
            try {
                listen(bind(port));
            } catch (IOException e) {
                throw new UncheckedIOException("port " + port + " was taken by someone else meanwhile", e);
            }
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        refuse();
        super.heal();
    }
}
