package dev.shelfmark.tool.migrate.preflight;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.shelfmark.store.StoreException;
import dev.shelfmark.tool.Shell.Result;
import dev.shelfmark.tool.migrate.MigratingCluster;
import dev.shelfmark.tool.support.console.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code --dry-run} names each wrong set-up, all in one list, and the commands begin with the same tests. */
class PreflightTest extends MigratingCluster {
    private static final String[] CHECK = {"--dry-run", "--output", "json"};

    PreflightTest(@TempDir Path directory) throws IOException {
        super(directory);
    }

    private static List<String> kinds(Result result, String severity) throws IOException {
        List<String> kinds = new ArrayList<>();
        for (JsonNode obstacle : Json.MAPPER.readTree(result.out())) {
            if (obstacle.get("severity").asText().equals(severity)) {
                kinds.add(obstacle.get("kind").asText());
            }
        }
        return kinds;
    }

    @Test
    void aCheckCreatesNeitherSchemaNorRecord() {
        assertThat(migrate("--dry-run").exits(0).terminal())
                .contains("has not been restarted with the plugin yet", "no obstacle");

        assertThat(shell.provider.schemaVersion).isZero();
        assertThat(shell.provider.database.clusters()).isEmpty();
    }

    @Test
    void aClusterWithZooKeeperIsRefusedUnlessItsMigrationHasBegun() throws IOException {
        Map<String, String> zooKeeper = Map.of("zookeeper.connect", "zk:2181", "process.roles", "");
        shell.brokers.settings.put(1, zooKeeper);

        assertThat(kinds(migrate(CHECK).exits(1), "ERROR")).containsExactly("ZOOKEEPER");
        assertThat(migrate("--import-only").exits(1).err()).contains("KRaft first");
        assertThat(shell.provider.schemaVersion).isZero();

        shell.brokers.settings.put(1, Map.of("zookeeper.connect", "zk:2181", "process.roles", "broker"));
        migrate("--import-only").exits(0);

        shell.brokers.settings.put(1, zooKeeper);
        migrate("--import-only").exits(0);
    }

    @Test
    void allObstaclesOfAMigrationComeInOneList() throws IOException {
        shell.provider.schemaVersion = 1;
        shell.brokers.denied.addAll(List.of(AclOperation.READ, AclOperation.WRITE, AclOperation.DELETE));
        shell.brokers.hidden.add("secret");
        shell.brokers.cleanupPolicy = "compact";
        shell.brokers.retentionMs = 1_000;
        shell.brokers.uncleanElection = true;
        shell.brokers.replicas = List.of(1, 4);
        shell.brokers.minInSync = 2;
        shell.brokers.leader = null;

        Result checked = migrate(CHECK).exits(1);

        assertThat(kinds(checked, "ERROR"))
                .containsExactlyInAnyOrder(
                        "SCHEMA_OUTDATED",
                        "NO_READ_ACL",
                        "NO_WRITE_ACL",
                        "TOPIC_COMPACTED",
                        "TOPIC_RETENTION",
                        "TOPIC_UNDER_MIN_ISR",
                        "PARTITION_WITHOUT_LEADER",
                        "BROKER_DOWN");
        assertThat(kinds(checked, "WARNING"))
                .containsExactlyInAnyOrder("NO_DELETE_ACL", "HIDDEN_TOPICS", "TOPIC_UNCLEAN_ELECTION");
        assertThat(migrate().exits(3).err()).contains("lacks Write", "is compacted", "the 7 obstacles above");
    }

    @Test
    void aTopicThatWouldRejectTheCutoverMarkerIsNamedBeforeUploadsPause() throws IOException {
        shell.brokers.maxMessageBytes = 100;
        assertThat(kinds(migrate(CHECK).exits(1), "ERROR")).containsExactly("TOPIC_MESSAGE_SIZE");

        // Somebody lowers the limit after the check, while the brokers are restarted.
        shell.brokers.maxMessageBytes = 16_384;
        shell.brokers.onTieredOffsets = () -> shell.brokers.maxMessageBytes = 100;
        assertThat(migrate().exits(1).err()).contains("verified", "max.message.bytes=100");
        assertUntouched();
    }

    @Test
    void aTieredTopicThatAnAclHidesIsNamed() {
        String topic = history.partitions().get(0).topic();
        String warning = "an ACL hides tiered topics from this login: " + topic + ".";
        assertThat(migrate("--dry-run").exits(0).warnings())
                .singleElement()
                .asString()
                .contains("own manager was not tested");
        shell.brokers.hidden.add(topic);

        assertThat(migrate("--dry-run").exits(0).terminal()).contains(warning);
        assertThat(migrate("--import-only").exits(0).terminal()).contains(warning);
    }

    @Test
    void aCheckDoesNotReadTheWholeTopicWithoutAnAuthorizer() {
        shell.brokers.settings.put(1, Map.of("authorizer.class.name", ""));

        migrate("--dry-run").exits(0);

        assertThat(shell.brokers.polled.get()).isLessThan(shell.brokers.size() / 10);
    }

    @Test
    void aMetadataTopicWithoutALeaderIsNamed() throws IOException {
        shell.runConfigured("upgrade-schema").exits(0);
        shell.brokers.metadataLeader = null;

        assertThat(kinds(migrate(CHECK).exits(1), "ERROR")).containsExactly("TOPIC_WITHOUT_LEADER");
    }

    @Test
    void unreachableStoreDoesNotHideKafkasObstacles() throws IOException {
        shell.fail(new StoreException.Unavailable("the database is away", null));
        shell.brokers.metadataLeader = null;

        assertThat(kinds(migrate(CHECK).exits(1), "ERROR")).containsExactly("STORE_UNUSABLE", "TOPIC_WITHOUT_LEADER");
    }

    @Test
    void aSchemaOfAnotherReleaseIsBlamedOnTheDatabase() throws IOException {
        shell.fail(new StoreException.SchemaMismatch("the schema is too old", null));

        assertThat(migrate(CHECK).exits(1).out()).contains("the schema is too old", "the right database or table");
    }

    @Test
    void aTopicThatWasMigratedToAnotherDatabaseIsNamed() throws IOException {
        shell.brokers.write(1, "Shelfmark fence: ".getBytes(StandardCharsets.US_ASCII));

        assertThat(kinds(migrate(CHECK).exits(1), "ERROR")).containsExactly("CUTOVER_MARKER_FOUND");
    }

    @Test
    void allObstaclesOfARollbackComeInOneList() throws IOException {
        migrate("--import-only").exits(0);
        assertThat(kinds(rollback(CHECK).exits(1), "ERROR")).containsExactly("WRONG_STATE");
        migrate().exits(0);
        rollback(CHECK).exits(0);
        long records = shell.brokers.size();

        shell.provider.readOnly = true;
        shell.brokers.denied.add(AclOperation.DELETE);
        shell.localStart(UUID.randomUUID(), "orders", 0, 208);

        assertThat(kinds(rollback(CHECK).exits(1), "ERROR"))
                .containsExactly("STORE_UNUSABLE", "NO_DELETE_ACL", "MISSING_OFFSETS");
        assertThat(now().revision()).isEqualTo(4);
        assertThat(shell.brokers.size()).isEqualTo(records);
    }

    @Test
    void wrongSettingsOfTheProducerStopOnlyTheRunsThatWrite() {
        shell.brokers.rejectsProducer = true;
        migrate("--import-only", "--dry-run").exits(0);
        migrate("--import-only").exits(0);
        migrate("--prepare-only").exits(0);
        migrate("--dry-run").exits(2);
        migrate().exits(2);
        assertUntouched();

        shell.brokers.rejectsProducer = false;
        migrate().exits(0);
        long revision = now().revision();

        shell.brokers.rejectsProducer = true;
        migrate().exits(0);
        rollback("--dry-run").exits(2);
        rollback().exits(2);
        assertThat(now().revision()).isEqualTo(revision);
    }
}
