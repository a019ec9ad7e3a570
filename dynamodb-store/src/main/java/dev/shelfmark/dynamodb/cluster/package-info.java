/** Cluster records, brokers' heartbeats, and the coordination state. */
@NullMarked
package dev.shelfmark.dynamodb.cluster;

import org.jspecify.annotations.NullMarked;
