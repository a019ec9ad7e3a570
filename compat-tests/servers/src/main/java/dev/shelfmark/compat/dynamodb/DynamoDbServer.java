package dev.shelfmark.compat.dynamodb;

import dev.shelfmark.servers.ChildProcess;
import dev.shelfmark.servers.Docker;
import dev.shelfmark.servers.Machine;
import dev.shelfmark.servers.MissingPrerequisite;
import dev.shelfmark.servers.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.testcontainers.containers.GenericContainer;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/**
 * A DynamoDB server for tests. It is the first of these that is available:
 *
 * <ol>
 *   <li>the endpoint that {@code -Dcompat.dynamodb.endpoint} or the variable {@code COMPAT_DYNAMODB_ENDPOINT} names;
 *   <li>{@code amazon/dynamodb-local} in Docker, if {@code -Dcompat.dynamodb.docker} or {@code COMPAT_DYNAMODB_DOCKER}
 *       is {@code true}. It is never the default, because it has licence terms of its own;
 *   <li>{@code dynoxide}, a single binary that npm installs into the user's cache.
 * </ol>
 *
 * @param description names the server in messages
 * @param stop stops the server, unless it is an external one
 * @param awsRegion the region if this is AWS itself, else null
 */
public record DynamoDbServer(
        URI endpoint,
        String description,
        Runnable stop,
        @Nullable String awsRegion) implements AutoCloseable {

    private static final String IMAGE = "amazon/dynamodb-local:3.3.1";
    private static final int IMAGE_PORT = 8000;
    private static final Duration START_LIMIT = Duration.ofSeconds(20);
    private static final AwsBasicCredentials CREDENTIALS = AwsBasicCredentials.create("AKIDTEST", "of-no-worth");

    private DynamoDbServer(URI endpoint, String description, Runnable stop) {
        this(endpoint, description, stop, null);
    }

    /** Returns AWS itself, with the address and the credentials that the SDK finds by default. */
    static DynamoDbServer onAws(String region) {
        return new DynamoDbServer(URI.create("https://dynamodb." + region + ".amazonaws.com"), "AWS", () -> {}, region);
    }

    boolean isOnAws() {
        return awsRegion != null;
    }

    /**
     * Starts a server that keeps its data in memory and stops when this JVM exits.
     *
     * @throws MissingPrerequisite if none is available
     */
    public static DynamoDbServer start() {
        return external().orElseGet(() -> Machine.wantsDynamoDbInDocker() ? container() : dynoxide(null));
    }

    /**
     * Like {@link #start}, but a local process keeps its data in an existing directory. The directory appears in its
     * command line, by which the quickstart finds and stops it later.
     *
     * @param lasting whether the server must outlive this JVM, which rules out a container
     */
    public static DynamoDbServer startIn(Path directory, boolean lasting) {
        return external()
                .orElseGet(() -> !lasting && Machine.wantsDynamoDbInDocker() ? container() : dynoxide(directory));
    }

    private static Optional<DynamoDbServer> external() {
        return Machine.dynamoDbEndpoint()
                .map(endpoint -> new DynamoDbServer(URI.create(endpoint), "an external server", () -> {}));
    }

    @SuppressWarnings("resource") // Closed by close(), or by Testcontainers when the JVM ends.
    private static DynamoDbServer container() {
        if (!Docker.isAvailable()) {
            throw new MissingPrerequisite("Amazon's emulator needs Docker; start it, or unset COMPAT_DYNAMODB_DOCKER");
        }
        GenericContainer<?> container = new GenericContainer<>(IMAGE)
                .withExposedPorts(IMAGE_PORT)
                .withCommand("-jar", "DynamoDBLocal.jar", "-inMemory", "-sharedDb");
        container.start();
        URI endpoint = URI.create("http://" + container.getHost() + ":" + container.getMappedPort(IMAGE_PORT));
        return new DynamoDbServer(endpoint, IMAGE + " in Docker", container::stop);
    }

    private static DynamoDbServer dynoxide(@Nullable Path directory) {
        if (System.getProperty("compat.excluded.tags", "").contains("dynamodb")) {
            throw new IllegalStateException("this part of the tests must run without npm, so add @Tag(\"dynamodb\")");
        }
        int port = Ports.free();
        String binary = installDynoxide().toString();
        List<String> command =
                new ArrayList<>(List.of(binary, "--host", "127.0.0.1", "--port", Integer.toString(port)));
        if (directory != null) {
            command.addAll(List.of("--db-path", directory + "/dynamodb.sqlite"));
        }
        ChildProcess process = ChildProcess.start("dynoxide", command, ChildProcess.NO_LOG, directory == null);
        Awaitility.await(binary)
                .atMost(START_LIMIT)
                .pollInterval(Duration.ofMillis(20))
                .failFast(binary + " has ended", () -> !process.alive())
                .ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(() -> new Socket(InetAddress.getLoopbackAddress(), port).close());
        String description = "dynoxide " + Machine.DYNOXIDE_VERSION + ", process " + process.pid();
        return new DynamoDbServer(URI.create("http://127.0.0.1:" + port), description, process::kill);
    }

    private static Path installDynoxide() {
        try {
            return Machine.dynoxide();
        } catch (IllegalStateException e) {
            throw new MissingPrerequisite(String.valueOf(e.getMessage()));
        }
    }

    /** Returns the store's settings for a table on this server, as a mutable map. */
    public Map<String, String> settings(String table) {
        if (awsRegion != null) {
            return new HashMap<>(Map.of("dynamodb.region", awsRegion, "dynamodb.table", table));
        }
        Map<String, String> settings = new HashMap<>();
        settings.put("dynamodb.region", Region.EU_CENTRAL_1.id());
        settings.put("dynamodb.endpoint", endpoint.toString());
        settings.put("dynamodb.table", table);
        settings.put("dynamodb.credentials.access.key.id", CREDENTIALS.accessKeyId());
        settings.put("dynamodb.credentials.secret.access.key", CREDENTIALS.secretAccessKey());
        return settings;
    }

    /** Gives an existing item a state that no version knows. */
    void corruptState(String table, String pk, String sk, String attribute) {
        try (DynamoDbClient client = client()) {
            client.updateItem(request -> request.tableName(table)
                    .key(Map.of("pk", AttributeValue.fromS(pk), "sk", AttributeValue.fromS(sk)))
                    .updateExpression("SET #state = :unknown")
                    .conditionExpression("attribute_exists(#state)")
                    .expressionAttributeNames(Map.of("#state", attribute))
                    .expressionAttributeValues(Map.of(":unknown", AttributeValue.fromS("FROM_A_NEWER_BUILD"))));
        }
    }

    /** Deletes an existing item, bypassing the store. */
    public void deleteItem(String table, String pk, String sk) {
        try (DynamoDbClient client = client()) {
            client.deleteItem(request -> request.tableName(table)
                    .key(Map.of("pk", AttributeValue.fromS(pk), "sk", AttributeValue.fromS(sk)))
                    .conditionExpression("attribute_exists(pk)"));
        }
    }

    DynamoDbClient client() {
        if (awsRegion != null) {
            return DynamoDbClient.builder().region(Region.of(awsRegion)).build();
        }
        return DynamoDbClient.builder()
                .region(Region.EU_CENTRAL_1)
                .endpointOverride(endpoint)
                .credentialsProvider(() -> CREDENTIALS)
                .build();
    }

    @Override
    public void close() {
        stop.run();
    }
}
