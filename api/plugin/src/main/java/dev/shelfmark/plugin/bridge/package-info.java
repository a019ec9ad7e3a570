/**
 * Bridge mode: moving from Kafka's metadata topic to the catalogue and back while brokers run.
 *
 * <p>{@link dev.shelfmark.plugin.bridge.Bridge} is the entry point. It uses Kafka's
 * {@code TopicBasedRemoteLogMetadataManager} from the broker's class path, and
 * {@link dev.shelfmark.plugin.CataloguePlugin}. docs/design/why-the-bridge-is-safe.md has the argument for its correctness.
 */
@NullMarked
package dev.shelfmark.plugin.bridge;

import org.jspecify.annotations.NullMarked;
