/**
 * What the plugin assumes about the insides of Kafka's broker, beyond its interface: the names of its threads, and the
 * order and arithmetic of its tasks. Read its {@code RemoteLogManager} beside this package for each new version of Kafka.
 */
@NullMarked
package dev.shelfmark.plugin.broker;

import org.jspecify.annotations.NullMarked;
