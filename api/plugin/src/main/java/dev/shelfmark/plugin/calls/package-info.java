/**
 * Implements each of Kafka's calls, both for the catalogue and for Kafka's own manager.
 *
 * <p>The plugin's main class delegates to {@link dev.shelfmark.plugin.calls.BrokerCalls}.
 */
@NullMarked
package dev.shelfmark.plugin.calls;

import org.jspecify.annotations.NullMarked;
