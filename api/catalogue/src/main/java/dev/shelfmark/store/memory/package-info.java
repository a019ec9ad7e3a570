/**
 * The reference store, built on Java collections. It serves tests and {@code shelfmark assess}, and shows in code what
 * the SPI requires.
 */
@NullMarked
package dev.shelfmark.store.memory;

import org.jspecify.annotations.NullMarked;
