/** Metrics. Used by the whole plugin. */
@NullMarked
package dev.shelfmark.plugin.metrics;

import org.jspecify.annotations.NullMarked;
