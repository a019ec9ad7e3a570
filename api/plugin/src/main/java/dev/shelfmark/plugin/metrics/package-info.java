/** The plugin's metrics, and their publication through JMX. */
@NullMarked
package dev.shelfmark.plugin.metrics;

import org.jspecify.annotations.NullMarked;
