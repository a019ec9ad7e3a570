/**
 * {@code restore cluster}: plans a new cluster for one that has lost all its disks. The new cluster starts with the
 * old topic ids and leader epochs, and with empty local logs that begin where the tiered segments end, so Kafka treats
 * those segments as its own.
 */
@NullMarked
package dev.shelfmark.tool.restore.cluster;

import org.jspecify.annotations.NullMarked;
