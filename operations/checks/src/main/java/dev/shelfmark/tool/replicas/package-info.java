/**
 * {@code replicas}: lists late replicas, and replaces them. {@code PartitionReplicas} decides what a partition needs next,
 * from what the brokers say and what is saved in the cluster, so {@code Cure} can be killed and repeated at any point.
 * Only {@code Cure} changes the cluster, and {@code Partitions} holds what it has saved and asked for. The other mutable
 * classes only time the waits of one run.
 */
@NullMarked
package dev.shelfmark.tool.replicas;

import org.jspecify.annotations.NullMarked;
