/** The reference store, on Java collections: for tests, and as the SPI's specification in code. */
@NullMarked
package dev.shelfmark.store.memory;

import org.jspecify.annotations.NullMarked;
