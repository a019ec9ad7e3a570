/** Replaces Kafka's metadata manager with the plugin in Kafka's own tests. */
@NullMarked
package org.apache.kafka.server.log.remote.metadata.storage;

import org.jspecify.annotations.NullMarked;
