/**
 * The class that a broker names in {@code remote.log.metadata.manager.class.name}.
 *
 * <p>Kafka calls it. {@code dev.shelfmark.plugin} has the parts of the plugin, {@code dev.shelfmark.catalogue} the
 * rules, and {@code dev.shelfmark.store} the access to a database.
 */
@NullMarked
package dev.shelfmark;

import org.jspecify.annotations.NullMarked;
