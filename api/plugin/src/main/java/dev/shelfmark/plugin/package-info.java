/**
 * The assembly of the plugin, which has no rules of its own. {@link dev.shelfmark.CatalogueRemoteLogMetadataManager} creates a
 * {@link dev.shelfmark.plugin.CataloguePlugin}, which builds the parts in the packages below this one.
 */
@NullMarked
package dev.shelfmark.plugin;

import org.jspecify.annotations.NullMarked;
