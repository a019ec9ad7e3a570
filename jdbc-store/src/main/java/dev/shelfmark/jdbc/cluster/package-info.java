/** Cluster records, brokers' heartbeats, and the coordination state. */
@NullMarked
package dev.shelfmark.jdbc.cluster;

import org.jspecify.annotations.NullMarked;
