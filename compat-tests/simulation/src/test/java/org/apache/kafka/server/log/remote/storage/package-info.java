/** Reaches the parts of Kafka's {@code RemoteLogManager} that are visible only in its own package. */
@NullMarked
package org.apache.kafka.server.log.remote.storage;

import org.jspecify.annotations.NullMarked;
