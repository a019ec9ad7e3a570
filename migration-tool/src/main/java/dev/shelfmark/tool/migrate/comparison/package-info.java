/** Proves that the catalogue and Kafka's own cache give the same answers. */
@NullMarked
package dev.shelfmark.tool.migrate.comparison;

import org.jspecify.annotations.NullMarked;
