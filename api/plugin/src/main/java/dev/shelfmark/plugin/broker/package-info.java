/**
 * What the plugin assumes about the internals of Kafka's broker, beyond its interface. docs/design/kafka-assumptions.md
 * lists each assumption with its test, and has the steps for a new version of Kafka.
 *
 * <p>Only this package looks at the names of threads, and outside this package and the bridge the plugin uses only
 * classes that Kafka marks as public. {@code ArchitectureTest} checks both.
 */
@NullMarked
package dev.shelfmark.plugin.broker;

import org.jspecify.annotations.NullMarked;
