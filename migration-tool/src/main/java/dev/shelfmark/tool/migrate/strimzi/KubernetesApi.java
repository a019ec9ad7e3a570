package dev.shelfmark.tool.migrate.strimzi;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.net.HostAndPort;
import dev.shelfmark.text.TextFiles;
import dev.shelfmark.tool.support.failure.CommandException;
import dev.shelfmark.tool.support.failure.FileErrors;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.List;
import java.util.Map;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;

/**
 * A minimal, read-only client for Kubernetes' API, which lists Strimzi's resources in the namespace of the command's
 * pod. It logs in with the pod's service account.
 */
final class KubernetesApi {

    private static final int TIMEOUT_MS = 10_000;

    private final Path serviceAccount;
    private final String server;
    private final String apiVersion;

    KubernetesApi(Path serviceAccount, Map<String, String> environment, String apiVersion) {
        String host = environment.get("KUBERNETES_SERVICE_HOST");
        if (host == null) {
            throw CommandException.usage("--strimzi only works in a pod, but KUBERNETES_SERVICE_HOST is not set");
        }
        this.serviceAccount = serviceAccount;
        this.apiVersion = apiVersion;
        this.server = HostAndPort.fromHost(host) + ":" + environment.getOrDefault("KUBERNETES_SERVICE_PORT", "443");
    }

    String namespace() {
        return read("namespace");
    }

    /** Returns all resources of one kind, which is given by its plural name, such as {@code kafkas}. */
    List<JsonNode> list(String kind) {
        URI address =
                URI.create("https://" + server + "/apis/" + apiVersion + "/namespaces/" + namespace() + "/" + kind);
        try {
            HttpsURLConnection request = (HttpsURLConnection) address.toURL().openConnection(Proxy.NO_PROXY);
            request.setSSLSocketFactory(trustingTheClustersCa());
            request.setConnectTimeout(TIMEOUT_MS);
            request.setReadTimeout(TIMEOUT_MS);
            request.setInstanceFollowRedirects(false);
            request.setRequestProperty("Accept", "application/json");
            // We read the token for each request, because Kubernetes rotates it.
            request.setRequestProperty("Authorization", "Bearer " + read("token"));
            requireSuccess(request.getResponseCode(), address);
            try (InputStream body = request.getInputStream()) {
                return new ObjectMapper()
                        .readTree(body)
                        .path("items")
                        .valueStream()
                        .toList();
            }
        } catch (IOException e) {
            throw CommandException.kafka("cannot read " + address + " from Kubernetes: " + e, e);
        }
    }

    private static void requireSuccess(int status, URI address) {
        String answer = "Kubernetes returned the status " + status + " for " + address;
        switch (status) {
            case HttpURLConnection.HTTP_OK -> {}
            case HttpURLConnection.HTTP_FORBIDDEN ->
                throw CommandException.usage(answer + ". Give the pod's service account the role of account.yaml");
            case HttpURLConnection.HTTP_NOT_FOUND ->
                throw CommandException.usage(
                        answer + ". --strimzi needs Strimzi 0.49 or newer, and an apiVersion that it serves");
            default -> throw CommandException.kafka(answer, null);
        }
    }

    private SSLSocketFactory trustingTheClustersCa() {
        Path file = serviceAccount.resolve("ca.crt");
        try (InputStream certificates = Files.newInputStream(file)) {
            KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
            trusted.load(null, null);
            for (Certificate ca : CertificateFactory.getInstance("X.509").generateCertificates(certificates)) {
                trusted.setCertificateEntry("ca-" + trusted.size(), ca);
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(trusted);
            SSLContext tls = SSLContext.getInstance("TLS");
            tls.init(null, trust.getTrustManagers(), null);
            return tls.getSocketFactory();
        } catch (IOException | GeneralSecurityException e) {
            throw CommandException.usage("--strimzi cannot use the certificate " + file + ": " + e, e);
        }
    }

    private String read(String name) {
        Path file = serviceAccount.resolve(name);
        try {
            return TextFiles.text(file, TextFiles.SMALL).strip();
        } catch (IOException e) {
            throw CommandException.usage(
                    "--strimzi needs the pod's service account, but cannot read " + file + ": " + FileErrors.reason(e),
                    e);
        }
    }
}
