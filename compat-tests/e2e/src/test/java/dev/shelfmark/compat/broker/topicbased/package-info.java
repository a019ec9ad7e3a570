/** Real brokers with Kafka's own manager. */
@NullMarked
package dev.shelfmark.compat.broker.topicbased;

import org.jspecify.annotations.NullMarked;
