package dev.shelfmark.compat.releases;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.servers.ChildProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Saves and loads a whole catalogue in the database's own form, without any code of the stores. */
final class Dumps {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static final String SQL = "catalogue.sql";

    /** The table's definition, then an item on each line. */
    private static final String ITEMS = "table.jsonl";

    private Dumps() {}

    static void save(CatalogueServer catalogue, Path directory) throws Exception {
        if (catalogue instanceof JdbcCatalogue postgres) {
            Path file = directory.resolve(SQL);
            Files.write(
                    file,
                    pgDump(
                            postgres,
                            JdbcCatalogue.DATABASE,
                            file,
                            "--inserts",
                            "--no-owner",
                            "--no-acl",
                            "--no-comments"));
        } else {
            saveTable(catalogue.ownerSettings(), directory.resolve(ITEMS));
        }
    }

    /** Loads a dump into a server that has no catalogue yet. */
    static void load(Path directory, CatalogueServer catalogue) throws Exception {
        if (catalogue instanceof JdbcCatalogue postgres) {
            postgres.server()
                    .execute(JdbcCatalogue.DATABASE, "set role owner;" + Files.readString(directory.resolve(SQL)));
            return;
        }
        List<String> lines = Files.readAllLines(directory.resolve(ITEMS));
        call(catalogue.ownerSettings(), "CreateTable", lines.get(0));
        for (String item : lines.subList(1, lines.size())) {
            call(catalogue.ownerSettings(), "PutItem", "{\"Item\":" + item + "}");
        }
    }

    /** Returns what {@code pg_dump} prints, for which it uses the file. */
    static List<String> pgDump(JdbcCatalogue catalogue, String database, Path file, String... options)
            throws IOException {
        Path program = catalogue.server().programs().resolve("pg_dump");
        List<String> command = new ArrayList<>(List.of(program.toString()));
        command.addAll(List.of(options));
        command.add(catalogue
                .server()
                .url(database)
                .replace(
                        "jdbc:postgresql://",
                        "postgresql://owner:" + catalogue.server().password() + "@"));
        Files.deleteIfExists(file);
        ChildProcess.run(file, command);
        // Without comments, psql's own commands, and time limits, some of which older servers do not know.
        return Files.readAllLines(file).stream()
                .filter(line -> !line.matches("|--.*|\\\\.*|SET \\w+_timeout .*"))
                .toList();
    }

    private static void saveTable(Map<String, String> settings, Path file) throws Exception {
        ObjectNode table = (ObjectNode) call(settings, "DescribeTable", "{}").get("Table");
        table.retain("KeySchema", "AttributeDefinitions", "LocalSecondaryIndexes")
                .put("BillingMode", "PAY_PER_REQUEST");
        table.get("LocalSecondaryIndexes")
                .forEach(index -> ((ObjectNode) index).retain("IndexName", "KeySchema", "Projection"));
        List<String> lines = new ArrayList<>(List.of(table.toString()));
        call(settings, "Scan", "{\"ConsistentRead\":true}").get("Items").forEach(item -> lines.add(item.toString()));
        Files.write(file, lines);
    }

    /** Calls an emulator, which checks no signature. The SDK has no way to send or receive items as JSON. */
    private static JsonNode call(Map<String, String> settings, String operation, String body) throws Exception {
        ObjectNode content = ((ObjectNode) JSON.readTree(body)).put("TableName", settings.get("dynamodb.table"));
        String scope =
                settings.get("dynamodb.credentials.access.key.id") + "/20260101/" + settings.get("dynamodb.region");
        HttpRequest request = HttpRequest.newBuilder(URI.create(settings.get("dynamodb.endpoint") + "/"))
                .version(HttpClient.Version.HTTP_1_1)
                .timeout(Duration.ofMinutes(1))
                .header(
                        "Authorization",
                        "AWS4-HMAC-SHA256 Credential=" + scope
                                + "/dynamodb/aws4_request, SignedHeaders=host, Signature=0")
                .header("Content-Type", "application/x-amz-json-1.0")
                .header("X-Amz-Date", "20260101T000000Z")
                .header("X-Amz-Target", "DynamoDB_20120810." + operation)
                .POST(HttpRequest.BodyPublishers.ofString(content.toString()))
                .build();
        HttpResponse<String> response = HTTP.send(request, HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() != 200) {
            throw new IOException(operation + " failed: " + response.body());
        }
        return JSON.readTree(response.body());
    }
}
