package dev.shelfmark.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Reserves free ports on the loopback interface until {@link #close}. They are below the ephemeral range, so no client
 * connection takes one while a broker is down.
 *
 * <p>A port that can be bound may still belong to a server that is starting or restarting. Each JVM therefore has its own
 * block of ports, and hands them out in turn.
 */
public final class Ports implements AutoCloseable {

    /** Not a round number, because somebody may choose one for the quickstart's broker. */
    private static final int LOWEST = 20_137;

    private static final int HIGHEST = 32_000;
    private static final int BLOCK_SIZE = 1_000;

    /** The first port of this JVM's block. It stays bound, which tells other JVMs that the block is taken. */
    private static final ServerSocket BLOCK = claimBlock();

    private static final AtomicInteger TURN = new AtomicInteger();

    private final List<ServerSocket> held = new ArrayList<>();

    /** Returns a free port without reserving it. */
    public static int free() {
        try (Ports ports = new Ports()) {
            return ports.next();
        }
    }

    /** Reserves another free port. */
    public int next() {
        for (int attempt = 0; attempt < BLOCK_SIZE; attempt++) {
            int port = BLOCK.getLocalPort() + 1 + Math.floorMod(TURN.getAndIncrement(), BLOCK_SIZE - 1);
            try {
                held.add(new ServerSocket(port, 1, InetAddress.getLoopbackAddress()));
                return port;
            } catch (IOException taken) {
                // Try another port.
            }
        }
        throw new IllegalStateException("no port is free in the block that begins at " + BLOCK.getLocalPort());
    }

    private static ServerSocket claimBlock() {
        for (int first = LOWEST; first < HIGHEST; first += BLOCK_SIZE) {
            try {
                return new ServerSocket(first, 1, InetAddress.getLoopbackAddress());
            } catch (IOException taken) {
                // Try the next block.
            }
        }
        throw new IllegalStateException("no block of ports is free between " + LOWEST + " and " + HIGHEST);
    }

    /** Releases the ports, so that a broker can bind them. */
    @Override
    public void close() {
        for (ServerSocket socket : held) {
            try {
                socket.close();
            } catch (IOException e) {
                throw new UncheckedIOException("cannot free port " + socket.getLocalPort(), e);
            }
        }
        held.clear();
    }
}
