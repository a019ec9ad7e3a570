/** Reads tiered records through the cluster's own storage plugin, without a broker. */
@NullMarked
package dev.shelfmark.tool.storage.reader;

import org.jspecify.annotations.NullMarked;
