package dev.shelfmark.tool.support.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Properties;
import java.util.Set;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BrokerErrorsTest {

    @ParameterizedTest
    @CsvSource({
        "describe the topic t, Describe",
        "describe the settings of topics, DescribeConfigs",
        "read t, Read",
        "write to t, Write",
        "delete records of t, Delete"
    })
    void aRefusalNamesTheMissingAcl(String action, String acl) {
        assertThat(BrokerErrors.translate(
                        new KafkaConnection("b:1", new Properties()),
                        action,
                        new TopicAuthorizationException(Set.of("t"))))
                .hasMessageContaining("grant it " + acl + " on the topic's literal name");
    }

    @Test
    void anyOtherRefusalRefersToTheGuide() {
        assertThat(BrokerErrors.translate(
                        new KafkaConnection("b:1", new Properties()),
                        "list the ACLs",
                        new ClusterAuthorizationException("Denied.")))
                .hasMessage("the brokers at b:1 do not let this login list the ACLs (Denied). " + Acls.ADVICE);
    }
}
