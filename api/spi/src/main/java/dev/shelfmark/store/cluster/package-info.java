/**
 * What a store keeps of a cluster as a whole: its record, and the state that its brokers share with each other and the
 * command. A store keeps these values as they are, and decides nothing by them.
 */
@NullMarked
package dev.shelfmark.store.cluster;

import org.jspecify.annotations.NullMarked;
