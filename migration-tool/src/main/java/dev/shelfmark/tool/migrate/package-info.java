/**
 * The commands that move a cluster from Kafka's metadata topic to the catalogue and back. {@code Cutover} and
 * {@code Rollback} copy the metadata to the new side, and {@code Switchover} then moves the brokers there.
 */
@NullMarked
package dev.shelfmark.tool.migrate;

import org.jspecify.annotations.NullMarked;
