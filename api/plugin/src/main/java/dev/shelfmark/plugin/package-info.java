/**
 * The plugin: settings, futures with deadlines, metrics and background threads. It has no rules of its own.
 *
 * <p>{@link dev.shelfmark.CatalogueRemoteLogMetadataManager} calls it; it uses {@code dev.shelfmark.catalogue}.
 */
@NullMarked
package dev.shelfmark.plugin;

import org.jspecify.annotations.NullMarked;
