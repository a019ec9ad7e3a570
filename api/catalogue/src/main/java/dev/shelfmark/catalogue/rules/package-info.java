/**
 * Kafka's rules for one partition, as pure functions: which change of a segment is legal, and what a batch of changes
 * makes of a partition.
 *
 * <p>The catalogue and the import call them. They use only the values of the store SPI.
 */
@NullMarked
package dev.shelfmark.catalogue.rules;

import org.jspecify.annotations.NullMarked;
