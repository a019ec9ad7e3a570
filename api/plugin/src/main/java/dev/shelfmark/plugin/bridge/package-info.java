/**
 * Which source of truth a call goes to: the catalogue, or Kafka's metadata topic before a cutover and after a rollback.
 *
 * <p>{@link dev.shelfmark.plugin.bridge.Bridge} is the entry point. It uses {@link dev.shelfmark.plugin.CataloguePlugin},
 * and Kafka's {@code TopicBasedRemoteLogMetadataManager} from the broker's class path.
 * docs/design/why-the-bridge-is-safe.md has the argument for its correctness.
 */
@NullMarked
package dev.shelfmark.plugin.bridge;

import org.jspecify.annotations.NullMarked;
