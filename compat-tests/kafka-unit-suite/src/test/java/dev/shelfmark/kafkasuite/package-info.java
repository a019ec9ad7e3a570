/** Provides a catalogue for Kafka's own tests, in memory or in PostgreSQL. */
@NullMarked
package dev.shelfmark.kafkasuite;

import org.jspecify.annotations.NullMarked;
