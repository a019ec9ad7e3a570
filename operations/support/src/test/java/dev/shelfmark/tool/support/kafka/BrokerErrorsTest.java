package dev.shelfmark.tool.support.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.Map;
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

    /** String has the wrong type for every setting, and Integer also lacks the constructor that Kafka calls. */
    @ParameterizedTest
    @CsvSource({
        "producer, interceptor.classes, java.lang.String",
        "consumer, interceptor.classes, java.lang.String",
        "consumer, interceptor.classes, org.apache.kafka.clients.consumer.ConsumerInterceptor",
        "producer, partitioner.class, java.lang.String",
        "producer, partitioner.class, java.lang.Integer",
        "admin, metric.reporters, 'org.apache.kafka.common.metrics.JmxReporter , java.lang.String'",
        "admin, sasl.client.callback.handler.class, java.lang.String",
        "admin, sasl.login.class, java.lang.String",
        "admin, ssl.engine.factory.class, java.lang.String"
    })
    void anUnusableClassIsRefusedWithTheNameOfItsSetting(String client, String key, String classes) {
        Properties settings = new Properties();
        settings.setProperty("security.protocol", "SASL_SSL");
        settings.setProperty("sasl.mechanism", "PLAIN");
        settings.setProperty(
                "sasl.jaas.config",
                "org.apache.kafka.common.security.plain.PlainLoginModule required username=ada password=hunter2;");
        // Neither an innocent class nor a value that happens to occur in Kafka's message is blamed.
        settings.setProperty("key.serializer", "org.apache.kafka.common.serialization.StringSerializer");
        settings.setProperty("ssl.key.password", "class");
        settings.setProperty(key, classes);
        KafkaConnection connection = new KafkaConnection("127.0.0.1:1", settings);

        assertThatThrownBy(() -> {
                    switch (client) {
                        case "producer" -> connection.producer(Duration.ZERO).close();
                        case "consumer" -> connection.consumer(Map.of()).close();
                        default -> connection.admin().close();
                    }
                })
                .hasMessageContaining("cannot use a class in " + key + " (")
                .hasMessageNotContaining("hunter2");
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
