package dev.shelfmark.compat.broker.commands;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Neither an error, nor its stack trace, nor a library's log shows the credentials of an object storage. */
@Tag("long-commands")
final class StorageSecretsTest {

    private static final String SECRET = "hushHUSHhush";
    private static final String SIGNATURE = "sv=2024-11-04&sp=rl&sig=" + SECRET + "%2B%3D";

    private final SoftAssertions softly = new SoftAssertions();

    @TempDir
    private Path directory = Path.of("");

    @Test
    void noFailureShowsASecret() throws IOException {
        SkippedBackEnds.abortIfNamed("postgres");
        HttpServer storage = quotingEveryRequest();
        String endpoint = "http://127.0.0.1:" + storage.getAddress().getPort();
        try (CatalogueServer catalogue = JdbcCatalogue.start()) {
            catalogue.register("a-cluster");
            ShelfmarkCommand command = ShelfmarkCommand.in(directory, catalogue.auditorSettings(), "");
            String azure = "azure://acme/tiered --bucket-endpoint " + endpoint + "/acme";

            check(command, azure, Map.of("AZURE_STORAGE_SAS_TOKEN", '"' + SIGNATURE + '"'), "quotation marks");
            check(command, azure, Map.of("AZURE_STORAGE_SAS_TOKEN", SIGNATURE + "|"), "cannot list");
            check(command, azure, Map.of("AZURE_STORAGE_SAS_TOKEN", SIGNATURE), "status 403");
            check(
                    command,
                    "s3://tiered --bucket-endpoint " + endpoint,
                    Map.of(
                            "AWS_ACCESS_KEY_ID", "AKIDTEST",
                            "AWS_SECRET_ACCESS_KEY", "of-no-worth",
                            "AWS_SESSION_TOKEN", SECRET),
                    "cannot list");
            check(
                    command,
                    "gs://tiered",
                    Map.of("GOOGLE_APPLICATION_CREDENTIALS", "{\n  \"private_key\": \"" + SECRET + "\"\n}"),
                    "to a valid file");
            check(
                    command,
                    "s3://tiered --bucket-endpoint " + endpoint,
                    Map.of(
                            "AWS_ACCESS_KEY_ID",
                            "AKIDTEST",
                            "AWS_SECRET_ACCESS_KEY",
                            "of-no-worth",
                            "HTTPS_PROXY",
                            "http://ann:" + SECRET + "#2@127.0.0.1:1",
                            "HTTP_PROXY",
                            "http://ann:" + SECRET + "#2@127.0.0.1:1"),
                    "Malformed proxy");
        } finally {
            storage.stop(0);
        }
        softly.assertAll();
    }

    private void check(ShelfmarkCommand command, String bucket, Map<String, String> variables, String reason) {
        Map<String, String> environment = new HashMap<>(command.environment());
        environment.putAll(variables);
        ShelfmarkCommand.Result result =
                new ShelfmarkCommand(directory, "", environment).ask(("check --debug --bucket " + bucket).split(" "));
        assertThat(result.exit()).as(result.output()).isNotZero();
        softly.assertThat(result.output())
                .as(variables.toString())
                .contains(reason, "\tat ")
                .doesNotContain(SECRET);
    }

    /** As the error pages of some proxies do. */
    private static HttpServer quotingEveryRequest() throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            try (exchange) {
                String request = exchange.getRequestURI().toString().replace("&", "&amp;") + " "
                        + exchange.getRequestHeaders().getFirst("X-Amz-Security-Token");
                byte[] answer = ("<Error><Code>AccessDenied</Code><Message>" + request + "</Message></Error>")
                        .getBytes(StandardCharsets.UTF_8);
                exchange.getResponseHeaders().add("Content-Type", "application/xml");
                exchange.sendResponseHeaders(403, answer.length);
                exchange.getResponseBody().write(answer);
            }
        });
        server.start();
        return server;
    }
}
