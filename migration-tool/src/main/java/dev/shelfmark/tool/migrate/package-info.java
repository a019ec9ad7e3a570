/**
 * The commands that move a cluster from Kafka's metadata topic to the catalogue and back. Each command completes one side
 * ({@code Cutover}, {@code Rollback}), and {@code Switchover} moves the brokers to it.
 */
@NullMarked
package dev.shelfmark.tool.migrate;

import org.jspecify.annotations.NullMarked;
