package dev.shelfmark.compat.containers;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import dev.shelfmark.compat.broker.Keystore;
import dev.shelfmark.servers.ChildProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Duration;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.awaitility.Awaitility;

/** What the API server sees of a node: the status of its pods, and their logs, which {@code kubectl logs} can follow. */
final class Node implements AutoCloseable {

    private final ControlPlane kubernetes;
    private final HttpsServer server;

    Node(ControlPlane kubernetes, Path directory) throws IOException, GeneralSecurityException {
        this.kubernetes = kubernetes;
        Keystore key = Keystore.create(directory.resolve("node.p12"), "secret");
        char[] password = key.password().toCharArray();
        KeyManagerFactory managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        managers.init(KeyStore.getInstance(key.file().toFile(), password), password);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(managers.getKeyManagers(), null, null);
        server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(tls));
        server.start();
        kubernetes.run("""
                kubectl create -f - <<END
                apiVersion: v1
                kind: Node
                metadata: {name: node}
                status:
                  addresses: [{type: InternalIP, address: 127.0.0.1}]
                  daemonEndpoints: {kubeletEndpoint: {Port: %s}}
                END
                """.formatted(server.getAddress().getPort()));
    }

    /** Reports that a pod is running here, with the output of a process as its log. */
    void reportStart(JsonNode pod, ChildProcess container) throws IOException {
        String name = pod.at("/metadata/name").asText();
        server.createContext(
                "/containerLogs/" + ControlPlane.NAMESPACE + "/" + name, request -> follow(container, request));
        kubernetes.run("""
                kubectl create -f - <<END
                apiVersion: v1
                kind: Binding
                metadata: {name: %1$s}
                target: {name: node}
                END
                kubectl patch pod %1$s --subresource=status --type=merge -p '{"status": {"phase": "Running"}}'
                """.formatted(name));
    }

    private static void follow(ChildProcess container, HttpExchange request) throws IOException {
        try (request) {
            request.sendResponseHeaders(200, 0);
            int[] sent = {0};
            Awaitility.await(container + " to end")
                    .atMost(Duration.ofMinutes(10))
                    .until(() -> {
                        boolean hasEnded = !container.alive();
                        String log = container.output();
                        request.getResponseBody().write(log.substring(sent[0]).getBytes(StandardCharsets.UTF_8));
                        request.getResponseBody().flush();
                        sent[0] = log.length();
                        return hasEnded;
                    });
        }
    }

    /** Reports how a pod with one container has ended. */
    void reportExit(JsonNode pod, int exitCode) throws IOException {
        kubernetes.run(
                """
                kubectl patch pod %s --subresource=status --type=merge -p '{"status": {"phase": "%s", "containerStatuses":
                  [{"name": "shelfmark", "image": "", "imageID": "", "ready": false, "restartCount": 0,
                    "state": {"terminated": {"exitCode": %s}}}]}}'
                """.formatted(pod.at("/metadata/name").asText(), exitCode == 0 ? "Succeeded" : "Failed", exitCode));
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
