/**
 * The store SPI: a few atomic operations on plain records, without Kafka's rules.
 *
 * <p>On a broker only the catalogue ({@code dev.shelfmark.catalogue}) calls it, and decides what may change and what
 * the answer to a lookup is. Each back end is a module of its own, found by
 * {@link dev.shelfmark.store.StoreProvider#name()}. The compatibility suite tests what the Javadoc of
 * {@link dev.shelfmark.store.CatalogueStore} promises.
 */
@NullMarked
package dev.shelfmark.store;

import org.jspecify.annotations.NullMarked;
