/**
 * Sends each call to the source of truth, which is Kafka's metadata topic before a cutover and after a rollback, and
 * otherwise the catalogue.
 *
 * <p>{@link dev.shelfmark.plugin.bridge.Bridge} is the entry point. For the topic, it uses Kafka's
 * {@code TopicBasedRemoteLogMetadataManager} from the broker's class path.
 */
@NullMarked
package dev.shelfmark.plugin.bridge;

import org.jspecify.annotations.NullMarked;
