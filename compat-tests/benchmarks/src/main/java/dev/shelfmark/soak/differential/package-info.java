/**
 * The differential test: the same seeded operations on two real clusters, one with Kafka's own manager and one with
 * Shelfmark. {@code Script} holds the operations, {@code Side} applies them to one cluster, {@code TopicModel} works out
 * what the settings protect, and {@code Comparison} judges the outcome.
 */
@NullMarked
package dev.shelfmark.soak.differential;

import org.jspecify.annotations.NullMarked;
