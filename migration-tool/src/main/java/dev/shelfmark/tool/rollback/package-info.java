/** {@code rollback}: exports the catalogue to Kafka's metadata topic, and moves the brokers back to that topic. */
@NullMarked
package dev.shelfmark.tool.rollback;

import org.jspecify.annotations.NullMarked;
