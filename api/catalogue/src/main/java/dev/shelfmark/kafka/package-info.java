/**
 * Translation between Kafka's classes and the catalogue's, and helpers for Kafka's configuration. Shared by the plugin
 * and the {@code shelfmark} command.
 */
@NullMarked
package dev.shelfmark.kafka;

import org.jspecify.annotations.NullMarked;
