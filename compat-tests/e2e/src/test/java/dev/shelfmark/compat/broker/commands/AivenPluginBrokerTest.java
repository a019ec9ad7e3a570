package dev.shelfmark.compat.broker.commands;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.broker.migration.MigrationBrokerTest;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.servers.BuildConsole;
import dev.shelfmark.store.SegmentRecord;
import dev.shelfmark.tool.check.finding.FindingType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A broker tiers with Aiven's storage plugin, which compresses and encrypts, and is migrated from Kafka's own manager.
 * The other tests use a plugin that imitates Aiven's layout, so only this test shows that the imitation is right.
 */
@Tag("long-commands")
@Timeout(900)
class AivenPluginBrokerTest {

    /** Names the directory with the archives {@code core} and {@code filesystem} of release 1.2.1 or newer, unpacked. */
    private static final String VARIABLE = "COMPAT_AIVEN_PLUGIN";

    private final Path directory;
    private final Path bucket;

    AivenPluginBrokerTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        this.bucket = Files.createDirectory(directory.resolve("bucket"));
    }

    @Test
    void segmentsFromBeforeAndAfterAMigrationAreReadCheckedAndDumped() throws Exception {
        Map<String, String> storage = storageSettings(plugin());
        SkippedBackEnds.abortIfNamed("postgres");
        try (CatalogueServer catalogue = JdbcCatalogue.start();
                TestCluster cluster =
                        TestCluster.builder().brokerConfig(storage).start()) {
            ShelfmarkCommand shelfmark = ShelfmarkCommand.in(
                    cluster.directory().resolve("tool"), catalogue.ownerSettings(), cluster.bootstrapServers());
            TieredTopic topic = cluster.create(TopicSpec.named("orders", 1));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.write(150);
                topic.awaitTiered(0);
                migrate(shelfmark, catalogue, cluster);
                ledger.write(150);
                long lastTiered = topic.awaitTiered(0).latestTiered();

                assertThat(lastTiered).isGreaterThan(150);
                assertThat(ledger.verify().records()).isEqualTo(300);
                String broker = cluster.broker(1).propertiesFile().toString();
                assertDumpsUpTo(lastTiered, shelfmark, broker);
                List<SegmentRecord> rows = catalogue.records(cluster.clusterId(), topic.id(), 0);
                assertThat(rows).allMatch(row -> row.customMetadata() != null);
                assertChecks(rows.stream().filter(SegmentRecord::finished).count(), shelfmark, broker);
            } catch (Exception | AssertionError e) {
                cluster.printLogs(System.err);
                throw e;
            }
        }
    }

    private static Path plugin() {
        String path = System.getenv().getOrDefault(VARIABLE, "");
        if (path.isEmpty()) {
            String loud = "NOT TESTED: Aiven's storage plugin, because " + VARIABLE + " is not set";
            BuildConsole.warn(loud);
            Assumptions.abort(loud);
        }
        assertThat(Path.of(path)).as(VARIABLE).isAbsolute().isDirectoryContaining("glob:**.jar");
        return Path.of(path);
    }

    private Map<String, String> storageSettings(Path plugin) throws IOException, GeneralSecurityException {
        KeyPair keys = KeyPairGenerator.getInstance("RSA").generateKeyPair();
        Map<String, String> settings = new HashMap<>();
        settings.put("remote.log.storage.manager.class.name", "io.aiven.kafka.tieredstorage.RemoteStorageManager");
        settings.put("remote.log.storage.manager.class.path", plugin + "/*");
        settings.put(
                "rsm.config.storage.backend.class",
                "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage");
        settings.put("rsm.config.storage.root", bucket.toString());
        settings.put("rsm.config.key.prefix", "kafka/");
        // Several chunks for each segment.
        settings.put("rsm.config.chunk.size", Integer.toString(TopicSpec.SEGMENT_BYTES / 4));
        settings.put("rsm.config.custom.metadata.fields.include", "REMOTE_SIZE");
        settings.put("rsm.config.compression.enabled", "true");
        settings.put("rsm.config.encryption.enabled", "true");
        settings.put("rsm.config.encryption.key.pair.id", "first");
        settings.put("rsm.config.encryption.key.pairs", "first");
        settings.put("rsm.config.encryption.key.pairs.first.public.key.file", writePem("PUBLIC", keys.getPublic()));
        settings.put("rsm.config.encryption.key.pairs.first.private.key.file", writePem("PRIVATE", keys.getPrivate()));
        return settings;
    }

    private String writePem(String kind, Key key) throws IOException {
        List<String> lines = List.of(
                "-----BEGIN " + kind + " KEY-----",
                Base64.getMimeEncoder().encodeToString(key.getEncoded()),
                "-----END " + kind + " KEY-----");
        return Files.write(directory.resolve(kind + ".pem"), lines).toString();
    }

    private static void migrate(ShelfmarkCommand shelfmark, CatalogueServer catalogue, TestCluster cluster) {
        shelfmark.run("migrate", "--import-only").exits(0);
        cluster.broker(1).useCatalogue(MigrationBrokerTest.withPlugin(catalogue, TestCluster.KAFKAS_CATALOGUE));
        cluster.restart(cluster.broker(1));
        shelfmark.run("migrate", "--yes", "--deadline", "5m").exits(0);
    }

    private static void assertDumpsUpTo(long lastOffset, ShelfmarkCommand shelfmark, String broker) throws IOException {
        String dump = shelfmark
                .run("dump", "--topic=orders", "--to-offset=" + lastOffset, "--broker-config=" + broker)
                .exits(0)
                .output();
        List<Long> offsets = new ArrayList<>();
        for (String line : dump.lines().filter(line -> line.startsWith("{")).toList()) {
            JsonNode record = new ObjectMapper().readTree(line);
            assertThat(record.get("key").asText()).endsWith(record.get("offset").asText());
            offsets.add(record.get("offset").asLong());
        }
        assertThat(offsets)
                .isEqualTo(LongStream.rangeClosed(0, lastOffset).boxed().toList());
    }

    /** The second check shows that the first one has really looked at the plugin's objects. */
    private void assertChecks(long segments, ShelfmarkCommand shelfmark, String broker) throws IOException {
        assertThat(shelfmark
                        .run("check", "--bucket=" + broker, "--read-data")
                        .exits(0)
                        .output())
                .contains("intact: " + segments + " segments");

        try (Stream<Path> objects = Files.walk(bucket)) {
            Files.delete(objects.filter(file -> file.toString().endsWith(".log"))
                    .sorted()
                    .findFirst()
                    .orElseThrow());
        }
        assertThat(shelfmark.run("check", "--bucket=" + broker).exits(1).output())
                .contains("1 x " + FindingType.MISSING_OBJECT);
    }
}
