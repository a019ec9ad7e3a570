package dev.shelfmark.compat.broker.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.compat.broker.Keystore;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.ShelfmarkCommand.Result;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.CatalogueServer;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.broker.migration.MigrationBrokerTest;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.tool.support.kafka.KafkaBrokers;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The command logs in with Kafka's client settings. A wrong password gives a one-line error that omits it. */
@Tag("long-commands")
class LoginBrokerTest {

    private static final String PASSWORD = "right-and-secret";

    @TempDir
    private Path directory = Path.of("");

    @BeforeAll
    static void skippedAloud() {
        SkippedBackEnds.abortIfNamed("postgres");
    }

    @Test
    void importsWithSaslAuthentication() throws IOException {
        try (CatalogueServer catalogue = JdbcCatalogue.start();
                TestCluster cluster =
                        TestCluster.builder().users(Map.of("ada", PASSWORD)).start()) {
            tiered(cluster);
            ShelfmarkCommand tool =
                    ShelfmarkCommand.in(directory, catalogue.ownerSettings(), cluster.securedBootstrapServers());

            Result refused = tool.run("migrate", "--import-only", "--command-config", login("wrong-but-secret"))
                    .exits(4);
            assertThat(refused.output())
                    .contains("refused the login", "--command-config")
                    .doesNotContain("wrong-but-secret");

            assertThat(tool.run("migrate", "--import-only", "--command-config", login(PASSWORD))
                            .exits(0)
                            .output())
                    .contains("1 partition matches")
                    .doesNotContain(PASSWORD);
        }
    }

    @Test
    void importsOverTls() throws IOException {
        Keystore certificate = Keystore.create(directory.resolve("broker.p12"), "of-the-keystore");
        Keystore another = Keystore.create(directory.resolve("another.p12"), "of-another");
        try (CatalogueServer catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .users(Map.of("ada", PASSWORD))
                        .brokerConfig(certificate.brokerProperties())
                        .start()) {
            tiered(cluster);
            ShelfmarkCommand tool =
                    ShelfmarkCommand.in(directory, catalogue.ownerSettings(), cluster.securedBootstrapServers());

            Result untrusted = tool.run("migrate", "--import-only", "--command-config", tls(PASSWORD, another));
            assertPrinted(untrusted, 4, "no TLS connection", "certificat", "--command-config");
            Result wrong =
                    tool.run("migrate", "--import-only", "--command-config", tls("wrong-but-secret", certificate));
            assertPrinted(wrong, 4, "refused the login", "--command-config");
            Result locked = tool.run(
                    "migrate",
                    "--import-only",
                    "--command-config",
                    tls(PASSWORD, new Keystore(certificate.file(), "wrong-but-secret")));
            assertPrinted(locked, 2, "Failed to load SSL keystore", "password was incorrect");
            Result plain = tool.run("migrate", "--import-only", "--command-config", login(PASSWORD));
            assertPrinted(plain, 4, "no answer from the brokers", "security.protocol=SASL_PLAINTEXT");
            Result unasked = ShelfmarkCommand.in(
                            directory.resolve("plain"), catalogue.ownerSettings(), cluster.bootstrapServers())
                    .run("migrate", "--import-only", "--command-config", tls(PASSWORD, certificate));
            assertPrinted(unasked, 4, "brokers", "--command-config");

            Result imported = tool.run("migrate", "--import-only", "--command-config", tls(PASSWORD, certificate));
            assertPrinted(imported, 0, "1 partition matches");
        }
    }

    @Test
    void theDocumentedAclsAreSufficient() throws Exception {
        try (CatalogueServer catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .users(Map.of("ada", PASSWORD))
                        .brokerConfig(
                                "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
                        .brokerConfig("super.users", "User:ANONYMOUS")
                        .start()) {
            tiered(cluster);
            ShelfmarkCommand tool =
                    ShelfmarkCommand.in(directory, catalogue.ownerSettings(), cluster.securedBootstrapServers());
            String login = login(PASSWORD);

            assertPrinted(
                    tool.run("migrate", "--import-only", "--command-config", login),
                    4,
                    "lacks Describe",
                    "docs/guides/acls.md");
            assertPrinted(withoutStore(cluster, login, "assess"), 4, "lacks Describe");
            grant(cluster, "__remote_log_metadata", AclOperation.DESCRIBE);
            assertThat(tool.run("migrate", "--dry-run", "--command-config", login)
                            .exits(1)
                            .output())
                    .contains(
                            "lacks Read",
                            "lacks Write",
                            "lacks Delete",
                            "lacks DescribeConfigs",
                            "may not describe every topic");
            grant(cluster, "__remote_log_metadata", AclOperation.DESCRIBE_CONFIGS);
            grant(cluster, "__remote_log_metadata", AclOperation.READ);
            assertThat(tool.run("migrate", "--import-only", "--command-config", login)
                            .exits(1)
                            .output())
                    .contains("ACLs may be hiding topics", "add --accept-unknown-topics secured");
            assertPrinted(
                    tool.run(
                            "migrate",
                            "--import-only",
                            "--command-config",
                            login,
                            "--accept-unknown-topics",
                            "secured"),
                    0,
                    "1 partition matches");

            assertThat(mayCreateMetadataTopic(cluster, login)).isFalse();
            grant(cluster, "__remote_log_metadata", AclOperation.CREATE);
            grant(cluster, "*", AclOperation.DESCRIBE);
            grant(cluster, "*", AclOperation.DESCRIBE_CONFIGS);
            assertPrinted(withoutStore(cluster, login, "assess"), 0, "secured: ", "no obstacles in Kafka");
            assertPrinted(
                    withoutStore(cluster, login, "explain", "secured"),
                    0,
                    "Read from __remote_log_metadata",
                    "The last upload finished");
            assertThat(mayCreateMetadataTopic(cluster, login)).isTrue();

            runningSettingsNeedAnAclOnTheCluster(cluster, login);

            cluster.broker(1).useCatalogue(MigrationBrokerTest.withPlugin(catalogue, TestCluster.KAFKAS_CATALOGUE));
            cluster.restart(cluster.broker(1));
            assertPrinted(
                    tool.run("migrate", "--yes", "--command-config", login), 4, "lacks Write", "Nothing was changed");
            grant(cluster, "__remote_log_metadata", AclOperation.WRITE);
            assertPrinted(tool.run("migrate", "--yes", "--command-config", login), 0, "marked as out of date");

            assertPrinted(
                    tool.run("rollback", "--yes", "--command-config", login), 4, "lacks Delete", "Nothing was changed");
            grant(cluster, "__remote_log_metadata", AclOperation.DELETE);
            assertPrinted(tool.run("rollback", "--yes", "--command-config", login), 0, "is bridged");
        }
    }

    @Test
    void aDenyRuleAndASmallMessageLimitAreNamed() throws Exception {
        try (CatalogueServer catalogue = JdbcCatalogue.start();
                TestCluster cluster = TestCluster.builder()
                        .users(Map.of("ada", PASSWORD))
                        .brokerConfig(
                                "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
                        .brokerConfig("super.users", "User:ANONYMOUS")
                        .start()) {
            tiered(cluster);
            grant(cluster, "*", AclOperation.ALL);
            AclBinding deny = new AclBinding(
                    new ResourcePattern(ResourceType.TOPIC, "secured", PatternType.LITERAL),
                    new AccessControlEntry("User:ada", "*", AclOperation.ALL, AclPermissionType.DENY));
            cluster.admin().createAcls(List.of(deny)).all().get();
            ConfigResource metadata = new ConfigResource(ConfigResource.Type.TOPIC, "__remote_log_metadata");
            AlterConfigOp limit =
                    new AlterConfigOp(new ConfigEntry("max.message.bytes", "100"), AlterConfigOp.OpType.SET);
            cluster.admin()
                    .incrementalAlterConfigs(Map.of(metadata, List.of(limit)))
                    .all()
                    .get();
            String login = login(PASSWORD);

            assertThat(ShelfmarkCommand.in(directory, catalogue.ownerSettings(), cluster.securedBootstrapServers())
                            .run("migrate", "--dry-run", "--command-config", login)
                            .exits(1)
                            .output())
                    .contains("max.message.bytes=100", "hides tiered topics from this login: secured.");

            // What a cutover would meet if the limit were lowered at the last moment.
            KafkaConnection connection = new KafkaConnection(cluster.securedBootstrapServers(), Utils.loadProps(login));
            try (KafkaBrokers brokers = new KafkaBrokers(connection, notice -> {})) {
                assertThatThrownBy(() -> brokers.metadataTopic().write(topic -> {
                            for (int partition = 0; partition < 3; partition++) {
                                topic.accept(partition, new byte[300]);
                            }
                        }))
                        .hasMessageContaining("larger than the max message size");
            }
        }
    }

    private static boolean mayCreateMetadataTopic(TestCluster cluster, String login) throws IOException {
        KafkaConnection connection = new KafkaConnection(cluster.securedBootstrapServers(), Utils.loadProps(login));
        try (KafkaBrokers brokers = new KafkaBrokers(connection, notice -> {})) {
            return brokers.metadataTopic().mayCreate();
        }
    }

    private static Result withoutStore(TestCluster cluster, String login, String... command) {
        Stream<String> options =
                Stream.of("--bootstrap-server", cluster.securedBootstrapServers(), "--command-config", login);
        return ShelfmarkCommand.inProcess(
                Clock.systemUTC(), Stream.concat(Stream.of(command), options).toArray(String[]::new));
    }

    /** What {@code migrate} reads to tell an untouched broker, and to compare a new file with the running settings. */
    private static void runningSettingsNeedAnAclOnTheCluster(TestCluster cluster, String login) throws Exception {
        KafkaConnection connection = new KafkaConnection(cluster.securedBootstrapServers(), Utils.loadProps(login));
        try (KafkaBrokers brokers = new KafkaBrokers(connection, notice -> {})) {
            assertThat(brokers.layout().brokersOutOfSync()).isEmpty();
            assertThat(brokers.brokerSettings(Set.of(1))).isEmpty();
            ResourcePattern wholeCluster =
                    new ResourcePattern(ResourceType.CLUSTER, "kafka-cluster", PatternType.LITERAL);
            grant(cluster, wholeCluster, AclOperation.DESCRIBE_CONFIGS);
            grant(cluster, wholeCluster, AclOperation.DESCRIBE);

            // Broker 7 does not exist, as one that has just stopped.
            Config running =
                    Objects.requireNonNull(brokers.brokerSettings(Set.of(1, 7)).get(1));
            assertThat(running.get("remote.log.metadata.manager.class.name").value())
                    .endsWith("TopicBasedRemoteLogMetadataManager");
            assertThat(running.get("remote.log.metadata.manager.listener.name").value())
                    .isNotEmpty();
            assertThat(running.entries())
                    .anyMatch(entry -> entry.name().startsWith("rlmm.config.remote.log.metadata."));
            assertThat(brokers.replicaSizes("secured").get(new TopicPartition("secured", 0)))
                    .containsOnlyKeys(1);
        }
    }

    /** Creates a topic with tiered records. */
    private static void tiered(TestCluster cluster) {
        TieredTopic topic = cluster.create(TopicSpec.named("secured", 1));
        try (Ledger ledger = new Ledger(topic, 0)) {
            ledger.write(200);
            topic.awaitTiered(0);
        }
    }

    private static void grant(TestCluster cluster, String topic, AclOperation operation) throws Exception {
        grant(cluster, new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL), operation);
    }

    private static void grant(TestCluster cluster, ResourcePattern resource, AclOperation operation) throws Exception {
        cluster.admin()
                .createAcls(List.of(new AclBinding(
                        resource, new AccessControlEntry("User:ada", "*", operation, AclPermissionType.ALLOW))))
                .all()
                .get();
    }

    private static void assertPrinted(Result result, int exit, String... texts) {
        assertThat(result.exit()).as(result.output()).isEqualTo(exit);
        assertThat(result.output())
                .contains(texts)
                .doesNotContain(PASSWORD, "wrong-but-secret", "of-the-keystore", "of-another", "\tat ");
        if (exit != 0) {
            assertThat(result.output().lines().filter(line -> !line.startsWith("waiting for the brokers")))
                    .hasSize(1);
        }
    }

    private String tls(String password, Keystore trusted) throws IOException {
        String settings = Files.readString(Path.of(login(password))).replace("SASL_PLAINTEXT", "SASL_SSL")
                + """
                ssl.truststore.type=PKCS12
                ssl.truststore.location=%s
                ssl.truststore.password=%s
                """.formatted(trusted.file(), trusted.password());
        return Files.writeString(directory.resolve("tls.properties"), settings).toString();
    }

    private String login(String password) throws IOException {
        Path file = Files.writeString(directory.resolve("client.properties"), """
                default.api.timeout.ms=10000
                security.protocol=SASL_PLAINTEXT
                sasl.mechanism=PLAIN
                sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
                username="ada" password="%s";
                """.formatted(password));
        return file.toString();
    }
}
