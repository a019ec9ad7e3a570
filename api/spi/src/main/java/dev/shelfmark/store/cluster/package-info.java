/**
 * The data about a cluster as a whole: its record, and the state that its brokers share with each other and with the
 * command. A store keeps these values without interpreting them.
 */
@NullMarked
package dev.shelfmark.store.cluster;

import org.jspecify.annotations.NullMarked;
