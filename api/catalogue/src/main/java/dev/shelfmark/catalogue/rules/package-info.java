/**
 * Kafka's rules for one partition, as pure functions: which change of a segment is legal, and how a batch of changes
 * affects a partition.
 *
 * <p>The catalogue and the import call them. They use only the values of the store SPI.
 */
@NullMarked
package dev.shelfmark.catalogue.rules;

import org.jspecify.annotations.NullMarked;
