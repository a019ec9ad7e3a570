/**
 * The compatibility suite for every {@link dev.shelfmark.store.CatalogueStore}, and for the plugin on top of it.
 *
 * <p>To test a store, implement {@link dev.shelfmark.compat.harness.StoreBackEnd} and extend
 * {@link dev.shelfmark.compat.StoreSuite} and {@link dev.shelfmark.compat.PluginSuite}. See
 * {@code docs/development/testing.md#test-your-own-store}.
 */
@NullMarked
package dev.shelfmark.compat;

import org.jspecify.annotations.NullMarked;
