/**
 * Assembles the plugin from its parts. {@link dev.shelfmark.CatalogueRemoteLogMetadataManager} creates a
 * {@link dev.shelfmark.plugin.CataloguePlugin}, which builds the parts in the packages below this one.
 */
@NullMarked
package dev.shelfmark.plugin;

import org.jspecify.annotations.NullMarked;
