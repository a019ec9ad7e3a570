/**
 * Gives {@code shelfmark migrate} access to Kafka's metadata cache, which is visible only within this package.
 *
 * <p>This works because the command has a flat class path. On a broker, the plugin's own class loader would prevent it.
 */
@NullMarked
package org.apache.kafka.server.log.remote.metadata.storage;

import org.jspecify.annotations.NullMarked;
