/**
 * Access to a Kafka cluster: its id, brokers and topics, and reading and writing the topic in which Kafka's own
 * manager keeps metadata. {@link dev.shelfmark.tool.support.kafka.BrokerErrors} translates the exceptions of Kafka's clients.
 */
@NullMarked
package dev.shelfmark.tool.support.kafka;

import org.jspecify.annotations.NullMarked;
