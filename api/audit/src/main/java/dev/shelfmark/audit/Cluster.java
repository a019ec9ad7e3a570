package dev.shelfmark.audit;

import java.time.Instant;

/**
 * A Kafka cluster that is registered in the catalogue.
 *
 * @param id Kafka's cluster id
 * @param state the cluster's state as {@code shelfmark state} prints it, which is {@code ready} in normal operation
 * @param changedAt when the cluster's record last changed
 * @param sourceOfTruth whether the brokers keep their metadata in the catalogue. Before a cutover and after a rollback they
 *     use Kafka's metadata topic instead, and the catalogue is a copy that may be out of date
 */
public record Cluster(String id, String state, Instant changedAt, boolean sourceOfTruth) {}
