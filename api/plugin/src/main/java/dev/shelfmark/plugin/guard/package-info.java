/**
 * Whether this broker may use the database that it has reached. {@code CatalogueGuard} is the state machine,
 * {@code AdmissionRules} compares the database with the broker's checkpoint, and {@code DuplicateBrokerGuard} makes sure
 * that one process works as the broker.
 */
@NullMarked
package dev.shelfmark.plugin.guard;

import org.jspecify.annotations.NullMarked;
