/**
 * Kafka's calls, one method each: what each asks of the catalogue and of Kafka's own manager, and what retention must
 * learn from it.
 *
 * <p>The class that a broker names delegates to {@link dev.shelfmark.plugin.calls.BrokerCalls}.
 */
@NullMarked
package dev.shelfmark.plugin.calls;

import org.jspecify.annotations.NullMarked;
