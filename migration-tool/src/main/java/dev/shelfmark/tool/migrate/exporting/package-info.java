/**
 * Writes the catalogue to the metadata topic, as records that Kafka's default metadata manager reads.
 *
 * <p>{@link dev.shelfmark.tool.migrate.exporting.CatalogueExport} goes through the metadata partitions, and
 * {@link dev.shelfmark.tool.migrate.exporting.MissingEvents} decides what is missing.
 */
@NullMarked
package dev.shelfmark.tool.migrate.exporting;

import org.jspecify.annotations.NullMarked;
