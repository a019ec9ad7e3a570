package dev.shelfmark.tool.migrate.brokerfile;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Poses as PostgreSQL, asks for the password in clear text, and records whatever a client sends. */
final class PasswordListener implements AutoCloseable {

    private static final byte[] ASK_FOR_PASSWORD = {'R', 0, 0, 0, 8, 0, 0, 0, 3};

    /** Every connection adds at least one entry. */
    final List<String> received = new CopyOnWriteArrayList<>();

    private final ServerSocket server = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());

    PasswordListener() throws IOException {
        new Thread(this::serve, "password-listener").start();
    }

    String url() {
        return "jdbc:postgresql://127.0.0.1:" + server.getLocalPort()
                + "/kafka?sslmode=disable&gssEncMode=disable&requireAuth=password";
    }

    private void serve() {
        while (!server.isClosed()) {
            try (Socket client = server.accept()) {
                client.setSoTimeout(30_000);
                DataInputStream in = new DataInputStream(client.getInputStream());
                record(in);
                client.getOutputStream().write(ASK_FOR_PASSWORD);
                in.readByte();
                record(in);
            } catch (IOException e) {
                received.add(e.toString());
            }
        }
    }

    private void record(DataInputStream in) throws IOException {
        received.add(new String(in.readNBytes(in.readInt() - Integer.BYTES), StandardCharsets.UTF_8));
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
