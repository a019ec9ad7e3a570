/** {@code bin/bench}: Kafka's own manager and Shelfmark, measured side by side. */
@NullMarked
package dev.shelfmark.bench;

import org.jspecify.annotations.NullMarked;
