/** Random histories of one partition, in which Kafka's real expiration task works on the plugin's lists. */
@NullMarked
package dev.shelfmark.simulation.retention;

import org.jspecify.annotations.NullMarked;
