/**
 * The store SPI: a few atomic operations on plain records, without Kafka's rules.
 *
 * <p>Kafka's lookups and updates reach a store through the catalogue ({@code dev.shelfmark.catalogue}), which
 * implements the rules. The plugin also calls the store directly, for its polls, heartbeats and purges, and to replay
 * its journal. Each back end is a module of its own, found by {@link dev.shelfmark.store.StoreProvider#name()}. The
 * compatibility suite tests what the Javadoc of {@link dev.shelfmark.store.CatalogueStore} promises.
 */
@NullMarked
package dev.shelfmark.store;

import org.jspecify.annotations.NullMarked;
