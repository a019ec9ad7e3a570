/**
 * The catalogue: its cache, how current answers must be, and the loop that commits changes.
 *
 * <p>The plugin and the {@code shelfmark} command call it; it uses the store SPI ({@code dev.shelfmark.store}). It
 * knows no database and none of Kafka's classes.
 */
@NullMarked
package dev.shelfmark.catalogue;

import org.jspecify.annotations.NullMarked;
