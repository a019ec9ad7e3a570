package dev.shelfmark.tool;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Stands in for the services of AWS that issue credentials, and for an empty S3 and DynamoDB. Each service issues an
 * access key with its own name, so that a signature shows which login was used. The host always has an instance role.
 */
final class AwsStandIn implements AutoCloseable {

    /** Every secret and token that the stand-in issues. */
    static final String SECRET = "of-no-worth";

    /** The token that SSO accepts. */
    static final String SSO_TOKEN = SECRET + "-sso";

    private static final Pattern SIGNATURE = Pattern.compile("Credential=(\\w+)/\\d+/[\\w-]+/(\\w+)/");

    /** The access keys that have signed a request to S3 or DynamoDB. */
    final Set<String> keys = ConcurrentHashMap.newKeySet();

    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final Instant expiry = Instant.now().plus(Duration.ofHours(1));

    private record Answer(int status, String body) {}

    AwsStandIn() throws IOException {
        server.createContext("/", exchange -> {
            try (exchange) {
                Answer answer = answer(exchange);
                byte[] body = answer.body().getBytes(StandardCharsets.UTF_8);
                exchange.sendResponseHeaders(answer.status(), body.length);
                exchange.getResponseBody().write(body);
            }
        });
        server.start();
    }

    String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    private Answer answer(HttpExchange request) throws IOException {
        String body = new String(request.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
        Matcher signed = SIGNATURE.matcher(header(request, "Authorization"));
        if (signed.find()) {
            return answerSigned(signed.group(2), signed.group(1));
        }
        return switch (request.getRequestURI().getPath()) {
            case "/latest/api/token", "/latest/meta-data/iam/security-credentials/" -> new Answer(200, "host");
            case "/latest/meta-data/iam/security-credentials/host" -> ok("""
                    {"AccessKeyId": "INSTANCE", "SecretAccessKey": "%1$s", "Token": "%1$s", "Expiration": "%2$s"}""");
            case "/federation/credentials" ->
                header(request, "x-amz-sso_bearer_token").equals(SSO_TOKEN) ? ok("""
                        {"roleCredentials": {"accessKeyId": "SSO", "secretAccessKey": "%1$s", "sessionToken": "%1$s",
                          "expiration": %3$s}}""") : new Answer(401, """
                        {"__type": "UnauthorizedException", "message": "Session token not found or invalid"}""");
            case "/token" -> ok("{\"accessToken\": \"" + SSO_TOKEN + "\", \"expiresIn\": 3600}");
            case "/v1/token" -> ok("""
                    {"accessToken": {"accessKeyId": "RENEWED", "secretAccessKey": "%1$s", "sessionToken": "%1$s"},
                      "tokenType": "aws_sigv4", "expiresIn": 900, "refreshToken": "%1$s"}""");
            default ->
                body.contains("AssumeRoleWithWebIdentity")
                        ? role("AssumeRoleWithWebIdentity", "WEB")
                        : new Answer(404, "not found");
        };
    }

    private Answer answerSigned(String service, String key) {
        if (service.equals("sts")) {
            // As AWS does, the refusal of a signature quotes the request.
            return key.equals("MISTYPED")
                    ? new Answer(403, """
                    <ErrorResponse><Error><Code>SignatureDoesNotMatch</Code><Message>The signature does not match.

                    x-amz-security-token:%s</Message></Error></ErrorResponse>""".formatted(SECRET))
                    : role("AssumeRole", "ROLE_BY_" + key);
        }
        keys.add(key);
        return new Answer(
                200,
                service.equals("s3") ? "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>" : "{}");
    }

    private Answer role(String action, String key) {
        return new Answer(200, """
                <%1$sResponse><%1$sResult><Credentials><AccessKeyId>%2$s</AccessKeyId>
                <SecretAccessKey>%3$s</SecretAccessKey><SessionToken>%3$s</SessionToken><Expiration>%4$s</Expiration>
                </Credentials></%1$sResult></%1$sResponse>""".formatted(action, key, SECRET, expiry));
    }

    private Answer ok(String format) {
        return new Answer(200, format.formatted(SECRET, expiry, expiry.toEpochMilli()));
    }

    private static String header(HttpExchange request, String name) {
        return Objects.requireNonNullElse(request.getRequestHeaders().getFirst(name), "");
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
