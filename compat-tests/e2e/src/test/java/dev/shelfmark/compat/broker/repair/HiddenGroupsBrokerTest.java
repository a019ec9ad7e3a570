package dev.shelfmark.compat.broker.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.shelfmark.compat.broker.Kafka;
import dev.shelfmark.compat.broker.Ledger;
import dev.shelfmark.compat.broker.NodeProperties;
import dev.shelfmark.compat.broker.TestCluster;
import dev.shelfmark.compat.broker.TieredTopic;
import dev.shelfmark.compat.broker.TopicSpec;
import dev.shelfmark.tool.support.kafka.Brokers;
import dev.shelfmark.tool.support.kafka.FetchProbe;
import dev.shelfmark.tool.support.kafka.Groups;
import dev.shelfmark.tool.support.kafka.KafkaBrokers;
import dev.shelfmark.tool.support.kafka.KafkaConnection;
import dev.shelfmark.tool.support.kafka.OffsetsTopic;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Grants the ACLs for giving up offsets one by one. Whatever is missing must be named, and never look like "no group". */
@Tag("long-commands")
@Timeout(600)
class HiddenGroupsBrokerTest {
    private static final int MARKER = 3;

    @Test
    void eachMissingAclIsNamed() {
        try (TestCluster cluster = TestCluster.builder()
                        .users(Map.of("ada", "secret"))
                        .brokerConfig(NodeProperties.authorizer())
                        .start();
                Brokers brokers = new KafkaBrokers(asAda(cluster), line -> {})) {
            TieredTopic topic = cluster.create(TopicSpec.named("orders", 1));
            try (Ledger ledger = new Ledger(topic, 0)) {
                ledger.abort(MARKER);
            }
            topic.await(0, "past the marker", offsets -> offsets.end() > MARKER);
            TopicPartition orders = topic.partition(0);
            TopicIdPartition id = new TopicIdPartition(topic.id(), orders);
            Kafka.answer(
                    cluster.admin()
                            .alterConsumerGroupOffsets("billing", Map.of(orders, new OffsetAndMetadata(1)))
                            .all(),
                    "committing");
            Groups groups = brokers.groups();
            Set<TopicPartition> asked = Set.of(orders);

            grant(cluster, ResourceType.TOPIC, "orders", AclOperation.DESCRIBE);
            soon(() -> assertThat(brokers.reads().fetch(id, 0).detail()).contains("lacks Read on the topic"));
            assertThat(groups.list(asked).whyIncomplete().orElseThrow()).contains(OffsetsTopic.NAME);

            grant(cluster, ResourceType.TOPIC, OffsetsTopic.NAME, AclOperation.DESCRIBE);
            soon(() ->
                    assertThat(groups.list(asked).whyIncomplete().orElseThrow()).contains("Describe on the cluster"));

            grant(cluster, ResourceType.CLUSTER, Resource.CLUSTER_NAME, AclOperation.DESCRIBE);
            soon(() -> assertThat(groups.list(asked).whyIncomplete()).isEmpty());
            assertThat(groups.list(asked).hidden()).containsExactly("billing");

            grant(cluster, ResourceType.GROUP, "billing", AclOperation.DESCRIBE);
            Groups.Group billing = new Groups.Group("billing", false, false, Map.of(orders, 1L));
            soon(() -> assertThat(groups.list(asked).groups()).containsExactly(billing));
            assertThatThrownBy(() -> groups.move(billing, Map.of(orders, 2L)))
                    .hasMessageContaining("needs Read on the group");

            grant(cluster, ResourceType.GROUP, "billing", AclOperation.READ);
            grant(cluster, ResourceType.TOPIC, "orders", AclOperation.READ);
            soon(() -> assertThat(brokers.reads().fetch(id, 0).result()).isEqualTo(FetchProbe.Result.SERVED));
            assertThat(brokers.reads().fetch(id, MARKER).result()).isEqualTo(FetchProbe.Result.SERVED);
            assertThat(groups.move(billing, Map.of(orders, 2L))).isTrue();
            assertThat(groups.list(asked).groups().get(0).offsets()).containsEntry(orders, 2L);
        }
    }

    private static KafkaConnection asAda(TestCluster cluster) {
        Properties login = new Properties();
        login.setProperty("security.protocol", "SASL_PLAINTEXT");
        login.setProperty("sasl.mechanism", "PLAIN");
        login.setProperty(
                "sasl.jaas.config",
                PlainLoginModule.class.getName() + " required username=\"ada\" password=\"secret\";");
        return new KafkaConnection(cluster.securedBootstrapServers(), login);
    }

    private static void grant(TestCluster cluster, ResourceType type, String name, AclOperation operation) {
        AclBinding acl = new AclBinding(
                new ResourcePattern(type, name, PatternType.LITERAL),
                new AccessControlEntry("User:ada", "*", operation, AclPermissionType.ALLOW));
        Kafka.answer(cluster.admin().createAcls(List.of(acl)).all(), "granting " + acl);
    }

    /** A broker learns of an ACL shortly after the controller has confirmed it. */
    private static void soon(ThrowingRunnable assertion) {
        Awaitility.await().atMost(Duration.ofMinutes(1)).pollInSameThread().untilAsserted(assertion);
    }
}
