/** {@code shelfmark check-broker}: tests, as Kafka's user on a broker's machine, whether that broker is ready. */
@NullMarked
package dev.shelfmark.tool.checkbroker;

import org.jspecify.annotations.NullMarked;
