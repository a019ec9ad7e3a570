package dev.shelfmark.plugin.guard;

import java.time.Duration;

/**
 * Identifies this broker and its process, and says how often brokers poll.
 *
 * @param process the process id and host, with a suffix that is unique to this start
 * @param poll how often brokers read the cluster's state
 */
public record BrokerIdentity(String clusterId, int brokerId, String process, Duration poll) {}
