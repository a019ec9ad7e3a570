package dev.shelfmark.compat.broker.commands;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.interfaces.RSAPublicKey;
import java.time.Instant;
import java.util.Base64;
import java.util.Locale;

/** Stands in for an identity provider: gives everybody a signed token of the user ada, and publishes its key. */
final class OAuthServer implements AutoCloseable {

    static final String ISSUER = "tests";
    static final String AUDIENCE = "kafka";

    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

    OAuthServer() throws IOException, GeneralSecurityException {
        KeyPair keys = KeyPairGenerator.getInstance("RSA").generateKeyPair();
        RSAPublicKey key = (RSAPublicKey) keys.getPublic();
        serve("/keys", """
                {"keys": [{"kty": "RSA", "kid": "one", "alg": "RS256", "n": "%s", "e": "%s"}]}
                """.formatted(
                        encode(key.getModulus().toByteArray()),
                        encode(key.getPublicExponent().toByteArray())));
        serve("/token", "{\"access_token\": \"" + token(keys) + "\"}");
        server.start();
    }

    String keysUrl() {
        return url("/keys");
    }

    String tokenUrl() {
        return url("/token");
    }

    private String url(String path) {
        return "http://127.0.0.1:" + server.getAddress().getPort() + path;
    }

    private static String token(KeyPair keys) throws GeneralSecurityException {
        long now = Instant.now().getEpochSecond();
        String claims = String.format(
                Locale.ROOT,
                "{\"sub\": \"ada\", \"iss\": \"%s\", \"aud\": \"%s\", \"iat\": %d, \"exp\": %d}",
                ISSUER,
                AUDIENCE,
                now,
                now + 3_600);
        String signed = encode(bytes("{\"alg\": \"RS256\", \"kid\": \"one\"}")) + "." + encode(bytes(claims));
        Signature signature = Signature.getInstance("SHA256withRSA");
        signature.initSign(keys.getPrivate());
        signature.update(bytes(signed));
        return signed + "." + encode(signature.sign());
    }

    private void serve(String path, String json) {
        server.createContext(path, exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(200, 0);
                exchange.getResponseBody().write(bytes(json));
            }
        });
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String encode(byte[] bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
