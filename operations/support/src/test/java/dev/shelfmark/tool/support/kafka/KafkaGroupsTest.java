package dev.shelfmark.tool.support.kafka;

import static dev.shelfmark.tool.support.kafka.BrokerStandIn.NO_LEADER;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What Kafka leaves out without an error must not pass for the absence of a group. */
final class KafkaGroupsTest {

    @AutoClose
    private final BrokerStandIn broker = new BrokerStandIn();

    KafkaGroupsTest() throws IOException {
        broker.coordinates = true;
        broker.leaders.put("orders", List.of(1));
        broker.leaders.put(OffsetsTopic.NAME, List.of(1));
        broker.groups.put("billing", 160L);
        broker.support(ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS, new DescribeShareGroupOffsetsResponseData());
        broker.support(
                ApiKeys.DESCRIBE_CLUSTER,
                new DescribeClusterResponseData().setClusterAuthorizedOperations(1 << AclOperation.DESCRIBE.code()));
    }

    private Groups.Listing list() {
        try (var brokers = new KafkaBrokers(new KafkaConnection(broker.address(), new Properties()), notice -> {})) {
            return brokers.groups().list(Set.of(new TopicPartition("orders", 0)));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aGroupIsFoundWhileItsCoordinatorMoves(int omittedBy) {
        broker.onRequest = request -> {
            broker.unlisted.clear();
            if (broker.requests.count(ApiKeys.LIST_GROUPS) == omittedBy) {
                broker.unlisted.add("billing");
            }
        };

        assertThat(list().groups()).map(Groups.Group::id).containsExactly("billing");
    }

    @Test
    void theShareGroupsOffsetsNeedALeaderOnlyIfThereIsAShareGroup() {
        String partition = Topic.SHARE_GROUP_STATE_TOPIC_NAME + "-1";
        broker.leaders.put(Topic.SHARE_GROUP_STATE_TOPIC_NAME, List.of(1, NO_LEADER));
        assertThat(list().whyIncomplete()).isEmpty();

        broker.shareGroups.add("billing");

        assertThat(list().whyIncomplete().orElse("")).contains("no leader for " + partition);
    }
}
