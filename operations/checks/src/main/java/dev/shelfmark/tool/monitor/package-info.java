/**
 * {@code shelfmark monitor}. Three jobs run side by side, so that a slow one never delays the others: the rounds, the
 * full checks with their rechecks, and the probes. Each job publishes immutable results, from which every scrape
 * builds the metrics. Changes nothing.
 */
@NullMarked
package dev.shelfmark.tool.monitor;

import org.jspecify.annotations.NullMarked;
