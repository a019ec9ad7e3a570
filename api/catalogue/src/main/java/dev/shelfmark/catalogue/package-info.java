/**
 * The catalogue, with its cache, the limits on stale answers, and the loop that commits changes.
 *
 * <p>The plugin and the {@code shelfmark} command call this package, and it calls the store SPI
 * ({@code dev.shelfmark.store}). It depends neither on a database nor on Kafka's classes.
 */
@NullMarked
package dev.shelfmark.catalogue;

import org.jspecify.annotations.NullMarked;
