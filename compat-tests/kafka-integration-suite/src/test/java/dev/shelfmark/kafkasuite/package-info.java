/** Connects the brokers of Kafka's own tests to a catalogue in PostgreSQL. */
@NullMarked
package dev.shelfmark.kafkasuite;

import org.jspecify.annotations.NullMarked;
