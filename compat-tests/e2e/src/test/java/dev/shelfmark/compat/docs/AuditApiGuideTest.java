package dev.shelfmark.compat.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.compat.dynamodb.DynamoDbServer;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.compat.postgres.PostgresDatabase;
import dev.shelfmark.compat.store.Segments;
import dev.shelfmark.compat.store.TestPartition;
import dev.shelfmark.servers.ChildProcess;
import dev.shelfmark.servers.LocalPostgres;
import dev.shelfmark.servers.PostgresServer;
import dev.shelfmark.servers.StoreProviders;
import dev.shelfmark.store.CatalogueStore;
import dev.shelfmark.store.LeaderEpochs;
import dev.shelfmark.store.PartitionKey;
import dev.shelfmark.store.Retention;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.store.SegmentState;
import dev.shelfmark.store.StoreContext;
import dev.shelfmark.store.StoreListener;
import dev.shelfmark.store.StoreProvider;
import dev.shelfmark.store.cluster.ClusterRecord;
import dev.shelfmark.store.cluster.ClusterState;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows docs/guides/audit-api.md as its reader would: builds the page's project with Maven, from nothing but the published
 * poms and jars, and runs the program against both stores.
 */
@Tag("long-commands")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class AuditApiGuideTest {

    private static final Map<String, String> ARTIFACTS = Map.of(
            "api/spi", "shelfmark-spi",
            "api/catalogue", "shelfmark-catalogue",
            "api/audit", "shelfmark-audit",
            "api/plugin", "shelfmark-plugin",
            "jdbc-store", "shelfmark-jdbc-store",
            "dynamodb-store", "shelfmark-dynamodb-store");

    private final String page = Pages.read(Pages.ROOT.resolve("docs/guides/audit-api.md"));
    private final List<String> commands = block("sh").lines().toList();
    private Path project = Path.of("");
    private Path repository = Path.of("");

    @BeforeAll
    void build(@TempDir Path directory) throws IOException {
        String version = first(Pages.read(Checkout.root().resolve("pom.xml")), "<version>(.*?)</version>");
        project = directory.resolve("project");
        Files.createDirectories(project.resolve("src/main/java"));
        Files.writeString(project.resolve("pom.xml"), block("xml").replace("VERSION", version));
        Files.writeString(project.resolve("src/main/java/OldData.java"), block("java"));
        Files.writeString(
                project.resolve("src/main/java/Feed.java"), first(page, "(?ms)^## Follow.*?^```java\\R(.*?)^```"));
        repository = repositoryWithThisBuild(directory.resolve("repository"), version);
        run(commands.get(0) + " -B -Dmaven.repo.local='" + repository + "'");
    }

    /** Installs this build into a new repository, which shares all other artifacts with the user's. */
    private static Path repositoryWithThisBuild(Path repository, String version) throws IOException {
        Path ofUser =
                Path.of(System.getProperty("localRepository", System.getProperty("user.home") + "/.m2/repository"));
        linkAllBut(ofUser, repository, "dev");
        linkAllBut(Files.createDirectories(ofUser.resolve("dev")), repository.resolve("dev"), "shelfmark");
        Path group = repository.resolve("dev/shelfmark");
        install(Checkout.root().resolve("pom.xml"), group, "shelfmark", version, ".pom");
        for (Map.Entry<String, String> artifact : ARTIFACTS.entrySet()) {
            Path module = Checkout.root().resolve(artifact.getKey());
            String name = artifact.getValue();
            install(module.resolve("pom.xml"), group, name, version, ".pom");
            install(module.resolve("target/" + name + "-" + version + ".jar"), group, name, version, ".jar");
        }
        return repository;
    }

    private static void linkAllBut(Path from, Path to, String except) throws IOException {
        Files.createDirectories(to);
        try (Stream<Path> entries = Files.list(from)) {
            for (Path entry : entries.filter(each -> !each.endsWith(except)).toList()) {
                Files.createSymbolicLink(to.resolve(entry.getFileName()), entry);
            }
        }
    }

    private static void install(Path file, Path group, String name, String version, String ending) throws IOException {
        Files.copy(
                file,
                Files.createDirectories(group.resolve(name).resolve(version)).resolve(name + "-" + version + ending));
    }

    @Test
    void onPostgres() throws IOException {
        SkippedBackEnds.abortIfNamed("postgres");
        try (PostgresServer server = PostgresServer.find();
                PostgresDatabase database = new PostgresDatabase(server)) {
            fill("jdbc", database.ownerSettings());

            assertThat(runProgram("jdbc", database.settings(PostgresDatabase.AUDITOR)))
                    .isEqualTo(block("text"));
        }
    }

    @Test
    void theFeedContinuesAfterARestartAndEndsAtARollback() throws IOException {
        SkippedBackEnds.abortIfNamed("postgres");
        try (LocalPostgres server = LocalPostgres.startTemporary()) {
            server.createRole("feed", "feed");
            server.execute("postgres", "create database kafka owner feed");
            server.execute("kafka", "set role feed;" + block("sql"));
            Map<String, String> settings =
                    Map.of("jdbc.url", server.url("kafka"), "jdbc.user", "feed", "jdbc.password", "feed");
            Path file = settingsFile("feed.properties", "jdbc", settings);
            for (int run = 1; run <= 2; run++) {
                fill("jdbc", settings);
                server.execute("kafka", "update shelfmark.cluster set state = 'bridged'");
                ProcessBuilder builder = new ProcessBuilder(
                                System.getProperty("java.home") + "/bin/java",
                                "-cp",
                                "target/classes:target/dependency/*",
                                "Feed",
                                file.toString(),
                                server.url("kafka") + "?user=feed&password=feed")
                        .directory(project.toFile());
                Process feed = builder.redirectErrorStream(true)
                        .redirectOutput(project.resolve("feed.log").toFile())
                        .start();
                try {
                    List<String> expected = List.of(4 * run + " " + 4 * run);
                    Awaitility.await()
                            .atMost(Duration.ofMinutes(2))
                            .until(() -> server.query(
                                            "kafka", "select count(*) || ' ' || count(distinct changes) from changes")
                                    .equals(expected));
                    Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> !feed.isAlive());
                    assertThat(feed.exitValue()).isOne();
                    assertThat(project.resolve("feed.log")).content().contains("may be out of date");
                } finally {
                    feed.destroyForcibly();
                }
            }
        }
    }

    /** Spring Boot's parent chooses older versions of the driver and of other libraries. */
    @Test
    void underSpringBootTheProgramNamesTheDriverThatItNeeds() throws IOException {
        SkippedBackEnds.abortIfNamed("postgres");
        String pom = Files.readString(project.resolve("pom.xml"))
                .replaceFirst("(?s)<dependency>\\s*<groupId>org.slf4j.*?</dependency>", "")
                .replaceFirst(
                        "</modelVersion>",
                        "$0<parent><groupId>org.springframework.boot</groupId>"
                                + "<artifactId>spring-boot-starter-parent</artifactId><version>3.5.7</version><relativePath/></parent>");
        try (PostgresServer server = PostgresServer.find();
                PostgresDatabase database = new PostgresDatabase(server)) {
            fill("jdbc", database.ownerSettings());
            settingsFile("boot.properties", "jdbc", database.settings(PostgresDatabase.AUDITOR));
            String property = first(page, "(<postgresql.version>.*?</postgresql.version>)");

            assertThat(runUnderParent(pom, "older"))
                    .containsOnlyOnce("Shelfmark needs version " + first(property, ">(.*?)<"));
            assertThat(runUnderParent(pom.replace("<properties>", "<properties>" + property), "newer"))
                    .endsWith(block("text"));
        }
    }

    private String runUnderParent(String pom, String name) throws IOException {
        Files.writeString(project.resolve(name + ".xml"), pom);
        run("mvn -B -q -f " + name + ".xml dependency:copy-dependencies -DoutputDirectory=" + name
                + " -Dmaven.repo.local='" + repository + "'");
        return run("java -cp 'target/classes:" + name
                + "/*' OldData boot.properties 2026-01-01T00:00:00Z 2>&1 | sed '/^Caused by/,$d'");
    }

    @Test
    void onDynamoDb() throws IOException {
        SkippedBackEnds.abortIfNamed("dynamodb");
        try (DynamoDbServer server = DynamoDbServer.start()) {
            Map<String, String> settings = server.settings("shelfmark-" + UUID.randomUUID());
            fill("dynamodb", settings);

            assertThat(runProgram("dynamodb", settings)).isEqualTo(block("text"));
        }
    }

    private static void fill(String store, Map<String, String> ownerSettings) {
        StoreProvider provider = StoreProviders.named(store);
        StoreContext context = new StoreContext(
                provider.configDef().parse(ownerSettings),
                new Retention(Duration.ofDays(1), Duration.ofDays(1)),
                "test",
                StoreListener.NONE);
        try (CatalogueStore owner = provider.open(context)) {
            owner.administration().migrate();
            owner.administration().putCluster(new ClusterRecord("c", ClusterState.READY, 1, Instant.now(), "test", ""));
            UUID topicId = UUID.randomUUID();
            new TestPartition(owner, new PartitionKey("c", topicId, 0))
                    .put(
                            segment(0, 0, SegmentState.DELETE_SEGMENT_STARTED, "2025-11-01T00:00:00Z"),
                            segment(0, 1, SegmentState.COPY_SEGMENT_FINISHED, "2025-12-31T23:59:59Z"),
                            segment(0, 2, SegmentState.COPY_SEGMENT_FINISHED, "2026-01-01T00:00:00Z"));
            new TestPartition(owner, new PartitionKey("c", topicId, 1))
                    .put(segment(1, 0, SegmentState.COPY_SEGMENT_FINISHED, "2025-12-01T00:00:00Z"));
        }
    }

    private static SegmentRecord segment(int partition, int index, SegmentState state, String newest) {
        long start = 1000L * index;
        return Segments.started(new UUID(partition + 1L, index), start, start + 999, LeaderEpochs.of(0, start))
                .toBuilder()
                .state(state)
                .maxTimestampMs(Instant.parse(newest).toEpochMilli())
                .build();
    }

    /** The tests may run at the same time, and the page's command names one file. */
    private synchronized String runProgram(String store, Map<String, String> settings) throws IOException {
        settingsFile("auditor.properties", store, settings);
        return run(commands.get(1));
    }

    private Path settingsFile(String name, String store, Map<String, String> settings) throws IOException {
        Properties file = new Properties();
        file.putAll(settings);
        file.setProperty("store", store);
        if (store.equals("jdbc")) {
            // On a busy machine, a new process can take longer than the defaults to connect.
            file.setProperty("jdbc.pool.wait.timeout.ms", "60000");
            file.setProperty("jdbc.login.timeout.ms", "60000");
        }
        try (Writer writer = Files.newBufferedWriter(project.resolve(name))) {
            file.store(writer, null);
        }
        return project.resolve(name);
    }

    private String run(String command) throws IOException {
        ProcessBuilder builder = new ProcessBuilder("sh", "-c", "exec " + command).directory(project.toFile());
        builder.environment()
                .merge("PATH", System.getProperty("java.home") + "/bin", (path, java) -> java + ":" + path);
        ChildProcess child = new ChildProcess(command, builder, Files.createTempFile(project, "output", ".log"));
        assertThat(child.awaitExit(Duration.ofMinutes(5))).as(child::output).isZero();
        return child.output();
    }

    private String block(String language) {
        return first(page, "(?ms)^```" + language + "\\R(.*?)^```");
    }

    private static String first(String text, String regex) {
        Matcher found = Pattern.compile(regex).matcher(text);
        assertThat(found.find()).as(regex).isTrue();
        return found.group(1);
    }
}
