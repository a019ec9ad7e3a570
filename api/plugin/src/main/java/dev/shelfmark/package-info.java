/**
 * The class that a broker's configuration names in {@code remote.log.metadata.manager.class.name}.
 *
 * <p>The implementation is in the packages below: {@code dev.shelfmark.plugin} contains the parts of the plugin,
 * {@code dev.shelfmark.catalogue} the rules, and {@code dev.shelfmark.store} the interface to a database.
 */
@NullMarked
package dev.shelfmark;

import org.jspecify.annotations.NullMarked;
