/** Repairs of a catalogue that real brokers use. */
package dev.shelfmark.compat.broker.repair;
