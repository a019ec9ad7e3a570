package dev.shelfmark.compat.broker.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.compat.broker.Checkout;
import dev.shelfmark.compat.broker.FileTrees;
import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.KafkaDistribution;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.NodeProperties;
import dev.shelfmark.compat.broker.ShelfmarkCommand;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.compat.broker.catalogue.JdbcCatalogue;
import dev.shelfmark.compat.harness.SkippedBackEnds;
import dev.shelfmark.servers.ChildProcess;
import dev.shelfmark.tool.support.kafka.Acls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the commands of docs/guides/acls.md on clusters that others already use, and then migrates there and back. */
@Tag("long-commands")
@Timeout(900)
final class AclsBrokerTest {
    private static final String PASSWORD = "secret";
    private static final Pattern BLOCK = Pattern.compile("(?s)```sh\n(.*?)```");

    @BeforeAll
    static void skippedAloud() {
        SkippedBackEnds.abortIfNamed("postgres");
    }

    @Test
    void onAnOpenClusterEverybodyKeepsTheirAccess() throws IOException {
        Map<String, String> manager = kafkasManagerAs("manager");
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = secured()
                        .brokerConfig("remote.log.metadata.manager.listener.name", "LOGIN")
                        .nodeConfig("allow.everyone.if.no.acl.found", "true")
                        .catalogue(manager)
                        .start()) {
            TieredTopic open = cluster.create(TopicSpec.named("payments", 1));
            TieredTopic guarded = cluster.create(TopicSpec.named("pay", 1));
            reserveFor("billing", guarded);
            try (Ledger application = new Ledger(open, 0, connection(cluster, "application"));
                    Ledger billing = new Ledger(guarded, 0, connection(cluster, "billing"));
                    Admin others = Admin.create(new HashMap<>(connection(cluster, "application")))) {
                Runnable applicationsWork = () -> {
                    tierMore(open, application);
                    tierMore(guarded, billing);
                    Map<TopicPartition, OffsetAndMetadata> read =
                            Map.of(open.partition(0), new OffsetAndMetadata(application.size()));
                    Kafka.answer(
                            others.alterConsumerGroupOffsets("readers", read).all(), "committing offsets");
                    assertThatThrownBy(others.describeTopics(List.of("pay")).allTopicNames()::get)
                            .hasCauseInstanceOf(TopicAuthorizationException.class);
                };
                applicationsWork.run();
                assertThat(command(cluster, Map.of()).run("check").exits(1).output())
                        .containsIgnoringWhitespaces("hide topics from this login (pay). " + Acls.ADVICE);
                assertThat(command(cluster, Map.of())
                                .run("backup-settings", "--file", "settings.json")
                                .exits(1)
                                .output())
                        .containsIgnoringWhitespaces("may not describe pay. " + Acls.ADVICE);

                assertThat(follow("An open cluster", cluster))
                        .contains("resourceType=TOPIC, name=pay, patternType=LITERAL");

                thereAndBack(cluster, catalogue, manager, applicationsWork);
                assertThat(command(cluster, Map.of())
                                .run("backup-settings", "--file", "settings.json")
                                .exits(0)
                                .output())
                        .contains("topics: 2, groups: 1");
            }
        }
    }

    @Test
    void aClusterThatDeniesByDefaultWorksWithItsOwnGrants() throws IOException {
        Map<String, String> manager = TestCluster.KAFKAS_CATALOGUE;
        try (JdbcCatalogue catalogue = JdbcCatalogue.start();
                TestCluster cluster = secured().start()) {
            TieredTopic guarded = cluster.create(TopicSpec.named("pay", 1));
            reserveFor("billing", guarded);
            try (Ledger billing = new Ledger(guarded, 0, connection(cluster, "billing"))) {
                assertThat(command(cluster, Map.of()).run("assess").exits(4).output())
                        .contains(Acls.ADVICE);

                follow("A cluster that denies by default", cluster);

                thereAndBack(cluster, catalogue, manager, () -> tierMore(guarded, billing));
            }
        }
    }

    private static void thereAndBack(
            TestCluster cluster, JdbcCatalogue catalogue, Map<String, String> manager, Runnable applicationsWork) {
        ShelfmarkCommand shelfmark = command(cluster, catalogue.ownerSettings());
        applicationsWork.run();
        command(cluster, Map.of()).run("assess").exits(0);

        shelfmark.run("migrate", "--import-only").exits(0);
        cluster.broker(1).useCatalogue(MigrationBrokerTest.withPlugin(catalogue, manager));
        cluster.restart(cluster.broker(1));
        shelfmark.run("migrate", "--yes").exits(0);
        applicationsWork.run();
        shelfmark.run("check", "--bucket", cluster.remoteTier().toString()).exits(0);

        shelfmark.run("rollback", "--yes").exits(0);
        applicationsWork.run();
    }

    private static void tierMore(TieredTopic topic, Ledger ledger) {
        ledger.write(150);
        assertThat(topic.awaitTiered(0).start()).isZero();
        assertThat(ledger.verify().records()).isEqualTo(ledger.size());
    }

    /** Runs a section's commands with Kafka's own tool, and returns their output. */
    private static String follow(String heading, TestCluster cluster) throws IOException {
        String page = Files.readString(Checkout.root().resolve("docs/guides/acls.md"));
        int start = page.indexOf("## " + heading);
        String script = BLOCK.matcher(page.substring(start, page.indexOf("\n## ", start)))
                .results()
                .map(block -> block.group(1))
                .collect(Collectors.joining())
                .replace("broker:9092", cluster.bootstrapServers())
                .replace("kafka-acls.sh", "java org.apache.kafka.tools.AclCommand");
        Path directory = cluster.directory();
        FileTrees.writeProperties(directory.resolve("admin.properties"), cluster.clientSettings());
        ProcessBuilder shell = new ProcessBuilder("sh", "-ec", script).directory(directory.toFile());
        shell.environment().put("CLASSPATH", KafkaDistribution.locate().classPath());
        ChildProcess process = new ChildProcess("kafka-acls.sh", shell, directory.resolve("acls.out"));
        assertThat(process.awaitExit(Duration.ofMinutes(3))).as(process::output).isZero();
        return process.output();
    }

    private static void reserveFor(String user, TieredTopic topic) {
        AclBinding acl = new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, topic.name(), PatternType.LITERAL),
                new AccessControlEntry("User:" + user, "*", AclOperation.ALL, AclPermissionType.ALLOW));
        Kafka.answer(topic.cluster().admin().createAcls(List.of(acl)).all(), "guarding " + topic);
    }

    private static Map<String, String> kafkasManagerAs(String user) {
        Map<String, String> settings = new HashMap<>(TestCluster.KAFKAS_CATALOGUE);
        login(user)
                .forEach((key, value) -> settings.put("rlmm.config.remote.log.metadata.common.client." + key, value));
        return settings;
    }

    private static ShelfmarkCommand command(TestCluster cluster, Map<String, String> store) {
        Map<String, String> settings = new HashMap<>(store);
        login("ada").forEach((key, value) -> settings.put("kafka." + key, value));
        Path directory = cluster.directory().resolve(store.isEmpty() ? "without-store" : "with-store");
        return ShelfmarkCommand.in(directory, settings, cluster.securedBootstrapServers());
    }

    /** Only the listener without a login has a super user, which the broker and the administrator use. */
    private static TestCluster.Builder secured() {
        return TestCluster.builder()
                .users(Map.of("ada", PASSWORD, "manager", PASSWORD, "application", PASSWORD, "billing", PASSWORD))
                .brokerConfig(NodeProperties.authorizer());
    }

    private static Map<String, String> connection(TestCluster cluster, String user) {
        Map<String, String> settings = new HashMap<>(login(user));
        settings.put("bootstrap.servers", cluster.securedBootstrapServers());
        return settings;
    }

    private static Map<String, String> login(String user) {
        String jaas = "%s required username=\"%s\" password=\"%s\";"
                .formatted(PlainLoginModule.class.getName(), user, PASSWORD);
        return Map.of("security.protocol", "SASL_PLAINTEXT", "sasl.mechanism", "PLAIN", "sasl.jaas.config", jaas);
    }
}
