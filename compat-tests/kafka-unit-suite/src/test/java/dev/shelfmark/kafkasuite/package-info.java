/**
 * Provides a catalogue for Kafka's own tests, in memory or in PostgreSQL. This module replaces some of Kafka's classes on
 * its class path, so no other module may depend on it.
 */
@NullMarked
package dev.shelfmark.kafkasuite;

import org.jspecify.annotations.NullMarked;
