/** The same scenarios with a catalogue in each store. */
package dev.shelfmark.compat.broker.stores;
