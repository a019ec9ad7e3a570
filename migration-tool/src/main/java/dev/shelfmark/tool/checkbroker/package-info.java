/** {@code shelfmark check-broker}: tests a broker's set-up, as Kafka's user on that broker's machine. */
@NullMarked
package dev.shelfmark.tool.checkbroker;

import org.jspecify.annotations.NullMarked;
