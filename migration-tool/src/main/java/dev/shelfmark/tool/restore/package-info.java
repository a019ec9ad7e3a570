/**
 * Brings a Kafka cluster back without any of its disks. The new cluster begins with the old topic ids and leader epochs,
 * and with empty logs that start where the tiered segments end, so Kafka takes these segments for its own.
 */
@NullMarked
package dev.shelfmark.tool.restore;

import org.jspecify.annotations.NullMarked;
